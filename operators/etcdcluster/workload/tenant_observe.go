package workload

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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

// tenantEtcd is one etcd of a tenant.
type tenantEtcd struct {
	*liveSet

	// frozenBy is why members are only rescued, or "" if the Spec is applied.
	frozenBy string
	// upToDate is true if the stored Spec is current, and its template is deployed.
	upToDate bool
}

// isPaused reports whether Cluster API has paused a tenant, so that its objects can be moved.
func isPaused(tc *v1alpha1.TenantCluster) bool {
	return apimeta.IsStatusConditionTrue(tc.Status.Conditions, v1alpha1.PausedCondition)
}

// readTenant reads a tenant's etcd, except for its PVCs. It returns nil if there is nothing to reconcile yet.
func (r *Reconciler) readTenant(ctx context.Context, reader client.Reader, key client.ObjectKey) (*tenantEtcd, error) {
	ec, err := agentrun.Find[v1alpha1.EtcdCluster](ctx, reader, key)
	if ec == nil || ec.Spec.Tenant == nil || !ec.DeletionTimestamp.IsZero() {
		r.writes.Forget(key)
		return nil, err
	}
	target, err := etcdaccess.Resolve(ctx, reader, ec)
	if err != nil {
		return nil, err
	}
	t := &tenantEtcd{liveSet: r.newLiveSet(ec, target.Cluster, reader)}
	t.Tenant = target.Tenant
	current, specErr := t.readSpec(ctx)
	t.readWorkload(ctx)
	if err := errors.Join(specErr, t.readErr, t.readPods(ctx)); err != nil {
		return nil, err
	}
	t.upToDate = current && (t.Spec.Template == nil || t.Spec.Template.Annotations[etcdset.HashAnnotation] == t.Deployed.Hash)
	switch {
	case isPaused(t.Tenant):
		t.frozenBy = "the tenant is paused"
	case !current || !t.Spec.Fits(t.Deployed):
		t.frozenBy = "the TenantCluster has not passed on its current settings (see its status)"
		// They normally arrive within a second, which is not worth a status write.
		t.upToDate = t.upToDate || apimeta.IsStatusConditionTrue(ec.Status.Conditions, v1alpha1.WorkloadReadyCondition)
	default:
		return t, nil
	}
	t.Spec = etcdset.Spec{ // Only what tells an intended absence of pods or data from a fault.
		Meta: metav1.ObjectMeta{Namespace: t.names.Namespace, Name: t.names.Name}, Stop: t.Spec.Stop,
		AwaitsRestore: t.Spec.AwaitsRestore, Delete: t.Tenant.DedicatedEtcdStatus(ec.Spec.Tenant.Resource).Removing,
	}
	return t, nil
}

// readSpec loads the desired state that the tenant's controller stores in a ConfigMap, and reports if it is up to date.
func (t *tenantEtcd) readSpec(ctx context.Context) (current bool, err error) {
	var stored corev1.ConfigMap
	var namespace corev1.Namespace
	key := client.ObjectKey{Namespace: t.names.Namespace, Name: t.names.WorkloadConfigMap()}
	err = errors.Join(client.IgnoreNotFound(t.reader.Get(ctx, key, &stored)),
		t.reader.Get(ctx, client.ObjectKey{Name: t.names.Namespace}, &namespace))
	resource := t.Cluster.Spec.Tenant.Resource
	t.Spec, current = etcdset.ReadSpec(&stored, t.Cluster, t.Tenant)
	t.HadData = !tenantplan.MayBootstrap(t.Tenant, resource)
	t.Replacement = podresize.Replacement{
		Container: t.names.Name, SizedByAdmission: true,
		Size: tenantplan.ReadStoredSizes(namespace.Annotations)[t.names.Name].Size.Requirements(),
	}
	return current && namespace.DeletionTimestamp.IsZero() && t.Spec.Delete == t.Tenant.DedicatedEtcdStatus(resource).Removing, err
}

func (t *tenantEtcd) readPods(ctx context.Context) error {
	var pods corev1.PodList
	if err := t.reader.List(ctx, &pods, client.InNamespace(t.names.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	slices.SortFunc(pods.Items, func(a, b corev1.Pod) int { return strings.Compare(a.Name, b.Name) })
	for i := range pods.Items {
		pod := &pods.Items[i]
		if _, isMember := t.names.Ordinal(pod.Name); isMember {
			t.addPod(pod)
		} else if pod.Labels[etcdset.PreflightLabel] == t.names.Name { // Earlier releases gave it another name.
			t.Preflight = etcdset.ReadPreflight(pod)
		}
	}
	return nil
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
		t.addClaim(ordinal, claim)
		t.objects = append(t.objects, claim)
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
