package secretscope

import (
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/backoff"
)

const (
	// fleetPeriod is how often a fleet namespace (one for TenantClusters) is checked for whether access is still needed.
	fleetPeriod = time.Minute
	// terminatingPeriod is how often a namespace is checked whose deletion waits for the RoleBinding.
	terminatingPeriod = time.Second
	revokerWorkers    = 4
)

// revoker deletes the RoleBindings that are unused or were modified. The next access recreates a modified one.
type revoker struct {
	binder
	bindings client.Reader
	cached   client.Reader // reads from the manager's cache
	store    *store
}

func (r *revoker) setupWithManager(m ctrl.Manager) error {
	bindings, err := cluster.New(m.GetConfig(), func(o *cluster.Options) {
		o.Scheme, o.HTTPClient = m.GetScheme(), m.GetHTTPClient()
		o.Cache = cache.Options{
			DefaultFieldSelector: fields.OneTermEqualSelector(metav1.ObjectNameField, bindingName),
			DefaultTransform:     cache.TransformStripManagedFields(),
		}
	})
	if err != nil {
		return err
	}
	if err := m.Add(bindings); err != nil {
		return err
	}
	r.bindings = bindings.GetClient()
	onlyDeletions := predicate.Funcs{
		CreateFunc: func(event.CreateEvent) bool { return false },
		UpdateFunc: func(event.UpdateEvent) bool { return false },
	}
	return ctrl.NewControllerManagedBy(m).Named("secretscope").
		WatchesRawSource(source.Kind[client.Object](bindings.GetCache(), &rbacv1.RoleBinding{}, &handler.EnqueueRequestForObject{})).
		WatchesRawSource(source.Kind[client.Object](m.GetCache(), &v1alpha1.TenantCluster{},
			handler.EnqueueRequestsFromMapFunc(bindingsOfTenant), onlyDeletions)).
		WithOptions(backoff.Options(revokerWorkers)).
		Complete(r)
}

func bindingsOfTenant(_ context.Context, o client.Object) []reconcile.Request {
	return []reconcile.Request{
		{Namespace: o.GetNamespace(), Name: bindingName},
		{Namespace: o.(*v1alpha1.TenantCluster).Status.Namespace, Name: bindingName},
	}
}

// Reconcile keeps or deletes the RoleBinding of one namespace.
func (r *revoker) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	binding := &rbacv1.RoleBinding{}
	if err := r.bindings.Get(ctx, request.NamespacedName, binding); err != nil {
		r.store.stopWatch(request.Namespace)
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	ns := &corev1.Namespace{} // A cached one could hide that it is being deleted.
	err := r.apiReader.Get(ctx, client.ObjectKey{Name: request.Namespace}, ns)
	if err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	keep := r.scope.Check(ns) == nil && r.intact(binding, ns)
	if keep {
		if keep, err = r.needsSecretAccess(ctx, ns); err != nil {
			return reconcile.Result{}, err
		}
	}
	switch {
	case !keep:
		r.store.stopWatch(ns.Name)
		return reconcile.Result{}, r.revoke(ctx, binding)
	case !ns.DeletionTimestamp.IsZero():
		return reconcile.Result{RequeueAfter: terminatingPeriod}, nil
	case r.scope.isFleet(ns):
		return reconcile.Result{RequeueAfter: fleetPeriod}, nil
	}
	return reconcile.Result{}, nil
}

// intact is false for a RoleBinding that was edited, or deleted other than with its namespace.
func (r *revoker) intact(binding *rbacv1.RoleBinding, ns *corev1.Namespace) bool {
	desired := r.desired(ns.Name)
	if !ns.DeletionTimestamp.IsZero() {
		return true // A terminating namespace accepts no new RoleBinding.
	}
	return binding.DeletionTimestamp.IsZero() && slices.Contains(binding.Finalizers, bindingFinalizer) &&
		binding.RoleRef == desired.RoleRef && slices.Equal(binding.Subjects, desired.Subjects)
}

func (r *revoker) needsSecretAccess(ctx context.Context, ns *corev1.Namespace) (bool, error) {
	if r.scope.isFleet(ns) {
		return r.hasFleetObjects(ctx, ns.Name)
	}
	if ns.DeletionTimestamp.IsZero() {
		key := client.ObjectKey{Namespace: ns.Labels[v1alpha1.FleetLabel], Name: ns.Labels[v1alpha1.TenantLabel]}
		if err := r.cached.Get(ctx, key, &v1alpha1.TenantCluster{}); !apierrors.IsNotFound(err) {
			return true, err
		}
	}
	var secrets corev1.SecretList
	if err := r.apiReader.List(ctx, &secrets, client.InNamespace(ns.Name)); err != nil {
		return true, err
	}
	return slices.ContainsFunc(secrets.Items, func(s corev1.Secret) bool {
		return slices.ContainsFunc(s.Finalizers, func(f string) bool { return strings.HasPrefix(f, "metapilot.io/") })
	}), nil
}

func (r *revoker) hasFleetObjects(ctx context.Context, namespace string) (bool, error) {
	for _, list := range []client.ObjectList{
		&v1alpha1.TenantClusterList{}, &v1alpha1.EtcdClusterList{}, &v1alpha1.EtcdBackupList{}, &v1alpha1.EtcdRestoreList{},
		&v1alpha1.EtcdMigrationList{},
	} {
		err := r.cached.List(ctx, list, client.InNamespace(namespace), client.UnsafeDisableDeepCopy)
		if err != nil || apimeta.LenList(list) > 0 {
			return true, err
		}
	}
	return false, nil
}
