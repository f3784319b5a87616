package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
)

// listStorm is a new tenant of the default size whose clients list all its objects again and again.
type listStorm struct {
	name             string
	target           load.Target
	objects, clients int
	shrunk           bool // the tenant starts with the smallest requests
}

const objectBytes = 50_000

// newListStorm returns the ith storm. The first is that of the demo, and the others are at least as heavy. Every second
// tenant starts with the smallest requests, and every third storm targets the API server instead of etcd.
func newListStorm(i int, random *rand.Rand) listStorm {
	s := listStorm{name: fmt.Sprint("list-", i), target: load.Etcd, objects: 1000, clients: 8, shrunk: i%2 == 1}
	if i > 0 {
		s.objects, s.clients = s.objects+random.IntN(200), s.clients+random.IntN(3)
	}
	if i%3 == 2 {
		s.target, s.clients = load.APIServer, 2*s.clients
	}
	return s
}

func (s listStorm) run(ctx context.Context, r *rig, into *result) (err error) {
	into.storm = fmt.Sprintf("%s (%d clients list %d objects from %s)", s.name, s.clients, s.objects, s.target)
	defer func() { err = errors.Join(err, r.Remove(ctx, "clusterscaler,tenantcluster", s.name)) }()
	config, _, err := r.CreateTenant(ctx, s.name, "{}")
	if err != nil {
		return err
	}
	if s.shrunk {
		into.storm += ", fully shrunk"
		if err := s.shrink(ctx, r); err != nil {
			return err
		}
	}
	if err := load.Fill(ctx, config, s.target, s.objects, objectBytes); err != nil {
		return err
	}
	if err := s.awaitRescue(ctx, r, config, into); err != nil {
		return err
	}
	return r.completeResult(ctx, s.name, into)
}

// shrink gives the tenant the smallest requests, and waits until the API server's container runs with them.
func (s listStorm) shrink(ctx context.Context, r *rig) error {
	meta, err := r.Cluster.REST()
	if err != nil {
		return err
	}
	var tc v1alpha1.TenantCluster
	if err := errors.Join(load.Shrink(ctx, meta, r.Key(s.name)), r.Get(ctx, r.Key(s.name), &tc)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	return cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		out, err := r.Cluster.Kubectl(ctx, "--namespace", tc.Status.Namespace, "get", "pods", "-l", v1alpha1.ComponentLabel+"=kube-apiserver",
			"-o", "jsonpath={.items[*].status.containerStatuses[0].resources.requests.memory}").Output()
		return string(out) == tc.Spec.Sizing.APIServer.Resources.Requests.Memory.String(), fmt.Sprint("the API server requests ", string(out), err)
	})
}

// stablePeriod is how long a rescued tenant has to serve the storm and a bystander without a failure or a scale-up.
const stablePeriod = 20 * time.Second

// awaitRescue starts the storm, and waits until the scaler has rescued the tenant and it has been stable since.
func (s listStorm) awaitRescue(ctx context.Context, r *rig, config *rest.Config, into *result) error {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	lists, err := load.Storm(ctx, config, s.target, s.clients)
	if err != nil {
		return err
	}
	config = rest.CopyConfig(config)
	config.Timeout, config.QPS = 5*time.Second, -1
	bystander, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	var outage outageMeter
	into.failure = "no rescue was decided"
	for stableSince, answered := time.Now(), int64(0); ctx.Err() == nil; {
		outage.sample(func() error {
			_, err := bystander.CoreV1().Namespaces().Get(ctx, metav1.NamespaceSystem, metav1.GetOptions{})
			return err
		})
		into.unavailable = outage.total
		records, err := r.scaleUps(ctx, s.name)
		if err != nil || !slices.ContainsFunc(records, isRescue) {
			continue
		}
		into.failure = "it did not recover"
		if last := slices.MaxFunc([]time.Time{outage.lastFailed, records[len(records)-1].Spec.DecidedAt.Time}, time.Time.Compare); last.After(stableSince) {
			stableSince, answered = last, lists.Answered.Load()
		}
		if time.Since(stableSince) >= stablePeriod && lists.Answered.Load() > answered {
			into.failure = ""
			break
		}
	}
	return nil
}
