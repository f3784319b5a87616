// Package namespaces finds, creates, repairs and deletes a tenant's namespace. Package locate decides which it is.
package namespaces

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/secrets"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Result is what Locate has found.
type Result struct {
	plan.Location
	Missing     bool     // the namespace does not exist
	Others      []string // further namespaces that are labeled as the tenant's
	EtcdCluster *v1alpha1.EtcdCluster
}

// Locate finds the tenant's namespace. Unless the Location is stalled, the tenant owns it or may create it.
func Locate(ctx context.Context, c metacluster.Client, tc *v1alpha1.TenantCluster) (Result, error) {
	var reader client.Reader = c
	if tc.Status.Namespace == "" { // Whether the tenant is new is decided once, so no cache may hide the evidence.
		reader = c.Direct
	}
	evidence, cluster, err := gatherEvidence(ctx, c, reader, tc)
	if err != nil {
		return Result{}, fmt.Errorf("looking for existing objects of the tenant: %w", err)
	}
	state, err := namespaceState(ctx, c, reader, tc, plan.Candidate(tc, evidence))
	if err == nil && state == plan.NamespaceMissing {
		evidence.Restored, _, err = secrets.Restored(ctx, c.Direct, tc)
	}
	if err == nil && evidence.Restored != nil { // The restored credentials may name another namespace.
		state, err = namespaceState(ctx, c, reader, tc, plan.Candidate(tc, evidence))
	}
	if err != nil {
		return Result{}, err
	}
	found := Result{Location: plan.Locate(tc, evidence, state), Missing: state == plan.NamespaceMissing, EtcdCluster: cluster}
	found.Others = slices.DeleteFunc(evidence.Namespaces, func(name string) bool { return name == found.Namespace })
	return found, nil
}

func gatherEvidence(
	ctx context.Context, c metacluster.Client, reader client.Reader, tc *v1alpha1.TenantCluster,
) (e plan.Evidence, cluster *v1alpha1.EtcdCluster, err error) {
	e.Reconciled = controllerutil.ContainsFinalizer(tc, tenant.Finalizer)
	e.Namespaces, err = labeledNamespaces(ctx, c, reader, tc)
	if err != nil {
		return e, nil, err
	}
	cluster, err = related.EtcdCluster(ctx, reader, tc, "")
	if cluster != nil && cluster.TenantName() == tc.Name && cluster.Status.Identity != nil {
		e.EtcdID = cluster.Status.Identity.ID
	}
	if err != nil || tc.Status.Namespace != "" {
		return e, cluster, err
	}
	kubeconfig, err := secrets.OwnKubeconfig(ctx, c.Direct, tc)
	if kubeconfig != nil {
		e.Kubeconfig, e.KubeconfigCA = true, secrets.KubeconfigCA(kubeconfig)
	}
	return e, cluster, err
}

// Cache indexes of namespaces by their tenant's name, and of tenants by their namespace. A label selector alone scans
// the whole fleet.
const tenantIndex, namespaceIndex = "tenantcluster/tenant", "tenantcluster/namespace"

// Index adds the cache indexes. Call it before setting metacluster.Client.Indexed.
func Index(m ctrl.Manager) error {
	return errors.Join(
		m.GetFieldIndexer().IndexField(context.Background(), &corev1.Namespace{}, tenantIndex,
			func(o client.Object) []string { return []string{o.GetLabels()[v1alpha1.TenantLabel]} }),
		m.GetFieldIndexer().IndexField(context.Background(), &v1alpha1.TenantCluster{}, namespaceIndex,
			func(o client.Object) []string { return []string{o.(*v1alpha1.TenantCluster).Status.Namespace} }))
}

