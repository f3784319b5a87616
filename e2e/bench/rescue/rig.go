package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/scaler/model"
)

const namespace = "bench-rescue"

const setup = `
apiVersion: v1
kind: Namespace
metadata: {name: ` + namespace + `}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: cluster-scaler}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metapilot:cluster-scaler-workloads"}
subjects: [{kind: ServiceAccount, name: cluster-scaler, namespace: metapilot-system}]
`

// rig is the benchmark's namespace in the local meta cluster.
type rig struct {
	cluster *cluster.Cluster
	client  client.Client
	node    string // the address of a node
	timeout time.Duration
}

func newRig(ctx context.Context, timeout time.Duration) (*rig, error) {
	c, err := cluster.OpenOwn()
	if err != nil {
		return nil, err
	}
	config, err := c.REST()
	if err != nil {
		return nil, err
	}
	scheme := runtime.NewScheme()
	utilruntime.Must(corev1.AddToScheme(scheme))
	utilruntime.Must(v1alpha1.AddToScheme(scheme))
	r := &rig{cluster: c, timeout: timeout}
	if r.client, err = client.New(config, client.Options{Scheme: scheme}); err != nil {
		return nil, err
	}
	address, err := c.Kubectl(ctx, "get", "nodes", "-o", `jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}`).Output()
	if err != nil {
		return nil, fmt.Errorf("finding a node's address: %w", err)
	}
	r.node = string(address)
	if err := r.close(ctx); err != nil { // what an interrupted run left has grown already
		return nil, err
	}
	return r, c.Apply(ctx, namespace, setup)
}

func (r *rig) close(ctx context.Context) error { return r.delete(ctx, "namespace", namespace) }

func (r *rig) delete(ctx context.Context, kinds, name string) error {
	out, err := r.cluster.Kubectl(ctx, "--namespace", namespace, "delete", kinds, name, "--ignore-not-found", "--timeout=3m").CombinedOutput()
	if err != nil {
		return fmt.Errorf("deleting %s %s: %w: %s", kinds, name, err, out)
	}
	return nil
}

func key(name string) client.ObjectKey { return client.ObjectKey{Namespace: namespace, Name: name} }

// scaleUps are those of a ClusterScaler that raised a memory limit, oldest first.
func (r *rig) scaleUps(ctx context.Context, scaler string) ([]v1alpha1.ScalingRecord, error) {
	var list v1alpha1.ScalingRecordList
	if err := r.client.List(ctx, &list, client.InNamespace(namespace), client.MatchingLabels{"metapilot.io/scaler": scaler}); err != nil {
		return nil, err
	}
	slices.SortFunc(list.Items, func(a, b v1alpha1.ScalingRecord) int { return a.Spec.DecidedAt.Compare(b.Spec.DecidedAt.Time) })
	return slices.DeleteFunc(list.Items, func(r v1alpha1.ScalingRecord) bool {
		return r.Spec.Decision != v1alpha1.DecisionUp || r.Spec.To.Limits.Memory.Cmp(*r.Spec.From.Limits.Memory) <= 0
	}), nil
}

// finish adds the scaler's decisions and OOM kills to a result, and prints it.
func (r *rig) finish(ctx context.Context, scaler string, into *result) error {
	records, err := r.scaleUps(ctx, scaler)
	if err != nil {
		return err
	}
	for i := range records {
		into.decisions = append(into.decisions, records[i].Spec.Component+" "+records[i].Spec.Reason)
	}
	var cs v1alpha1.ClusterScaler
	if err := r.client.Get(ctx, key(scaler), &cs); err != nil {
		return err
	}
	for _, c := range cs.Status.Components {
		into.oomKills += len(slices.DeleteFunc(c.Kills, func(k v1alpha1.OOMKill) bool { return !k.OOMKilled() }))
	}
	into.print()
	return nil
}

func isRescue(r v1alpha1.ScalingRecord) bool { return model.IsRescue(r.Spec.Source) }

// outageMeter adds up the time in which requests fail.
type outageMeter struct {
	total      time.Duration
	lastFailed time.Time
}

// sample makes one request and waits until the next one is due.
func (m *outageMeter) sample(request func() error) {
	start := time.Now()
	err := request()
	time.Sleep(200 * time.Millisecond)
	if err != nil {
		m.total, m.lastFailed = m.total+time.Since(start), time.Now()
	}
}
