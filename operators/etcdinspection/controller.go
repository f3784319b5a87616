// Package etcdinspection runs the checks of each EtcdInspection, and reports their results in its status, in events
// and in metrics.
package etcdinspection

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/tenantgate"
)

const (
	defaultInterval = 5 * time.Minute
	// retryInterval applies while the cluster is missing or unreachable, such as during its creation.
	retryInterval = 15 * time.Second
	// wakeGrace is the time that members and backups get to catch up after a hibernation.
	wakeGrace = 5 * time.Minute
	// slotsPerWorker is the number of concurrent inspections per worker. They mostly wait while they sample metrics.
	slotsPerWorker = 4
	backupIndex    = "etcdinspection.clusterRef"
)

// Reconciler runs inspections.
type Reconciler struct {
	// Client reads from the cache.
	Client client.Client
	// Direct reads Secrets, which are not cached.
	Direct   client.Reader
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	// Workers times slotsPerWorker is the number of clusters that are inspected at the same time.
	Workers int
	// Dial replaces the network dialer if it is set.
	Dial etcdaccess.Dialer
	// Window replaces etcdinspect.DefaultWindow if it is set.
	Window time.Duration

	histories sync.Map // client.ObjectKey -> *etcdinspect.History
	slots     chan struct{}
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	err := m.GetFieldIndexer().IndexField(context.Background(), &v1alpha1.EtcdBackup{}, backupIndex,
		func(o client.Object) []string { return []string{o.(*v1alpha1.EtcdBackup).Spec.ClusterRef.Name} })
	if err != nil {
		return err
	}
	r.slots = make(chan struct{}, slotsPerWorker*max(r.Workers, 1))
	return prober.Complete(agentrun.Controller(m, "etcdinspection", &v1alpha1.EtcdInspection{}), r, prober.Options{
		Workers: r.Workers, Forget: r.forget,
		Gate: tenantgate.For(r.Client, func(o *v1alpha1.EtcdInspection) string { return o.Spec.ClusterRef.Name }),
	})
}

func (r *Reconciler) forget(key client.ObjectKey) {
	r.histories.Delete(key)
	gaugeSet.Forget(key)
}

// Reconcile runs one inspection, and has the prober repeat it.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	poll := func(ctx context.Context) (time.Duration, bool, error) {
		if r.slots != nil {
			r.slots <- struct{}{}
			defer func() { <-r.slots }()
		}
		return r.reconcileOnce(ctx, request.NamespacedName)
	}
	// After an operator restart, a ready inspection waits for its interval, so the fleet is not inspected at once.
	if ei := new(v1alpha1.EtcdInspection); r.Client.Get(ctx, request.NamespacedName, ei) == nil && isReady(ei) && !isRequested(ei) {
		if _, known := r.histories.LoadOrStore(request.NamespacedName, &etcdinspect.History{}); !known {
			recordMetrics(ei)
			return prober.Repeat(ctx, interval(ei), poll), nil
		}
	}
	return prober.Poll(ctx, poll)
}

// isRequested reports whether a changed spec or an annotation asks for an inspection.
func isRequested(ei *v1alpha1.EtcdInspection) bool {
	request, requested := fluxmeta.ReconcileAnnotationValue(ei.Annotations)
	return ei.Generation != ei.Status.ObservedGeneration || requested && request != ei.Status.LastHandledReconcileAt
}

func (r *Reconciler) reconcileOnce(ctx context.Context, key client.ObjectKey) (wait time.Duration, steady bool, _ error) {
	before := &v1alpha1.EtcdInspection{}
	if err := r.Client.Get(ctx, key, before); err != nil {
		if apierrors.IsNotFound(err) {
			r.forget(key)
		}
		return 0, false, client.IgnoreNotFound(err)
	}
	ei := before.DeepCopy()
	if ei.Spec.Suspend {
		return 0, false, r.report(ctx, before, ei, conditions.Is(v1alpha1.ReadyCondition, SuspendedReason,
			"inspections are suspended, so the status describes the last one"))
	}
	if wait := r.hibernationDelay(ctx, ei); wait > 0 {
		r.histories.Delete(key) // The restarted members no longer have its counters.
		return wait, wait == wakeGrace, r.report(ctx, before, ei, conditions.Is(v1alpha1.ReadyCondition, v1alpha1.HibernatedReason,
			"inspections pause until five minutes after the tenant has woken, so the status describes the last one"))
	}
	err := r.inspect(ctx, before, ei)
	if isReady(ei) {
		return interval(ei), true, err
	}
	return min(retryInterval, interval(ei)), false, err
}

