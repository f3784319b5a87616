package workload

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// tenantEtcd is the input of etcdset.Decide for one etcd of a tenant, with the objects that it was read from.
type tenantEtcd struct {
	etcdset.Workload
	liveSet

	names etcdnames.Cluster
}

// isPaused reports whether Cluster API has paused a tenant, so that its objects can be moved.
func isPaused(tc *v1alpha1.TenantCluster) bool {
	return apimeta.IsStatusConditionTrue(tc.Status.Conditions, "Paused")
}

// readTenant reads a tenant's etcd, except for its PVCs. It returns nil if there is nothing to reconcile yet.
func (r *Reconciler) readTenant(ctx context.Context, reader client.Reader, key client.ObjectKey) (*tenantEtcd, error) {
	ec, err := agentrun.Find[v1alpha1.EtcdCluster](ctx, reader, key)
	if ec == nil || ec.Spec.Tenant == nil || !ec.DeletionTimestamp.IsZero() {
		r.writes.Forget(key)
		return nil, err
	}
	target, err := etcdaccess.Resolve(ctx, reader, ec)
	if err != nil || isPaused(target.Tenant) {
		return nil, err
	}
	t := &tenantEtcd{names: target.Cluster, liveSet: liveSet{cluster: ec, podsByName: map[string]*corev1.Pod{}}}
	t.Now, t.Cluster, t.Tenant = r.Clock.Now(), ec, target.Tenant
	if current, err := t.readSpec(ctx, reader); !current || err != nil {
		return nil, err
	}
	if err := t.readObjects(ctx, reader); err != nil || !t.Spec.Fits(t.Deployed) {
		return nil, err
	}
	return t, nil
}

func (t *tenantEtcd) key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: t.names.Namespace, Name: name}
}

// readSpec loads the desired state that the tenant's controller stores in a ConfigMap, and reports if it is up to date.
func (t *tenantEtcd) readSpec(ctx context.Context, reader client.Reader) (current bool, err error) {
	var stored corev1.ConfigMap
	var namespace corev1.Namespace
	err = errors.Join(client.IgnoreNotFound(reader.Get(ctx, t.key(t.names.WorkloadConfigMap()), &stored)),
		reader.Get(ctx, client.ObjectKey{Name: t.names.Namespace}, &namespace))
	resource := t.cluster.Spec.Tenant.Resource
	t.Spec, current = etcdset.ReadSpec(&stored, t.cluster, t.Tenant)
	t.HadData = !tenantplan.MayBootstrap(t.Tenant, resource)
	t.replacement = podresize.Replacement{
		Container: t.names.Name, SizedByAdmission: true,
		Size: tenantplan.ReadStoredSizes(namespace.Annotations)[t.names.Name].Size.Requirements(),
	}
	return current && namespace.DeletionTimestamp.IsZero() && t.Spec.Delete == t.Tenant.DedicatedEtcdStatus(resource).Removing, err
}

func (t *tenantEtcd) readObjects(ctx context.Context, reader client.Reader) (errs error) {
	read := func(name string, into client.Object) bool {
		err := reader.Get(ctx, t.key(name), into)
		if err == nil {
			t.objects = append(t.objects, into)
		}
		errs = errors.Join(errs, client.IgnoreNotFound(err))
		return err == nil
	}
	if set := new(appsv1.StatefulSet); read(t.names.Name, set) {
		t.statefulSet, t.Deployed, t.replacement.Owner = set, etcdset.ReadDeployed(set), set
	}
	if service := new(corev1.Service); read(t.names.Name, service) {
		t.SavedHistory = etcdset.ReadHistory(service.Annotations)
	}
	t.Bootstrapping = read(t.names.BootstrapConfigMap(), &corev1.ConfigMap{})
	t.HasBudget = read(t.names.Name, &policyv1.PodDisruptionBudget{})
	read(t.names.JoinConfigMap(), &corev1.ConfigMap{}) // This adds it to the objects that are deleted with the cluster.
	var pods corev1.PodList
	if err := reader.List(ctx, &pods, client.InNamespace(t.names.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	slices.SortFunc(pods.Items, func(a, b corev1.Pod) int { return strings.Compare(a.Name, b.Name) })
	for i := range pods.Items {
		pod := &pods.Items[i]
		if _, isMember := t.names.Ordinal(pod.Name); isMember {
			t.podsByName[pod.Name], t.Pods = pod, append(t.Pods, etcdset.ReadPod(pod))
		} else if pod.Labels[etcdset.PreflightLabel] == t.names.Name { // Earlier releases gave it another name.
			t.Preflight = etcdset.ReadPreflight(pod)
		}
	}
	return errs
}

// readClaims reads the members' PVCs, and patches in any missing annotations that protect them from GitOps pruning.
func (r *Reconciler) readClaims(ctx context.Context, t *tenantEtcd) error {
	var list corev1.PersistentVolumeClaimList
	if err := r.Direct.List(ctx, &list, client.InNamespace(t.names.Namespace)); err != nil {
		return err
	}
	t.Claims = &etcdset.Claims{}
	for i := range list.Items {
		claim := &list.Items[i]
		ordinal, ours := t.names.Ordinal(strings.TrimPrefix(claim.Name, etcdnames.DataVolume+"-"))
		if !ours || ordinal >= etcdnames.MaxMembers {
			continue
		}
		t.Claims.Add(ordinal, claim.CreationTimestamp.Time)
		t.Claims.Locked = t.Claims.Locked || etcdset.ReadSavedLock(claim) != nil
		t.objects = append(t.objects, claim)
		if !claim.DeletionTimestamp.IsZero() {
			t.DeletedClaims = append(t.DeletedClaims, t.names.PodName(ordinal))
		}
		r.annotate(ctx, claim, t.Spec.Meta.Annotations)
	}
	return nil
}

func (r *Reconciler) annotate(ctx context.Context, claim *corev1.PersistentVolumeClaim, annotations map[string]string) {
	before := claim.DeepCopy()
	claim.Annotations = labels.Merge(claim.Annotations, annotations)
	if maps.Equal(before.Annotations, claim.Annotations) {
		return
	}
	err := r.Client.Patch(ctx, claim, client.MergeFrom(before), client.FieldOwner(fieldManager))
	if client.IgnoreNotFound(err) != nil { // A failed annotation must not hold up repairs.
		ctrl.LoggerFrom(ctx).Error(err, "Failed to annotate a claim against pruning", "claim", client.ObjectKeyFromObject(claim))
	}
}
