package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// observeEtcds reads the EtcdClusters, and the pod templates that they have deployed. Templates of an earlier release are
// kept, so the next one depends on them.
func (r *Reconciler) observeEtcds(ctx context.Context, obs *plan.Observed) error {
	main, err := r.readEtcd(ctx, obs.Tenant, "")
	obs.Etcd, obs.EtcdHash = main.StatefulSet, main.Hash
	if s := obs.Tenant.Status; err != nil || s.Initialization.ControlPlaneInitialized && len(s.DedicatedEtcds) == 0 {
		return err
	}
	obs.DedicatedEtcd.Clusters = map[v1alpha1.DedicatedResource]plan.ObservedEtcd{}
	for _, resource := range v1alpha1.DedicatedResources() {
		if obs.DedicatedEtcd.Clusters[resource], err = r.readEtcd(ctx, obs.Tenant, resource); err != nil {
			return err
		}
	}
	return r.findDedicatedVolumes(ctx, obs)
}

func (r *Reconciler) readEtcd(ctx context.Context, tc *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource) (plan.ObservedEtcd, error) {
	names := etcdnames.ForTenantComponent(plan.Namespace(tc), resource.Component())
	c, clusterErr := related.EtcdCluster(ctx, r.Client, tc, resource)
	set, setErr := agentrun.Find[appsv1.StatefulSet](ctx, r.Client, client.ObjectKey{Namespace: names.Namespace, Name: names.Name})
	seen := plan.ObservedEtcd{
		Cluster: c, Found: set != nil || c != nil && c.Status.Identity != nil && c.Status.Identity.ID == names.ClusterToken(),
	}
	if d := etcdset.ReadDeployed(set); set != nil {
		seen.Hash, seen.StatefulSet = d.Hash, plan.StatefulSet{
			Version: set.Spec.Template.Annotations[plan.VersionAnnotation], StartDigest: d.StartDigest, Spec: d.Spec, History: d.History,
		}
	}
	if !seen.Found && tc.DedicatedEtcdStatus(resource).Removing { // Its volumes may be left.
		err := r.Client.Get(ctx, client.ObjectKey{Namespace: names.Namespace, Name: names.WorkloadConfigMap()}, &corev1.ConfigMap{})
		seen.Found, setErr = err == nil, errors.Join(setErr, client.IgnoreNotFound(err))
	}
	return seen, errors.Join(clusterErr, setErr)
}

// findDedicatedVolumes looks into an adopted namespace, which may have come back without its workloads.
func (r *Reconciler) findDedicatedVolumes(ctx context.Context, obs *plan.Observed) error {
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

var errOldCRD = errors.New("the API server has dropped spec.tenant.workloadDigest; upgrade the chart metapilot-crds")

// writeEtcdClusters changes only the digest of an existing EtcdCluster: the rest of the spec is the user's.
func (r *Reconciler) writeEtcdClusters(ctx context.Context, clusters ...*v1alpha1.EtcdCluster) (problem error) {
	for _, c := range clusters {
		if c == nil {
			continue
		}
		var err error
		digest := c.Spec.Tenant.WorkloadDigest
		if c.UID == "" {
			err = client.IgnoreAlreadyExists(r.Client.Create(ctx, c, client.FieldOwner(Owner)))
		} else {
			patch := fmt.Appendf(nil, `{"metadata":{"uid":%q},"spec":{"tenant":{"workloadDigest":%q}}}`, c.UID, digest)
			err = client.IgnoreNotFound(r.Client.Patch(ctx, c, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(Owner)))
		}
		if err == nil && c.Spec.Tenant.WorkloadDigest != digest {
			err = errOldCRD
		}
		if err != nil {
			problem = errors.Join(problem, fmt.Errorf("writing EtcdCluster %s: %w", c.Name, err))
		}
	}
	return problem
}

// removeEtcdClusters deletes the tenant's EtcdClusters, and names one that is still there.
func (r *Reconciler) removeEtcdClusters(ctx context.Context, tc *v1alpha1.TenantCluster) (left string, problem error) {
	for _, resource := range related.EtcdResources() {
		cluster, err := related.EtcdCluster(ctx, r.Direct, tc, resource)
		if cluster != nil && cluster.TenantName() == tc.Name {
			if len(cluster.Finalizers) > 0 {
				left = "EtcdCluster " + cluster.Name
			}
			err = agentrun.Delete(ctx, r.Client, cluster)
		}
		problem = errors.Join(problem, err)
	}
	return left, problem
}

// removeDedicatedEtcd deletes what is left once the EtcdCluster has deleted its members and volumes.
func (r *Reconciler) removeDedicatedEtcd(ctx context.Context, tc *v1alpha1.TenantCluster, resource v1alpha1.DedicatedResource) error {
	names := etcdnames.ForTenantComponent(plan.Namespace(tc), resource.Component())
	cluster, clusterErr := related.EtcdCluster(ctx, r.Direct, tc, resource)
	m, err := agentrun.Find[v1alpha1.EtcdMigration](ctx, r.Direct, client.ObjectKey{Namespace: tc.Namespace, Name: resource.ClusterName(tc.Name)})
	stored := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: names.Namespace, Name: names.WorkloadConfigMap()}}
	if err = errors.Join(err, clusterErr, agentrun.Delete(ctx, r.Client, stored)); err != nil {
		return err
	}
	if m != nil && m.Spec.Resource == string(resource) {
		err = agentrun.Delete(ctx, r.Client, m)
	}
	if cluster != nil && cluster.TenantName() == tc.Name {
		err = errors.Join(err, agentrun.Delete(ctx, r.Client, cluster))
	}
	return err
}
