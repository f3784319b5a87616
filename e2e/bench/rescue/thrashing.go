package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
)

// thrashing is a storm that pins a workload at its memory limit without an OOM kill.
type thrashing struct {
	load.Thrasher
	warmUp time.Duration // random, so that the storm begins anywhere between two scrapes
}

func newThrashing(i int, random *rand.Rand) thrashing {
	return thrashing{
		Name: fmt.Sprint("thrash-", i), Kind: []string{"Deployment", "StatefulSet"}[i%2], Probes: i/2%2 == 0, LimitMiB: 320 + random.IntN(192),
		warmUp: time.Duration(10+random.IntN(15)) * time.Second,
	}
}

func (t thrashing) run(ctx context.Context, r *rig, pressure bool, into *result) (err error) {
	into.storm = fmt.Sprintf("%s (%s, %dMi, probes %t, pressure source %t)", t.Name, t.Kind, t.LimitMiB, t.Probes, pressure)
	if !pressure {
		t.Name += "-off"
	}
	scaler := fmt.Sprintf(`---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: %[1]s}
spec: {workloads: [{kind: %[2]s, name: %[1]s}], defaults: {sources: {pressure: {enabled: %[3]t}, cpu: {enabled: false}}}}
`, t.Name, t.Kind, pressure)
	manifests, err := r.Cluster.Render(t.Manifests() + scaler)
	if err == nil {
		err = r.Cluster.Apply(ctx, namespace, manifests)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Remove(ctx, "clusterscaler,service,"+t.Kind, t.Name)) }()
	address, err := t.awaitServing(ctx, r)
	if err != nil {
		return err
	}
	time.Sleep(t.warmUp)
	t.squeeze(ctx, r, address, into)
	return r.completeResult(ctx, t.Name, into)
}

func (t thrashing) awaitServing(ctx context.Context, r *rig) (address string, err error) {
	var service corev1.Service
	if err := r.Get(ctx, r.Key(t.Name), &service); err != nil {
		return "", err
	}
	address = net.JoinHostPort(r.NodeAddress, strconv.Itoa(int(service.Spec.Ports[0].NodePort)))
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	return address, cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		err := t.Read(ctx, address)
		return err == nil, fmt.Sprint(t.Name, " does not answer: ", err)
	})
}

// recoveryPeriod is how long a workload with a larger limit has to respond without a timeout.
const recoveryPeriod = 10 * time.Second

// squeeze keeps the workload's heap full, also after its pod is replaced, until the workload has recovered.
func (t thrashing) squeeze(ctx context.Context, r *rig, address string, into *result) {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	start := time.Now()
	go wait.UntilWithContext(ctx, func(ctx context.Context) { _ = t.Squeeze(ctx, address) }, time.Second) // fails while a pod is replaced
	var outage outageMeter
	for ctx.Err() == nil && (into.toLimit == 0 || time.Since(outage.lastFailed) < recoveryPeriod) {
		outage.sample(func() error { return t.Read(ctx, address) })
		if into.toLimit == 0 && t.hasLargerLimit(ctx, r) {
			into.toLimit = time.Since(start)
		}
	}
	into.unavailable = outage.total
	switch {
	case into.toLimit == 0:
		into.failure, into.toLimit = "it got no larger limit", time.Since(start)
	case ctx.Err() != nil:
		into.failure = "it did not recover"
	case outage.total == 0:
		into.failure = "the storm caused no failure, so it proves nothing"
	}
}

func (t thrashing) hasLargerLimit(ctx context.Context, r *rig) bool {
	var pods corev1.PodList
	if r.List(ctx, &pods, client.InNamespace(namespace), client.MatchingLabels{"app": t.Name}) != nil {
		return false
	}
	for i := range pods.Items {
		for _, s := range pods.Items[i].Status.ContainerStatuses {
			if s.State.Running != nil && s.Resources != nil && s.Resources.Limits.Memory().Value() > int64(t.LimitMiB)<<20 {
				return true
			}
		}
	}
	return false
}
