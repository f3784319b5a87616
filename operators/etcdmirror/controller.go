// Package etcdmirror runs the agents of each EtcdMirror, reports their lag, and promotes the standby.
package etcdmirror

import (
	"context"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/operators/etcdmirror/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/internal/tenantgate"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Reconciler reconciles EtcdMirrors.
type Reconciler struct {
	Client client.Client // reads come from the manager's cache
	// Direct reads the plan's inputs uncached, because a stale phase could start agents again after a promotion.
	Direct   client.Reader
	Cache    *etcdcache.Cache // holds the agents' objects
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	Config   agentrun.Config
	// Images provides the etcd image for a learner.
	Images  tenantplan.Images
	Workers int
	// Locate replaces the address of agent pods in tests.
	Locate agentrun.Locator

	writes apply.Histories
}

// SetupWithManager registers the controller. Clusters and restores are not watched, because a mirror is polled anyway.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	b := agentrun.Controller(m, "etcdmirror", &v1alpha1.EtcdMirror{})
	for _, kind := range []client.Object{&corev1.Pod{}, &appsv1.Deployment{}, &appsv1.StatefulSet{}} {
		b = b.WatchesRawSource(r.Cache.Source(kind, agentrun.EnqueueOwner(role)))
	}
	return prober.Complete(b, r, prober.Options{
		Workers: r.Workers, Forget: r.forget,
		Gate: tenantgate.For(r.Client, func(o *v1alpha1.EtcdMirror) string { return o.Spec.Source.Name }),
	})
}

// Reconcile observes, decides, acts and reports.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	mirror, err := agentrun.Find[v1alpha1.EtcdMirror](ctx, r.Direct, request.NamespacedName)
	if mirror == nil {
		if err == nil {
			r.forget(request.NamespacedName)
		}
		return reconcile.Result{}, err
	}
	s, err := r.observe(ctx, mirror)
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("observing: %w", err)
	}
	p := plan.Decide(s.Observed)
	actErr := r.act(ctx, s, &p)
	if apierrors.IsConflict(actErr) {
		return agentrun.Result(0, actErr, nil)
	}
	return agentrun.Result(p.Recheck, actErr, r.report(ctx, mirror, p, actErr))
}

func (r *Reconciler) report(ctx context.Context, before *v1alpha1.EtcdMirror, p plan.Plan, actErr error) error {
	if before.DeletionTimestamp != nil {
		return nil
	}
	after := before.DeepCopy()
	after.Status = *p.Status.DeepCopy()
	after.Status.ObservedGeneration = after.Generation
	if actErr != nil && after.Status.Phase != v1alpha1.MirrorPromoted {
		p.Conditions = append(p.Conditions, agentrun.WriteFailed(actErr)...)
	}
	conditions.Set(after, r.Clock.Now(), p.Conditions...)
	recordMetrics(after)
	return status.Report(ctx, r.Client, r.Recorder, before, after)
}

func (r *Reconciler) forget(key client.ObjectKey) {
	gaugeSet.Forget(key)
	r.writes.Forget(key)
}
