// Package etcdclusters reads and writes a tenant's EtcdClusters, and the EtcdMigrations of its splits.
package etcdclusters

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Client acts for one tenant.
type Client struct {
	Client client.Client // reads come from the cache
	Direct client.Reader
	Tenant *v1alpha1.TenantCluster
}

// Read returns the EtcdCluster and the deployed pod template of the etcd for a resource ("" for the main etcd). The
// plan needs that template, because it keeps templates that an earlier release has rendered.
func (r Client) Read(ctx context.Context, resource v1alpha1.DedicatedResource) (plan.ObservedEtcd, error) {
	names := etcdnames.ForTenantComponent(plan.Namespace(r.Tenant), resource.Component())
	c, clusterErr := related.EtcdCluster(ctx, r.Client, r.Tenant, resource)
	set, setErr := agentrun.Find[appsv1.StatefulSet](ctx, r.Client, client.ObjectKey{Namespace: names.Namespace, Name: names.Name})
	observed := plan.ObservedEtcd{
		Cluster: c, Found: set != nil || c != nil && c.Status.Identity != nil && c.Status.Identity.ID == names.ClusterToken(),
	}
	if d := etcdset.ReadDeployed(set); set != nil {
		observed.Hash, observed.StatefulSet = d.Hash, plan.StatefulSet{
			Version: set.Spec.Template.Annotations[plan.VersionAnnotation], StartDigest: d.StartDigest, Spec: d.Spec, History: d.History,
		}
	}
	if !observed.Found && r.Tenant.DedicatedEtcdStatus(resource).Removing { // Its volumes may be left.
		err := r.Client.Get(ctx, client.ObjectKey{Namespace: names.Namespace, Name: names.WorkloadConfigMap()}, &corev1.ConfigMap{})
		observed.Found, setErr = err == nil, errors.Join(setErr, client.IgnoreNotFound(err))
	}
	return observed, errors.Join(clusterErr, setErr)
}

// ReadDedicated calls Read for each possible dedicated etcd, unless an initialized tenant has none. In an adopted
// namespace it also looks for their volumes, because the namespace may have been restored without its workloads.
func (r Client) ReadDedicated(ctx context.Context, hasAPIServers bool) (all map[v1alpha1.DedicatedResource]plan.ObservedEtcd, err error) {
	if s := r.Tenant.Status; s.Initialization.ControlPlaneInitialized && len(s.DedicatedEtcds) == 0 {
		return nil, nil
	}
	var claims corev1.PersistentVolumeClaimList
	if !hasAPIServers && plan.IsAdopted(r.Tenant) {
		err = r.Direct.List(ctx, &claims, client.InNamespace(plan.Namespace(r.Tenant)))
	}
	all = map[v1alpha1.DedicatedResource]plan.ObservedEtcd{}
	for _, resource := range v1alpha1.DedicatedResources() {
		observed, readErr := r.Read(ctx, resource)
		observed.Found = observed.Found || slices.ContainsFunc(claims.Items, func(c corev1.PersistentVolumeClaim) bool {
			return etcdnames.ForTenantPod("", strings.TrimPrefix(c.Name, etcdnames.DataVolume+"-")).Name == resource.Component()
		})
		all[resource], err = observed, errors.Join(err, readErr)
	}
	return all, err
}

var errOldCRD = errors.New("the API server has dropped spec.tenant.workloadDigest; upgrade the chart metapilot-crds")

// Write creates EtcdClusters. Of an existing one it changes only the workload digest; the rest is the user's.
func (r Client) Write(ctx context.Context, clusters ...*v1alpha1.EtcdCluster) (errs error) {
	for _, c := range clusters {
		if c == nil {
			continue
		}
		var err error
		digest := c.Spec.Tenant.WorkloadDigest
		if c.UID == "" {
			err = client.IgnoreAlreadyExists(r.Client.Create(ctx, c, client.FieldOwner(metacluster.Owner)))
		} else {
			patch := fmt.Appendf(nil, `{"metadata":{"uid":%q},"spec":{"tenant":{"workloadDigest":%q}}}`, c.UID, digest)
			err = client.IgnoreNotFound(r.Client.Patch(ctx, c, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(metacluster.Owner)))
		}
		if err == nil && c.Spec.Tenant.WorkloadDigest != digest {
			err = errOldCRD
		}
		if err != nil {
			errs = errors.Join(errs, fmt.Errorf("writing EtcdCluster %s: %w", c.Name, err))
		}
	}
	return errs
}

// DeleteAll deletes the tenant's EtcdClusters, and names one that is still there.
func (r Client) DeleteAll(ctx context.Context) (remaining string, errs error) {
	for _, resource := range related.EtcdResources() {
		cluster, err := related.EtcdCluster(ctx, r.Direct, r.Tenant, resource)
		if cluster != nil && cluster.TenantName() == r.Tenant.Name {
			if len(cluster.Finalizers) > 0 {
				remaining = "EtcdCluster " + cluster.Name
			}
			err = agentrun.Delete(ctx, r.Client, cluster)
		}
		errs = errors.Join(errs, err)
	}
	return remaining, errs
}

// removeDedicatedEtcd deletes what is left once the EtcdCluster has deleted its members and volumes.
func (r Client) removeDedicatedEtcd(ctx context.Context, resource v1alpha1.DedicatedResource) error {
	names := etcdnames.ForTenantComponent(plan.Namespace(r.Tenant), resource.Component())
	cluster, clusterErr := related.EtcdCluster(ctx, r.Direct, r.Tenant, resource)
	migration, err := agentrun.Find[v1alpha1.EtcdMigration](ctx, r.Direct, r.key(resource.ClusterName(r.Tenant.Name)))
	stored := &corev1.ConfigMap{Namespace: names.Namespace, Name: names.WorkloadConfigMap()}
	if err = errors.Join(err, clusterErr, agentrun.Delete(ctx, r.Client, stored)); err != nil {
		return err
	}
	if migration != nil && migration.Spec.Resource == string(resource) {
		err = agentrun.Delete(ctx, r.Client, migration)
	}
	if cluster != nil && cluster.TenantName() == r.Tenant.Name {
		err = errors.Join(err, agentrun.Delete(ctx, r.Client, cluster))
	}
	return err
}
