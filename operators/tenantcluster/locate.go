package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// locate finds the tenant's namespace and stores the result. Unless the Location is stalled, plan.Namespace then names a
// namespace that the tenant owns or may create. It also observes the EtcdCluster and other namespaces.
func (r *Reconciler) locate(ctx context.Context, obs *plan.Observed) (plan.Location, error) {
	tc := obs.Tenant
	var reader client.Reader = r.Client
	if tc.Status.Namespace == "" { // Whether the tenant is new is decided once, so no cache may hide the evidence.
		reader = r.Direct
	}
	evidence, err := r.gatherEvidence(ctx, reader, obs)
	if err != nil {
		return plan.Location{}, fmt.Errorf("looking for existing objects of the tenant: %w", err)
	}
	state, err := r.namespaceState(ctx, reader, tc, plan.Candidate(tc, evidence))
	if err == nil && state == plan.NamespaceMissing {
		evidence.Restored, _, err = restoredCredentials(ctx, r.Direct, tc)
	}
	if err == nil && evidence.Restored != nil { // They may name the namespace.
		state, err = r.namespaceState(ctx, reader, tc, plan.Candidate(tc, evidence))
	}
	if err != nil {
		return plan.Location{}, err
	}
	location := plan.Locate(tc, evidence, state)
	obs.NamespaceMissing = state == plan.NamespaceMissing
	obs.OtherNamespaces = slices.DeleteFunc(evidence.Namespaces, func(name string) bool { return name == location.Namespace })
	if !location.Stalled() {
		if err := r.storeLocation(ctx, tc, location); err != nil {
			return location, err
		}
	}
	return location, r.addFinalizer(ctx, tc)
}

func (r *Reconciler) gatherEvidence(ctx context.Context, reader client.Reader, obs *plan.Observed) (plan.Evidence, error) {
	tc := obs.Tenant
	e := plan.Evidence{Reconciled: controllerutil.ContainsFinalizer(tc, Finalizer)}
	var err error
	if e.Namespaces, err = r.labeledNamespaces(ctx, reader, tc); err != nil {
		return e, err
	}
	if obs.EtcdCluster, err = related.EtcdCluster(ctx, reader, tc, ""); err != nil {
		return e, err
	}
	if c := obs.EtcdCluster; c != nil && c.TenantName() == tc.Name && c.Status.Identity != nil {
		e.EtcdID = c.Status.Identity.ID
	}
	if tc.Status.Namespace != "" {
		return e, nil
	}
	kubeconfig, err := r.ownKubeconfig(ctx, tc)
	e.Kubeconfig = kubeconfig != nil
	if e.Kubeconfig {
		if _, ca, err := leafOf(kubeconfig); err == nil && len(ca) > 0 {
			if bundle := pki.Split(ca); len(bundle) > 1 { // During a rotation the signing CA is the first.
				ca = bundle[0]
			}
			e.KubeconfigCA = digest(ca)
		}
	}
	return e, err
}

// Cache indexes of namespaces by their tenant's name, and of tenants by their namespace. A label selector alone scans
// the whole fleet.
const tenantIndex, namespaceIndex = "tenantcluster/tenant", "tenantcluster/namespace"

func (r *Reconciler) indexNamespaces(m ctrl.Manager) error {
	r.namespacesIndexed = true
	return errors.Join(
		m.GetFieldIndexer().IndexField(context.Background(), &corev1.Namespace{}, tenantIndex,
			func(o client.Object) []string { return []string{o.GetLabels()[v1alpha1.TenantLabel]} }),
		m.GetFieldIndexer().IndexField(context.Background(), &v1alpha1.TenantCluster{}, namespaceIndex,
			func(o client.Object) []string { return []string{o.(*v1alpha1.TenantCluster).Status.Namespace} }))
}

