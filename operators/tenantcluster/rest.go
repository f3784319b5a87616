package tenantcluster

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/clusterapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/telemetry"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// A tenant is in steady state if its plan needs no reconcile within checkPeriod. It then gets only periodic
// checks of the inputs that no watch covers, at these intervals.
const checkPeriod, hibernatedCheckPeriod = 30 * time.Second, 5 * time.Minute

// poll is an observer that reads data which no watch covers, with the digest of its last result.
type poll struct {
	observe observer
	digest  [sha256.Size]byte
}

func digest(unwatched any) [sha256.Size]byte {
	text, _ := json.Marshal(unwatched) // A test checks that the observers' results encode.
	return sha256.Sum256(text)
}

// statusDigest covers what other controllers write to the status, but for the samples of idleness, whose result is watched.
func statusDigest(tc *v1alpha1.TenantCluster) [sha256.Size]byte {
	status := tc.Status
	status.Idle = nil
	return digest(status)
}

// scheduleChecks starts the periodic checks. The next reconcile is at the deadline, or when an input changes.
func (r *Reconciler) scheduleChecks(ctx context.Context, o *observation, deadline time.Duration) reconcile.Result {
	period := checkPeriod
	if !o.Function.Asked { // The API was not probed, because no API server is ready.
		period = hibernatedCheckPeriod
	}
	result := prober.PollWhileUnchanged(ctx, period, r.steadyStateCheck(o.Tenant, o.polls))
	result.RequeueAfter = podresize.Sooner(result.RequeueAfter, deadline)
	return result
}

// steadyStateCheck returns a function that reports whether the tenant is unchanged. It keeps only digests in memory.
func (r *Reconciler) steadyStateCheck(reported *v1alpha1.TenantCluster, polls []poll) func(context.Context) bool {
	key := client.ObjectKeyFromObject(reported)
	version, status := reported.ResourceVersion, statusDigest(reported)
	return func(ctx context.Context) bool {
		tc := &v1alpha1.TenantCluster{}
		err := r.Client.Get(ctx, key, tc, client.UnsafeDisableDeepCopy)
		if err != nil || tc.ResourceVersion != version && statusDigest(tc) != status {
			return false
		}
		cause, err := clusterapi.PauseCause(ctx, r.Direct, tc)
		return err == nil && cause == "" && r.repeatPolls(ctx, tc, polls)
	}
}

// repeatPolls reports whether all results are the same as before, and then refreshes the tenant's metrics.
func (r *Reconciler) repeatPolls(ctx context.Context, tc *v1alpha1.TenantCluster, polls []poll) bool {
	o, err := r.beginObservation(ctx, plan.Observed{Now: r.Clock.Now(), Tenant: tc})
	if err != nil {
		return false
	}
	o.periodicCheck = true
	for _, p := range polls {
		if unwatched, err := p.observe(ctx, o); err != nil || digest(unwatched) != p.digest {
			return false
		}
	}
	telemetry.RecordMetrics(ctx, r.Client, tc, o.Function)
	return true
}
