package idle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/hibernation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenantapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const idleTimeout = 20 * time.Second

// Reconciler writes status.idle.
type Reconciler struct {
	Client client.Client // reads come from the cache
	Direct client.Reader
	Clock  clock.PassiveClock
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	b := ctrl.NewControllerManagedBy(m).Named("tenantidle").
		For(&v1alpha1.TenantCluster{}, builder.WithPredicates(predicate.GenerationChangedPredicate{}))
	return prober.Complete(b, r, prober.Options{Gate: &shard.Gate{}})
}

// Reconcile polls the activity of a tenant that has idleAfter.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	if tc, err := r.tenantWithIdleState(ctx, request); tc == nil {
		return reconcile.Result{}, err
	}
	return prober.Poll(ctx, func(ctx context.Context) (time.Duration, bool, error) {
		tc, err := r.tenantWithIdleState(ctx, request)
		if tc == nil {
			return 0, false, err
		}
		if !hasIdleAfter(tc) {
			wait, err := r.stopWatchingIdle(ctx, tc)
			return wait, false, err
		}
		next := r.observeIdle(ctx, tc)
		err = status.Merge(ctx, r.Client, r.Direct, tc, func(latest *v1alpha1.TenantCluster) {
			if latest.Generation == tc.Generation && latest.Asleep() == tc.Asleep() {
				latest.Status.Idle = next
			}
		})
		return Period(tc.Spec.HibernationSchedule.IdleAfter.Duration), true, err
	})
}

// tenantWithIdleState gets the tenant; nil if it is being deleted, or has neither idleAfter nor status.idle.
func (r *Reconciler) tenantWithIdleState(ctx context.Context, request reconcile.Request) (*v1alpha1.TenantCluster, error) {
	tc := &v1alpha1.TenantCluster{}
	err := r.Client.Get(ctx, request.NamespacedName, tc)
	if err != nil || !tc.DeletionTimestamp.IsZero() || !hasIdleAfter(tc) && tc.Status.Idle == nil {
		return nil, client.IgnoreNotFound(err)
	}
	return tc, nil
}

func hasIdleAfter(tc *v1alpha1.TenantCluster) bool {
	return tc.Spec.HibernationSchedule != nil && tc.Spec.HibernationSchedule.IdleAfter != nil
}

// observeIdle returns the next status.idle. A tenant that was found idle is sampled again until it is hibernated.
func (r *Reconciler) observeIdle(ctx context.Context, tc *v1alpha1.TenantCluster) *v1alpha1.IdleStatus {
	spec := tc.Spec.HibernationSchedule
	switch _, fault := hibernation.Evaluate(spec, r.Clock.Now()); {
	case fault.Reason != "":
		return &v1alpha1.IdleStatus{Message: "the tenant stays awake, because its hibernation schedule is invalid"}
	case tc.Asleep() && tc.Status.Idle.Hibernates(spec):
		return tc.Status.Idle
	case !isAvailable(tc):
		return &v1alpha1.IdleStatus{Message: "the tenant is not serving"}
	}
	var activity Activity
	err := r.withAPIServers(ctx, tc, func(ctx context.Context, servers []kubernetes.Interface) (err error) {
		activity, err = Read(ctx, servers)
		return err
	})
	return Next(spec, tc.Status.Idle, activity, err, r.Clock.Now())
}

func isAvailable(tc *v1alpha1.TenantCluster) bool {
	return tc.Status.Hibernation == nil && apimeta.IsStatusConditionTrue(tc.Status.Conditions, v1alpha1.AvailableCondition)
}

// stopWatchingIdle keeps status.idle until the FlowSchema is deleted, which needs a tenant that serves.
func (r *Reconciler) stopWatchingIdle(ctx context.Context, tc *v1alpha1.TenantCluster) (wait time.Duration, err error) {
	var next *v1alpha1.IdleStatus
	if !isAvailable(tc) || r.withAPIServers(ctx, tc, deleteFlowSchema) != nil {
		next, wait = &v1alpha1.IdleStatus{Message: "idleAfter is unset, and its FlowSchema has yet to be deleted"}, time.Minute
	}
	return wait, status.Merge(ctx, r.Client, r.Direct, tc, func(latest *v1alpha1.TenantCluster) { latest.Status.Idle = next })
}

// withAPIServers fails unless it can reach every API server, because each counts only its own requests.
func (r *Reconciler) withAPIServers(
	ctx context.Context, tc *v1alpha1.TenantCluster, use func(context.Context, []kubernetes.Interface) error,
) error {
	ctx, cancel := context.WithTimeout(ctx, idleTimeout)
	defer cancel()
	var pods corev1.PodList
	err := r.Client.List(ctx, &pods, client.InNamespace(tc.Status.Namespace), client.MatchingLabels{v1alpha1.ComponentLabel: plan.APIServer})
	if err != nil {
		return err
	}
	live := slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool { return nodefit.IsFinished(&p) })
	return tenantapi.WithAPIServers(ctx, r.Client, tc, live, func(servers []kubernetes.Interface) error {
		if len(servers) < len(live) {
			return errors.New("an API server is not ready")
		}
		return use(ctx, servers)
	})
}

// Period is the time between two samples of a tenant's activity.
func Period(idleAfter time.Duration) time.Duration {
	return min(max(idleAfter/10, 10*time.Second), 15*time.Minute)
}

// Next returns status.idle after a sample, or after the error of taking it. Only a sample can hibernate the tenant.
func Next(spec *v1alpha1.HibernationSchedule, stored *v1alpha1.IdleStatus, a Activity, err error, now time.Time) *v1alpha1.IdleStatus {
	next, at := &v1alpha1.IdleStatus{}, metav1.NewTime(now.Truncate(time.Second))
	if stored != nil && (stored.HibernationTime == nil || stored.Hibernates(spec)) { // A wake starts the period again.
		next.StartTime, next.RequestDigest = stored.StartTime, stored.RequestDigest
	}
	switch {
	case err != nil: // The digest is kept: if the next one is equal, no user has made a request meanwhile.
		next.Message = fmt.Sprintf("the tenant stays awake, because its activity is unknown: %.500s", err)
		return next
	case a.HasNodes:
		return &v1alpha1.IdleStatus{Message: "the tenant stays awake, because it has nodes"}
	case next.StartTime == nil || a.Digest != next.RequestDigest:
		next.StartTime, next.RequestDigest = &at, a.Digest
	}
	due := next.StartTime.Add(spec.IdleAfter.Duration)
	if spec.ResumeTime != nil && spec.ResumeTime.After(due) {
		due = spec.ResumeTime.Time
	}
	if at.Time.Before(due) {
		next.Message = "the tenant hibernates at " + due.UTC().Format(time.RFC3339) + " unless it is used"
	} else {
		next.HibernationTime, next.Message = &at, "the tenant hibernates, because it had neither nodes nor requests of users"
	}
	return next
}
