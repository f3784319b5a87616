// Package workload runs the certificates, Services and StatefulSet of standalone EtcdClusters, and rolls out changes to
// their pods. The member list is the job of package etcdcluster, which folds the WorkloadReady condition into Ready.
package workload

import (
	"context"
	"errors"
	"fmt"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	"github.com/fluxcd/pkg/runtime/jitter"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	"github.com/metapilot/metapilot/operators/internal/tenantgate"
)

const fieldManager = "master-operator"

// Reconciler runs the workload of standalone EtcdClusters.
type Reconciler struct {
	// Client reads Metapilot's kinds from the manager's cache.
	Client client.Client
	// Direct reads from the API server.
	Direct   client.Reader
	Cache    *etcdcache.Cache
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	Config   plan.Config
	Workers  int
	// Dialer, if set, opens the connections to members.
	Dialer etcdaccess.Dialer

	writes apply.History
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	standalone := predicate.NewPredicateFuncs(func(o client.Object) bool {
		return o.(*v1alpha1.EtcdCluster).Spec.Managed != nil
	})
	b := ctrl.NewControllerManagedBy(m).Named("etcdworkload").
		For(&v1alpha1.EtcdCluster{}, builder.WithPredicates(standalone, predicate.Funcs{UpdateFunc: affectsWorkload}))
	for _, kind := range []client.Object{
		&corev1.Pod{}, &corev1.Secret{}, &corev1.ConfigMap{}, &corev1.Service{},
		&appsv1.StatefulSet{}, &policyv1.PodDisruptionBudget{},
	} {
		b = b.WatchesRawSource(r.Cache.Source(kind, etcdcache.EnqueueCluster()))
	}
	return prober.Complete(b, r, prober.Options{Workers: r.Workers, Gate: tenantgate.ForClusters(r.Client)})
}

// affectsWorkload ignores the frequent status updates about members.
func affectsWorkload(e event.UpdateEvent) bool {
	inputs := func(o client.Object) []any {
		ec := o.(*v1alpha1.EtcdCluster)
		return []any{
			ec.UID, ec.Generation, ec.Annotations[fluxmeta.ReconcileRequestAnnotation], drainapi.IsGuarded(ec),
			ec.Status.Replicas, ec.Status.Lock, ec.Status.Hibernated, ec.Status.Identity != nil,
			apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.WorkloadReadyCondition) != nil,
		}
	}
	return !equality.Semantic.DeepEqual(inputs(e.ObjectOld), inputs(e.ObjectNew))
}

// Reconcile observes, decides, acts and reports for one cluster.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	ec, err := r.standaloneCluster(ctx, request.NamespacedName)
	if ec == nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if !ec.DeletionTimestamp.IsZero() {
		return r.finalize(ctx, ec)
	}
	if err := r.setFinalizer(ctx, ec, deletesData(ec)); err != nil {
		return reconcile.Result{}, err
	}
	s, err := r.observe(ctx, ec)
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("observing: %w", err)
	}
	p := plan.Decide(s.Observed, r.Config)
	actErr := r.act(ctx, s, p)
	if agentrun.IsRefused(actErr) {
		p.Condition.Status, p.Condition.Reason = metav1.ConditionFalse, v1alpha1.ObjectRefusedReason
		p.Condition.Message = actErr.Error() + "; change the EtcdCluster, or the quota or policy that rejects it"
		p.Recheck, actErr = refusalRetry, nil
	}
	if err := errors.Join(actErr, r.report(ctx, ec, p.Condition, len(s.outdated) > 0)); err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: podresize.Sooner(s.resizeRecheck, jitter.JitteredIntervalDuration(p.Recheck))}, nil
}

// standaloneCluster returns nil for other clusters. It reads past the cache, which may not have the latest lock.
func (r *Reconciler) standaloneCluster(ctx context.Context, key client.ObjectKey) (*v1alpha1.EtcdCluster, error) {
	var cached, ec v1alpha1.EtcdCluster
	if err := r.Client.Get(ctx, key, &cached); err != nil || cached.Spec.Managed == nil {
		return nil, err
	}
	if err := r.Direct.Get(ctx, key, &ec); err != nil || ec.Spec.Managed == nil {
		return nil, err
	}
	return &ec, nil
}
