package tenantcluster

import (
	"context"
	"errors"
	"strings"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/secrets"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func (r *Reconciler) observeDedicatedEtcds(ctx context.Context, obs *plan.Observed, v *secrets.Vault) error {
	if s := obs.Tenant.Status; s.Initialization.ControlPlaneInitialized && len(s.DedicatedEtcds) == 0 {
		return nil
	}
	clusters := map[v1alpha1.DedicatedResource]plan.ObservedEtcd{}
	obs.DedicatedEtcd.Clusters = clusters
	for _, resource := range v1alpha1.DedicatedResources() {
		seen, err := r.findDedicatedEtcd(ctx, obs, resource)
		if err != nil {
			return err
		}
		clusters[resource] = seen
	}
	if err := r.findDedicatedClaims(ctx, obs); err != nil {
		return err
	}
	current := plan.WithDedicatedEtcds(*obs)
	var views []*plan.Observed
	for _, s := range current.Tenant.Status.DedicatedEtcds {
		view := plan.EtcdView(current, s.Resource)
		if err := errors.Join(r.observeEtcd(ctx, &view), r.observeBootstrap(ctx, &view), r.observeClaims(ctx, &view)); err != nil {
			return err
		}
		views = append(views, &view)
	}
	r.probeViews(ctx, v, views)
	for i, view := range views {
		resource := current.Tenant.Status.DedicatedEtcds[i].Resource
		seen := clusters[resource]
		seen.StatefulSet, seen.Hash, seen.BootstrapExists = view.Etcd, view.EtcdHash, view.BootstrapExists
		seen.Claims, seen.Members = view.Claims, view.Function.Members
		clusters[resource] = seen
	}
	return nil
}

// findDedicatedEtcd reads what the cache has of an etcd that the tenant may or may not have.
func (r *Reconciler) findDedicatedEtcd(
	ctx context.Context, obs *plan.Observed, resource v1alpha1.DedicatedResource,
) (seen plan.ObservedEtcd, err error) {
	names := etcdnames.ForTenantComponent(plan.Namespace(obs.Tenant), resource.Component())
	if seen.Cluster, err = related.EtcdCluster(ctx, r.Client, obs.Tenant, resource); err != nil {
		return seen, err
	}
	var set appsv1.StatefulSet
	if err := r.get(ctx, obs, names.Name, &set); err != nil {
		return seen, err
	}
	c := seen.Cluster
	seen.Found = set.Name != "" || c != nil && c.Status.Identity != nil && c.Status.Identity.ID == names.ClusterToken()
	var pods corev1.PodList
	err = r.Client.List(ctx, &pods, client.InNamespace(names.Namespace),
		client.MatchingLabels{v1alpha1.ComponentLabel: names.Name}, client.UnsafeDisableDeepCopy)
	for i := range pods.Items {
		seen.Pods = append(seen.Pods, etcdset.ReadPod(&pods.Items[i]))
	}
	return seen, err
}

// findDedicatedClaims looks for volumes in an adopted namespace, which may have come back without its workloads.
func (r *Reconciler) findDedicatedClaims(ctx context.Context, obs *plan.Observed) error {
	if _, deployed := obs.Deployments[plan.APIServer]; deployed || !plan.IsAdopted(obs.Tenant) {
		return nil
	}
	var claims corev1.PersistentVolumeClaimList
	if err := r.Direct.List(ctx, &claims, client.InNamespace(plan.Namespace(obs.Tenant))); err != nil {
		return err
	}
	for _, claim := range claims.Items {
		names := etcdnames.ForTenantPod(claim.Namespace, strings.TrimPrefix(claim.Name, etcdnames.DataVolume+"-"))
		if resource, _ := v1alpha1.EtcdComponent(names.Name); resource != "" {
			seen := obs.DedicatedEtcd.Clusters[resource]
			seen.Found = true
			obs.DedicatedEtcd.Clusters[resource] = seen
		}
	}
	return nil
}

// probeViews probes all dedicated etcds at once, so that several that do not respond take no longer than one.
func (r *Reconciler) probeViews(ctx context.Context, v *secrets.Vault, views []*plan.Observed) {
	var work sync.WaitGroup
	defer work.Wait()
	access, err := r.etcdAccess(v)
	for _, view := range views {
		work.Go(func() { view.Function.Members = probeMembers(ctx, *view, access, err) })
	}
}

func (r *Reconciler) actOnDedicatedEtcds(
	ctx context.Context, tc *v1alpha1.TenantCluster, v *secrets.Vault, p plan.Plan,
) (changed bool, problem error) {
	for _, steps := range p.DedicatedEtcd.Clusters {
		problem = errors.Join(problem, status.IgnoreConflict(r.setEtcdBootstrap(ctx, tc, steps)),
			r.createEtcdCluster(ctx, steps.EtcdCluster),
			r.restart(ctx, tc, v, plan.Plan{Namespace: p.Namespace, Restart: steps.Restart}))
		changed = changed || steps.EndBootstrap
	}
	return changed, problem
}
