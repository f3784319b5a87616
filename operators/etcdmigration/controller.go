// Package etcdmigration carries out EtcdMigrations. Agent pods move the data, and the source's gateway pauses and routes
// the clients. The controller polls the API server while a migration runs, and never decides on cached data.
package etcdmigration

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
	"github.com/metapilot/metapilot/operators/etcdgateway"
	"github.com/metapilot/metapilot/operators/etcdmigration/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
	"github.com/metapilot/metapilot/operators/internal/tenantgate"
)

const (
	// urgentPoll is the time between polls of a gateway that is draining.
	urgentPoll = 5 * time.Millisecond
	// urgentLimit is how long one reconcile goes on without reading the EtcdMigration again.
	urgentLimit = 10 * time.Second
)

// Reconciler reconciles EtcdMigrations.
type Reconciler struct {
	Client   client.Client // reads come from the cache
	Direct   client.Reader
	Gateways *etcdgateway.Reconciler
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	Config   agentrun.Config
	Workers  int
	// Locate and DialTenant replace the addresses of agent pods and of a tenant's API in tests.
	Locate     agentrun.Locator
	DialTenant tenantaccess.Dialer
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	return prober.Complete(agentrun.Controller(m, "etcdmigration", &v1alpha1.EtcdMigration{}), r, prober.Options{
		Workers: r.Workers, Forget: gaugeSet.Forget,
		Gate: tenantgate.For(r.Client, func(o *v1alpha1.EtcdMigration) string { return o.Spec.Source.Name }),
	})
}

// Reconcile takes one step of a migration. While the gateway pauses clients, it takes all steps until they resume.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	return agentrun.Advance(ctx, r.Direct, request.NamespacedName, r.reconcile, gaugeSet.Forget), nil
}

func (r *Reconciler) reconcile(ctx context.Context, m *v1alpha1.EtcdMigration) (time.Duration, error) {
	s := &state{Migration: m}
	if plan.Done(m) {
		return 0, r.report(ctx, s, plan.Plan{Status: m.Status})
	}
	if err := r.observe(ctx, s); err != nil {
		return 0, r.reportError(ctx, s, err)
	}
	return r.advance(ctx, s)
}

// advance repeats step without requeueing while clients are paused, so that other migrations cannot prolong the pause.
func (r *Reconciler) advance(ctx context.Context, s *state) (time.Duration, error) {
	for start := r.Clock.Now(); ; {
		p, err := r.step(ctx, s)
		if err != nil || !p.Urgent {
			return p.Recheck, err
		}
		if r.Clock.Since(start) > urgentLimit {
			return urgentPoll, nil
		}
		if len(p.Actions) == 0 && !s.statusChanged {
			<-time.After(urgentPoll)
		}
		if err := s.pollGateway(ctx); err != nil {
			return 0, err
		}
	}
}

func (r *Reconciler) step(ctx context.Context, s *state) (plan.Plan, error) {
	s.Now = r.Clock.Now()
	p := plan.Decide(s.Observed)
	if err := r.act(ctx, s, p); err != nil {
		return p, r.reportError(ctx, s, err)
	}
	return p, r.report(ctx, s, p)
}

func (r *Reconciler) reportError(ctx context.Context, s *state, err error) error {
	if apierrors.IsConflict(err) || s.Migration.Finished() {
		return err
	}
	return errors.Join(err, r.report(ctx, s, plan.Plan{Status: s.Migration.Status, Conditions: agentrun.WriteFailed(err)}))
}

func (r *Reconciler) report(ctx context.Context, s *state, p plan.Plan) error {
	before, after := s.Migration, s.Migration.DeepCopy()
	after.Status = *p.Status.DeepCopy()
	after.Status.ObservedGeneration = after.Generation
	status.MarkRequestHandled(after, &after.Status.LastHandledReconcileAt)
	if len(p.Conditions) == 0 {
		p.Conditions = before.Status.Conditions
	}
	conditions.Set(after, r.Clock.Now(), p.Conditions...)
	if err := status.Report(ctx, r.Client, r.Recorder, before, after); err != nil {
		return err
	}
	s.statusChanged = after.ResourceVersion != before.ResourceVersion
	if s.statusChanged || !p.Urgent { // A status that was not stored, because the object is gone, must not be acted on.
		s.Migration = after
	}
	recordMetrics(s.Migration)
	return nil
}
