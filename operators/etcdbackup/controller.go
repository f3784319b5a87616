// Package etcdbackup runs the agent and the restore drills of each EtcdBackup, and reports their state.
package etcdbackup

import (
	"cmp"
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/operators/etcdbackup/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/internal/templatesize"
	"github.com/metapilot/metapilot/operators/internal/tenantgate"
	"github.com/metapilot/metapilot/operators/internal/watches"
)

const clusterIndex = "spec.clusterRef.name"

// checkPeriod is the time between checks of a healthy backup. A plan with at least this Recheck has nothing to do.
const checkPeriod = 30 * time.Second

// Config holds the operator's settings for agent pods.
type Config = agentrun.Config

// Reconciler reconciles EtcdBackups. It needs no finalizer: its objects are garbage-collected, and stored backups stay.
type Reconciler struct {
	Client   client.Client    // reads come from the manager's cache
	Direct   client.Reader    // reads users' Secrets and volumes
	Cache    *etcdcache.Cache // holds the agents' objects
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	Config   Config
	Workers  int
	// Locate replaces the address of agent pods in tests.
	Locate agentrun.Locator

	writes apply.Histories
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	err := m.GetFieldIndexer().IndexField(context.Background(), &v1alpha1.EtcdBackup{}, clusterIndex,
		func(o client.Object) []string { return []string{o.(*v1alpha1.EtcdBackup).Spec.ClusterRef.Name} })
	if err != nil {
		return err
	}
	b := agentrun.Controller(m, "etcdbackup", &v1alpha1.EtcdBackup{}).
		Watches(&v1alpha1.EtcdCluster{}, handler.EnqueueRequestsFromMapFunc(
			func(ctx context.Context, cluster client.Object) []reconcile.Request {
				return r.backupsOf(ctx, client.ObjectKeyFromObject(cluster))
			}), watches.OnChange(clusterInputs)).
		Watches(&v1alpha1.EtcdRestore{}, agentrun.EnqueueOwner(drillRole))
	for _, kind := range []client.Object{&corev1.Pod{}, &corev1.Secret{}, &appsv1.Deployment{}} {
		b = b.WatchesRawSource(r.Cache.Source(kind, agentrun.EnqueueOwner(backupRole, drillRole)))
	}
	return prober.Complete(templatesize.Watch(b, r.Client, r.backupsOf), r, prober.Options{
		Workers: r.Workers, Forget: r.forget,
		Gate: tenantgate.For(r.Client, func(o *v1alpha1.EtcdBackup) string { return o.Spec.ClusterRef.Name }),
	})
}

// clusterInputs returns the fields whose change must reach the agent at once. The periodic check notices the rest.
func clusterInputs(ec *v1alpha1.EtcdCluster) any {
	identity := cmp.Or(ec.Status.Identity, &v1alpha1.EtcdIdentity{})
	return []any{
		ec.UID, ec.Generation, identity.ID, identity.ClusterID, ec.Status.Endpoints, ec.Status.Serves, ec.RoutedTo(""),
		plan.Pause(plan.Observed{Backup: &v1alpha1.EtcdBackup{}, Cluster: ec}),
	}
}

func (r *Reconciler) backupsOf(ctx context.Context, cluster client.ObjectKey) (requests []reconcile.Request) {
	var backups v1alpha1.EtcdBackupList
	err := r.Client.List(ctx, &backups, client.InNamespace(cluster.Namespace),
		client.MatchingFields{clusterIndex: cluster.Name})
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to list the EtcdBackups of a cluster")
	}
	for _, backup := range backups.Items {
		requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&backup)})
	}
	return requests
}

// Reconcile observes, decides, acts and reports.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	backup, err := agentrun.Find[v1alpha1.EtcdBackup](ctx, r.Client, request.NamespacedName)
	if err != nil {
		return reconcile.Result{}, err
	}
	if backup == nil || backup.DeletionTimestamp != nil {
		r.forget(request.NamespacedName)
		return reconcile.Result{}, nil
	}
	return prober.Observe(ctx, func(ctx context.Context) prober.Step {
		s, err := r.observe(ctx, backup)
		if err != nil {
			return prober.Done(reconcile.Result{}, fmt.Errorf("observing: %w", err))
		}
		return func(ctx context.Context) (reconcile.Result, error) { return r.decideAndApply(ctx, s) }
	})
}

func (r *Reconciler) decideAndApply(ctx context.Context, s *state) (reconcile.Result, error) {
	p := plan.Decide(s.Observed)
	key, applied := client.ObjectKeyFromObject(s.Backup), agentrun.Digest(p.Agent, s.desired)
	actErr := r.act(ctx, s, p)
	reportErr := r.report(ctx, s.Backup, p, actErr)
	if actErr != nil || reportErr != nil || p.Recheck < checkPeriod {
		return agentrun.Result(p.Recheck, actErr, reportErr)
	}
	return prober.PollWhileUnchanged(ctx, checkPeriod, func(ctx context.Context) bool { return r.pollAndReport(ctx, key, applied) }), nil
}

// pollAndReport is the periodic check: it polls the agent and writes the status. It returns false to request a reconcile.
func (r *Reconciler) pollAndReport(ctx context.Context, key client.ObjectKey, applied string) bool {
	backup, _ := agentrun.Find[v1alpha1.EtcdBackup](ctx, r.Client, key)
	if backup == nil {
		return false
	}
	s, err := r.observe(ctx, backup)
	if err != nil {
		return false
	}
	p := plan.Decide(s.Observed)
	return p.Recheck >= checkPeriod && p.Drill == plan.Keep && agentrun.Digest(p.Agent, s.desired) == applied &&
		r.report(ctx, backup, p, nil) == nil
}

func (r *Reconciler) report(ctx context.Context, before *v1alpha1.EtcdBackup, p plan.Plan, actErr error) error {
	after := before.DeepCopy()
	after.Status = *p.Status.DeepCopy()
	after.Status.ObservedGeneration = after.Generation
	if actErr != nil {
		p.Conditions = agentrun.WriteFailed(actErr)
	}
	conditions.Set(after, r.Clock.Now(), p.Conditions...)
	recordMetrics(after, p.Latest)
	err := status.Report(ctx, r.Client, r.Recorder, before, after)
	for _, warning := range []string{v1alpha1.DrillSucceededCondition, v1alpha1.HistoryIntactCondition} {
		if err == nil && apimeta.IsStatusConditionFalse(after.Status.Conditions, warning) {
			status.Announce(r.Recorder, before, after, warning, corev1.EventTypeWarning)
		}
	}
	return err
}

func (r *Reconciler) forget(key client.ObjectKey) {
	backupMetrics.Forget(key)
	r.writes.Forget(key)
}