// labeledNamespaces lists the tenant's namespaces that are not being deleted.
func (r *Reconciler) labeledNamespaces(ctx context.Context, reader client.Reader, tc *v1alpha1.TenantCluster) (names []string, err error) {
	options := []client.ListOption{
		client.UnsafeDisableDeepCopy, client.MatchingLabels{v1alpha1.TenantLabel: tc.Name, v1alpha1.FleetLabel: tc.Namespace},
	}
	if r.namespacesIndexed && tc.Status.Namespace != "" { // Until then the reader is the API server, which has no index.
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

// ownKubeconfig reads the admin kubeconfig Secret; nil if there is none that the operator has written.
func (r *Reconciler) ownKubeconfig(ctx context.Context, tc *v1alpha1.TenantCluster) (*corev1.Secret, error) {
	s := &corev1.Secret{}
	err := r.Direct.Get(ctx, client.ObjectKey{Namespace: tc.Namespace, Name: plan.KubeconfigSecret(tc.Name)}, s)
	if _, issued := s.Annotations[requestAnnotation]; !issued && s.Labels[v1alpha1.TenantLabel] != tc.Name {
		return nil, client.IgnoreNotFound(err)
	}
	return s, nil
}

// readNamespace reads a missing namespace again, because the cache has only those with the tenant label.
func (r *Reconciler) readNamespace(ctx context.Context, reader client.Reader, name string) (*corev1.Namespace, error) {
	ns := &corev1.Namespace{}
	err := reader.Get(ctx, client.ObjectKey{Name: name}, ns)
	if apierrors.IsNotFound(err) {
		err = r.Direct.Get(ctx, client.ObjectKey{Name: name}, ns)
	}
	return ns, err
}

// namespaceState finds out whose a namespace is. A missing one still belongs to a TenantCluster whose status names it.
func (r *Reconciler) namespaceState(
	ctx context.Context, reader client.Reader, tc *v1alpha1.TenantCluster, name string,
) (plan.NamespaceState, error) {
	if !plan.IsNamespaceName(tc, name) {
		return plan.NamespaceForeign, nil
	}
	ns, err := r.readNamespace(ctx, reader, name)
	if err == nil && plan.OwnsNamespace(tc, name, ns.Labels) {
		return plan.NamespaceOwned, nil
	}
	if !apierrors.IsNotFound(err) {
		return plan.NamespaceForeign, err
	}
	var tenants v1alpha1.TenantClusterList
	options := []client.ListOption{client.UnsafeDisableDeepCopy}
	if r.namespacesIndexed {
		options = append(options, client.MatchingFields{namespaceIndex: name})
	}
	if err := r.Client.List(ctx, &tenants, options...); err != nil {
		return plan.NamespaceForeign, err
	}
	for i := range tenants.Items {
		if other := &tenants.Items[i]; other.Status.Namespace == name && other.Namespace != tc.Namespace {
			return plan.NamespaceForeign, nil
		}
	}
	return plan.NamespaceMissing, nil
}

// storeLocation writes status.namespace before anything is created. A restored tenant gets its identity first, because a
// namespace in the status without an identity marks a new tenant.
func (r *Reconciler) storeLocation(ctx context.Context, tc *v1alpha1.TenantCluster, l plan.Location) error {
	if l.Identity != nil && !equality.Semantic.DeepEqual(l.Identity, tc.Spec.Identity) {
		before := tc.DeepCopy()
		tc.Spec.Identity = l.Identity
		if err := r.patchIdentity(ctx, before, tc); err != nil {
			return err
		}
	}
	if tc.Status.Namespace == l.Namespace {
		return nil
	}
	reason, message := "Creating", "creating the control plane in namespace "+l.Namespace
	if l.Identity != nil {
		reason, message = "Adopting", "adopting the control plane in namespace "+l.Namespace
	}
	before := tc.DeepCopy()
	tc.Status.Namespace, tc.Status.ObservedGeneration = l.Namespace, tc.Generation
	conditions.Set(tc, r.Clock.Now(),
		conditions.IsNot(v1alpha1.ReadyCondition, reason, message), conditions.Is(v1alpha1.ReconcilingCondition, reason, message))
	return r.patchStatus(ctx, before, tc)
}

// record stores the tenant's identity. tc keeps its generation, which is the one that the plan's status describes.
func (r *Reconciler) record(ctx context.Context, tc *v1alpha1.TenantCluster, record *plan.Record) error {
	if record == nil {
		return nil
	}
	after := tc.DeepCopy()
	after.Spec.Identity = record.Identity
	delete(after.Annotations, v1alpha1.RegenerateCredentialsAnnotation)
	if record.Regenerate != "" {
		metav1.SetMetaDataAnnotation(&after.ObjectMeta, v1alpha1.RegenerateCredentialsAnnotation, record.Regenerate)
	}
	if err := r.patchIdentity(ctx, tc, after); err != nil {
		return err
	}
	tc.Spec.Identity, tc.Annotations, tc.ResourceVersion = record.Identity, after.Annotations, after.ResourceVersion
	return nil
}

func (r *Reconciler) patchIdentity(ctx context.Context, before, after *v1alpha1.TenantCluster) error {
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	if err := r.Client.Patch(ctx, after, patch, client.FieldOwner(Owner)); err != nil {
		return fmt.Errorf("writing spec.identity: %w", err)
	}
	return nil
}

// ensureNamespace creates or repairs the tenant's namespace. An apply would take over one that has appeared meanwhile.
func (r *Reconciler) ensureNamespace(ctx context.Context, tc *v1alpha1.TenantCluster, p plan.Plan) (bool, error) {
	wanted := p.Objects[0].(client.Object)
	if !p.CreateNamespace {
		return false, r.repairNamespace(ctx, tc, wanted)
	}
	if err := r.Client.Create(ctx, wanted, client.FieldOwner(Owner)); err != nil {
		return false, fmt.Errorf("creating namespace %s: %w", wanted.GetName(), err)
	}
	return true, nil
}

// repairNamespace restores labels and annotations. The optimistic lock keeps it from taking back a namespace that an
// administrator has just labeled as another tenant's.
func (r *Reconciler) repairNamespace(ctx context.Context, tc *v1alpha1.TenantCluster, wanted client.Object) error {
	before, err := r.readNamespace(ctx, r.Client, wanted.GetName())
	if err != nil {
		return err
	}
	if !plan.OwnsNamespace(tc, before.Name, before.Labels) {
		return fmt.Errorf("namespace %s is no longer labeled as this tenant's", before.Name)
	}
	after := before.DeepCopy()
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
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	if err := r.Client.Patch(ctx, after, patch, client.FieldOwner(Owner)); err != nil {
		return fmt.Errorf("repairing namespace %s: %w", before.Name, err)
	}
	return nil
}
