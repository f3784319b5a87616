// Package etcdrestore carries out EtcdRestores. Restores are rare and destructive, so it polls the API server while one
// runs and never decides on cached data.
package etcdrestore

import (
	"context"
	"errors"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/internal/tenantgate"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Config holds the operator's settings for agent pods.
type Config = agentrun.Config

// Reconciler reconciles EtcdRestores.
type Reconciler struct {
	Client   client.Client // reads come from the cache
	Direct   client.Reader
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	Config   Config
	Workers  int
	// Images lets a dry run try the image of a cluster without a StatefulSet. If it is empty, the image is assumed to work.
	Images tenantplan.Images
	// RequireSecretLabel gives KMS plugins only Secrets with v1alpha1.TenantReadableLabel.
	RequireSecretLabel bool
	// Dial and Locate replace the addresses of members and of agent pods in tests.
	Dial   etcdaccess.Dialer
	Locate agentrun.Locator
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	return prober.Complete(agentrun.Controller(m, "etcdrestore", &v1alpha1.EtcdRestore{}), r, prober.Options{
		Workers: r.Workers, Forget: gaugeSet.Forget,
		Gate: tenantgate.For(r.Client, func(o *v1alpha1.EtcdRestore) string { return o.Spec.ClusterRef.Name }),
	})
}

// Reconcile takes one step of a restore.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	return agentrun.Advance(ctx, r.Direct, request.NamespacedName, r.step, gaugeSet.Forget), nil
}

// step observes, decides, acts and reports.
func (r *Reconciler) step(ctx context.Context, restore *v1alpha1.EtcdRestore) (time.Duration, error) {
	p := plan.Plan{Status: restore.Status}
	if plan.Done(restore) {
		return 0, r.report(ctx, restore, p)
	}
	s, err := r.observe(ctx, restore)
	if err == nil {
		p = plan.Decide(s.Observed)
		err = r.act(ctx, s, p)
	}
	if apierrors.IsConflict(err) {
		return 0, err
	}
	if err != nil {
		p = plan.Plan{Status: restore.Status}
		if restore.Status.CompletionTime == nil {
			p.Conditions = agentrun.WriteFailed(err)
		}
	}
	return p.Recheck, errors.Join(err, r.report(ctx, restore, p))
}

func (r *Reconciler) report(ctx context.Context, before *v1alpha1.EtcdRestore, p plan.Plan) error {
	after := before.DeepCopy()
	after.Status = *p.Status.DeepCopy()
	after.Status.ObservedGeneration = after.Generation
	status.MarkRequestHandled(after, &after.Status.LastHandledReconcileAt)
	if len(p.Conditions) == 0 {
		p.Conditions = before.Status.Conditions
	}
	conditions.Set(after, r.Clock.Now(), p.Conditions...)
	recordMetrics(after)
	return status.Report(ctx, r.Client, r.Recorder, before, after)
}
