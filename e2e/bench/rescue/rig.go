package main

import (
	"context"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench/internal/stormrig"
	"github.com/metapilot/metapilot/scaler/model"
)

const namespace = "bench-rescue"

const setup = `
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: cluster-scaler}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metapilot:cluster-scaler-workloads"}
subjects: [{kind: ServiceAccount, name: cluster-scaler, namespace: metapilot-system}]
`

// rig is the benchmark's namespace in the local meta cluster.
type rig struct {
	*stormrig.Rig
	timeout time.Duration
}

func newRig(ctx context.Context, timeout time.Duration) (*rig, error) {
	r, err := stormrig.Open(ctx, namespace)
	if err != nil {
		return nil, err
	}
	if err := r.Reset(ctx); err != nil {
		return nil, err
	}
	return &rig{r, timeout}, r.Cluster.Apply(ctx, namespace, setup)
}

// scaleUps returns the ScalingRecords of a ClusterScaler that raised a memory limit, oldest first.
func (r *rig) scaleUps(ctx context.Context, scaler string) ([]v1alpha1.ScalingRecord, error) {
	var list v1alpha1.ScalingRecordList
	if err := r.List(ctx, &list, client.InNamespace(namespace), client.MatchingLabels{"metapilot.io/scaler": scaler}); err != nil {
		return nil, err
	}
	slices.SortFunc(list.Items, func(a, b v1alpha1.ScalingRecord) int { return a.Spec.DecidedAt.Compare(b.Spec.DecidedAt.Time) })
	return slices.DeleteFunc(list.Items, func(r v1alpha1.ScalingRecord) bool {
		return r.Spec.Decision != v1alpha1.DecisionUp || r.Spec.To.Limits.Memory.Cmp(*r.Spec.From.Limits.Memory) <= 0
	}), nil
}

// completeResult adds the scaler's decisions and OOM kills to a result, and prints it.
func (r *rig) completeResult(ctx context.Context, scaler string, into *result) error {
	records, err := r.scaleUps(ctx, scaler)
	if err != nil {
		return err
	}
	for i := range records {
		into.decisions = append(into.decisions, records[i].Spec.Component+" "+records[i].Spec.Reason)
	}
	var cs v1alpha1.ClusterScaler
	if err := r.Get(ctx, r.Key(scaler), &cs); err != nil {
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
