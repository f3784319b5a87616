package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/member"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// watchSplits follows the phases of migrations, which are named as their targets, and the routes of gateways.
func watchSplits(b *builder.Builder) *builder.Builder {
	phaseChanged := predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		before, after := e.ObjectOld.(*v1alpha1.EtcdMigration), e.ObjectNew.(*v1alpha1.EtcdMigration)
		return before.Status.Phase != after.Status.Phase || len(before.Finalizers) != len(after.Finalizers)
	}}
	routingChanged := predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		return !equality.Semantic.DeepEqual(routingOf(e.ObjectOld), routingOf(e.ObjectNew))
	}}
	tenants := handler.EnqueueRequestsFromMapFunc(related.TenantsOfEtcdCluster)
	return b.Watches(&v1alpha1.EtcdMigration{}, tenants, builder.WithPredicates(phaseChanged)).
		Watches(&v1alpha1.EtcdCluster{}, tenants, builder.WithPredicates(routingChanged))
}

func routingOf(o client.Object) (routing v1alpha1.EtcdGatewayStatus) {
	if g := o.(*v1alpha1.EtcdCluster).Status.Gateway; g != nil {
		routing.Backends, routing.Routes = g.Backends, g.Routes
	}
	return routing
}

// observeSplits bypasses the cache while an etcd is not routed, because a missing EtcdMigration lets it be removed.
func (r *Reconciler) observeSplits(ctx context.Context, obs *plan.Observed) error {
	tc := obs.Tenant
	obs.Split.Migrations = map[v1alpha1.DedicatedResource]*v1alpha1.EtcdMigration{}
	for _, s := range plan.WithDedicatedEtcds(*obs).Tenant.Status.DedicatedEtcds {
		reader, m := r.Direct, &v1alpha1.EtcdMigration{}
		if s.Routed {
			reader = r.Client
		}
		err := reader.Get(ctx, client.ObjectKey{Namespace: tc.Namespace, Name: s.Resource.ClusterName(tc.Name)}, m)
		if client.IgnoreNotFound(err) != nil {
			return err
		}
		if err == nil && m.Spec.Resource == string(s.Resource) && m.Spec.Target.Name == m.Name && (!s.Routed || len(m.Finalizers) > 0) {
			obs.Split.Migrations[s.Resource] = m
		}
	}
	return r.observeTargets(ctx, obs)
}

// observeTargets reads the clusters to which whole etcds of the tenant were migrated.
func (r *Reconciler) observeTargets(ctx context.Context, obs *plan.Observed) error {
	obs.Split.Targets = map[string]*v1alpha1.EtcdCluster{}
	names := []string{obs.EtcdCluster.RoutedTo("")}
	for _, dedicated := range obs.DedicatedEtcd.Clusters {
		names = append(names, dedicated.Cluster.RoutedTo(""))
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return name == "" }) {
		target := &v1alpha1.EtcdCluster{}
		if err := r.Client.Get(ctx, client.ObjectKey{Namespace: obs.Tenant.Namespace, Name: name}, target); err == nil {
			obs.Split.Targets[name] = target
		} else if client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}

func (r *Reconciler) actOnSplits(ctx context.Context, tc *v1alpha1.TenantCluster, p plan.Plan) (changed bool, problem error) {
	if m := p.Split.Create; m != nil {
		if err := r.Client.Create(ctx, m, client.FieldOwner(Owner)); err != nil {
			problem = fmt.Errorf("creating EtcdMigration %s: %w", m.Name, err)
		}
	}
	for _, m := range p.Split.Update {
		problem = errors.Join(problem, status.IgnoreConflict(r.Client.Update(ctx, m, client.FieldOwner(Owner))))
	}
	for _, resource := range p.Split.Remove {
		problem = errors.Join(problem, r.removeDedicatedEtcd(ctx, tc, resource))
	}
	return len(p.Split.Update) > 0, problem
}

// removeDedicatedEtcd deletes an etcd that no API server has a route to.
func (r *Reconciler) removeDedicatedEtcd(ctx context.Context, tc *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource) error {
	names := etcdnames.ForTenantComponent(plan.Namespace(tc), resource.Component())
	named := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: names.Namespace, Name: name} }
	objects := []client.Object{
		&corev1.ConfigMap{ObjectMeta: named(names.BootstrapConfigMap())}, &corev1.ConfigMap{ObjectMeta: named(names.JoinConfigMap())},
		&corev1.Service{ObjectMeta: named(names.Name)}, &policyv1.PodDisruptionBudget{ObjectMeta: named(names.Name)},
		&appsv1.StatefulSet{ObjectMeta: named(names.Name)},
	}
	for i := range int32(etcdnames.MaxMembers) {
		objects = append(objects, &corev1.PersistentVolumeClaim{ObjectMeta: named(names.ClaimName(i))})
	}
	cluster, err := related.EtcdCluster(ctx, r.Direct, tc, resource)
	if cluster != nil && cluster.TenantName() == tc.Name {
		objects = append(objects, cluster)
	}
	m := &v1alpha1.EtcdMigration{}
	readErr := r.Direct.Get(ctx, client.ObjectKey{Namespace: tc.Namespace, Name: resource.ClusterName(tc.Name)}, m)
	if readErr == nil && m.Spec.Resource == string(resource) {
		objects = append(objects, m)
	}
	set, setErr := agentrun.Find[appsv1.StatefulSet](ctx, r.Direct, client.ObjectKey{Namespace: names.Namespace, Name: names.Name})
	if err = errors.Join(err, client.IgnoreNotFound(readErr), setErr); err == nil {
		_, err = member.DeleteCluster(ctx, r.Client, set, objects) // The plan repeats the removal while anything is left.
	}
	return err
}