// hibernationDelay returns how long to wait for a cluster that hibernates or has just woken, and 0 for any other.
func (r *Reconciler) hibernationDelay(ctx context.Context, ei *v1alpha1.EtcdInspection) time.Duration {
	ec, key := &v1alpha1.EtcdCluster{}, client.ObjectKey{Namespace: ei.Namespace, Name: ei.Spec.ClusterRef.Name}
	switch err := r.Client.Get(ctx, key, ec); {
	case err != nil: // collect reports it.
	case ec.Status.Hibernated:
		return wakeGrace
	case ec.Status.WakeTime != nil:
		return max(0, wakeGrace-r.Clock.Since(ec.Status.WakeTime.Time))
	}
	return 0
}

func (r *Reconciler) inspect(ctx context.Context, before, ei *v1alpha1.EtcdInspection) error {
	history := r.history(ei)
	data, err := r.collect(ctx, ei, history)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	checks, _ := check.Select(ei.Spec.Checks) // collect has reported an unknown name.
	if err != nil {
		return r.report(ctx, before, ei, setNotRun(&ei.Status, checks, err)...)
	}
	result := check.Run(checks, data, ei.Status.Findings)
	return r.report(ctx, before, ei, setResult(&ei.Status, result, data, history.ScanTime())...)
}

// history returns the data kept from earlier inspections. A changed spec or a reconcile request forces a new scan.
func (r *Reconciler) history(ei *v1alpha1.EtcdInspection) *etcdinspect.History {
	if ei.Status.ObservedGeneration == 0 { // The name may have belonged to another object.
		r.histories.Delete(client.ObjectKeyFromObject(ei))
	}
	stored, _ := r.histories.LoadOrStore(client.ObjectKeyFromObject(ei), &etcdinspect.History{})
	history := stored.(*etcdinspect.History)
	if isRequested(ei) {
		history.Rescan()
	}
	return history
}

func (r *Reconciler) collect(
	ctx context.Context, ei *v1alpha1.EtcdInspection, history *etcdinspect.History,
) (*check.Data, error) {
	ec, key := &v1alpha1.EtcdCluster{}, client.ObjectKey{Namespace: ei.Namespace, Name: ei.Spec.ClusterRef.Name}
	switch err := r.Client.Get(ctx, key, ec); {
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf("EtcdCluster %s is %w: not found", key, etcdaccess.ErrPending)
	case err != nil:
		return nil, fmt.Errorf("reading EtcdCluster %s: %w", key, err)
	case ec.Status.Lock != nil:
		return nil, fmt.Errorf("EtcdCluster %s is %w: %s %s has locked it",
			key, etcdaccess.ErrPending, ec.Status.Lock.Kind, ec.Status.Lock.Name)
	}
	inspector := etcdinspect.Inspector{Reader: reader{r, ec}, Dial: r.Dial, Window: r.Window}
	return inspector.Collect(ctx, ec, &ei.Spec, history)
}

// reader reads a tenant's objects from the cache, and lists the EtcdBackups of only one cluster.
type reader struct {
	*Reconciler
	cluster *v1alpha1.EtcdCluster
}

func (r reader) Get(ctx context.Context, key client.ObjectKey, into client.Object, options ...client.GetOption) error {
	if r.cluster.Spec.Tenant != nil && r.Client.Get(ctx, key, into, options...) == nil {
		return nil
	}
	return r.Direct.Get(ctx, key, into, options...)
}

func (r reader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	if r.slots != nil { // The controller has registered the index.
		options = append(options, client.MatchingFields{backupIndex: r.cluster.Name})
	}
	return r.Client.List(ctx, list, options...)
}

func interval(ei *v1alpha1.EtcdInspection) time.Duration {
	return cmp.Or(ei.Spec.Interval, &metav1.Duration{Duration: defaultInterval}).Duration
}