// labeledNamespaces lists the tenant's namespaces that are not being deleted.
func labeledNamespaces(ctx context.Context, c metacluster.Client, reader client.Reader, tc *v1alpha1.TenantCluster) (names []string, err error) {
	options := []client.ListOption{
		client.UnsafeDisableDeepCopy, client.MatchingLabels{v1alpha1.TenantLabel: tc.Name, v1alpha1.FleetLabel: tc.Namespace},
	}
	if c.Indexed && tc.Status.Namespace != "" { // Until then the reader is the API server, which has no index.
		options = append(options, client.MatchingFields{tenantIndex: tc.Name})
	}
	var list corev1.NamespaceList
	err = reader.List(ctx, &list, options...)
	for i := range list.Items {
		if ns := &list.Items[i]; ns.DeletionTimestamp.IsZero() && plan.IsNamespaceName(tc, ns.Name) {
			names = append(names, ns.Name)
		}
	}
	return names, err
}

// Read gets a namespace, and retries uncached if it is not found: the cache has only those with the tenant label.
func Read(ctx context.Context, c metacluster.Client, reader client.Reader, name string) (*corev1.Namespace, error) {
	ns := &corev1.Namespace{}
	err := reader.Get(ctx, client.ObjectKey{Name: name}, ns)
	if apierrors.IsNotFound(err) {
		err = c.Direct.Get(ctx, client.ObjectKey{Name: name}, ns)
	}
	return ns, err
}

// namespaceState finds out whose a namespace is. A missing one still belongs to a TenantCluster whose status names it.
func namespaceState(
	ctx context.Context, c metacluster.Client, reader client.Reader, tc *v1alpha1.TenantCluster, name string,
) (plan.NamespaceState, error) {
	if !plan.IsNamespaceName(tc, name) {
		return plan.NamespaceForeign, nil
	}
	ns, err := Read(ctx, c, reader, name)
	if err == nil && plan.OwnsNamespace(tc, name, ns.Labels) {
		return plan.NamespaceOwned, nil
	}
	if !apierrors.IsNotFound(err) {
		return plan.NamespaceForeign, err
	}
	var tenants v1alpha1.TenantClusterList
	options := []client.ListOption{client.UnsafeDisableDeepCopy}
	if c.Indexed {
		options = append(options, client.MatchingFields{namespaceIndex: name})
	}
	if err := c.List(ctx, &tenants, options...); err != nil {
		return plan.NamespaceForeign, err
	}
	for i := range tenants.Items {
		if other := &tenants.Items[i]; other.Status.Namespace == name && other.Namespace != tc.Namespace {
			return plan.NamespaceForeign, nil
		}
	}
	return plan.NamespaceMissing, nil
}

// Ensure creates or repairs the tenant's namespace. It avoids server-side apply, which would take over a foreign one.
func Ensure(ctx context.Context, c metacluster.Client, tc *v1alpha1.TenantCluster, wanted client.Object, create bool) (bool, error) {
	if !create {
		return false, repair(ctx, c, tc, wanted)
	}
	if err := c.Create(ctx, wanted, client.FieldOwner(metacluster.Owner)); err != nil {
		return false, fmt.Errorf("creating namespace %s: %w", wanted.GetName(), err)
	}
	return true, nil
}

// repair restores labels and annotations. The optimistic lock keeps it from taking back a namespace that an
// administrator has just labeled as another tenant's.
func repair(ctx context.Context, c metacluster.Client, tc *v1alpha1.TenantCluster, wanted client.Object) error {
	before, err := Read(ctx, c, c, wanted.GetName())
	if err != nil {
		return err
	}
	if !plan.OwnsNamespace(tc, before.Name, before.Labels) {
		return fmt.Errorf("namespace %s is no longer labeled as this tenant's", before.Name)
	}
	after := before.DeepCopy()
	// Two annotations list the keys that the operator has added. Remove those keys, so that only wanted ones return.
	for record, added := range map[string]map[string]string{
		v1alpha1.TemplateLabelsAnnotation: after.Labels, v1alpha1.ExtraAnnotationsAnnotation: after.Annotations,
	} {
		for key := range strings.SplitSeq(before.Annotations[record], ",") {
			delete(added, key)
		}
		delete(after.Annotations, record)
	}
	after.Labels = labels.Merge(after.Labels, wanted.GetLabels())
	after.Annotations = labels.Merge(after.Annotations, wanted.GetAnnotations())
	if equality.Semantic.DeepEqual(before, after) {
		return nil
	}
	if err := c.PatchLocked(ctx, before, after); err != nil {
		return fmt.Errorf("repairing namespace %s: %w", before.Name, err)
	}
	return nil
}

const (
	objectPeriod = time.Second
	// namespacePeriod is longer than objectPeriod, because a watch reports when the namespace is gone.
	namespacePeriod = 10 * time.Second
	namespacePrefix = "namespace "
	// podGraceSeconds is short, because a deleted tenant has no clients to drain.
	podGraceSeconds = int64(1)
	pageSize        = int64(500)
)

// RetryAfter is how long to wait for what Delete has reported as left.
func RetryAfter(left string) time.Duration {
	if strings.HasPrefix(left, namespacePrefix) {
		return namespacePeriod
	}
	return objectPeriod
}

// Delete applies the deletion policy to the tenant's Secrets, namespace and volumes. It returns a description of what
// remains, or "". It never touches a namespace of another owner.
func Delete(ctx context.Context, c metacluster.Client, tc *v1alpha1.TenantCluster) (string, error) {
	namespace := plan.Namespace(tc)
	state, err := namespaceState(ctx, c, c.Direct, tc, namespace)
	switch {
	case err != nil:
		return "", err
	case tc.Spec.DeletionPolicy == v1alpha1.DeletionPolicyRetain && state == plan.NamespaceOwned:
		return "", secrets.Unprotect(ctx, c, namespace)
	case tc.Spec.DeletionPolicy == v1alpha1.DeletionPolicyRetain:
		return "", nil
	}
	if err := removeFleetSecrets(ctx, c, tc); err != nil || state == plan.NamespaceForeign {
		return "", err
	}
	if state == plan.NamespaceMissing {
		return volumesLeft(ctx, c, namespace)
	}
	if err := secrets.Unprotect(ctx, c, namespace); err != nil {
		return "", err
	}
	return clearNamespace(ctx, c, namespace)
}

// removeFleetSecrets deletes the tenant's Secrets next to the TenantCluster.
func removeFleetSecrets(ctx context.Context, c metacluster.Client, tc *v1alpha1.TenantCluster) error {
	kubeconfig, err := secrets.OwnKubeconfig(ctx, c.Direct, tc)
	if err == nil && kubeconfig != nil {
		err = secrets.Delete(ctx, c, kubeconfig)
	}
	if err != nil {
		return err
	}
	return secrets.DiscardRestored(ctx, c, tc)
}

func clearNamespace(ctx context.Context, c metacluster.Client, name string) (string, error) {
	ns := &corev1.Namespace{}
	if err := c.Direct.Get(ctx, client.ObjectKey{Name: name}, ns); err != nil {
		return namespacePrefix + name, client.IgnoreNotFound(err)
	}
	if ns.DeletionTimestamp.IsZero() {
		if err := c.Delete(ctx, ns); err != nil {
			return "", client.IgnoreNotFound(err)
		}
	}
	err := c.DeleteAllOf(ctx, &corev1.Pod{}, client.InNamespace(name), client.GracePeriodSeconds(podGraceSeconds))
	return namespacePrefix + name, err
}

// volumesLeft names a volume of the tenant that is still to be deleted. It ignores volumes whose policy is Retain.
func volumesLeft(ctx context.Context, c metacluster.Client, namespace string) (string, error) {
	var list corev1.PersistentVolumeList
	for {
		if err := c.Direct.List(ctx, &list, client.Limit(pageSize), client.Continue(list.Continue)); err != nil {
			return "", err
		}
		for _, v := range list.Items {
			claim := v.Spec.ClaimRef
			if claim != nil && claim.Namespace == namespace && v.Spec.PersistentVolumeReclaimPolicy == corev1.PersistentVolumeReclaimDelete {
				return "PersistentVolume " + v.Name, nil
			}
		}
		if list.Continue == "" {
			return "", nil
		}
	}
}
