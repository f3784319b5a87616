package profile

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
)

// Owner is the recommender's name in field managers, labels and leases.
const (
	Owner        = "workload-recommender"
	managedBy    = "app.kubernetes.io/managed-by"
	profileLabel = "metapilot.io/profile-of" // kind of the workload, in lower case
)

// Kind is a kind of workload that gets profiles.
type Kind struct {
	APIVersion, Name string
	Object           client.Object // an empty object of the kind
}

// Kinds are the built-in kinds that are watched. A profile may also target any kind with a scale subresource.
var Kinds = []Kind{
	{"apps/v1", "Deployment", &appsv1.Deployment{}},
	{"apps/v1", "StatefulSet", &appsv1.StatefulSet{}},
	{"apps/v1", "DaemonSet", &appsv1.DaemonSet{}},
}

// ExtraKind returns a Kind whose objects are watched as metadata only.
func ExtraKind(kind schema.GroupVersionKind) Kind {
	o := &metav1.PartialObjectMetadata{}
	o.SetGroupVersionKind(kind)
	return Kind{kind.GroupVersion().String(), kind.Kind, o}
}

func (k Kind) empty() client.Object { return k.Object.DeepCopyObject().(client.Object) }

// WorkloadReconciler maintains a WorkloadProfile for each workload of one kind that matches Selector.
type WorkloadReconciler struct {
	Client   client.Client
	Live     client.Reader
	Clock    clock.PassiveClock
	Kind     Kind
	Selector labels.Selector
	Workers  int // concurrent reconciles
}

// SetupWithManager registers the controller.
func (k *WorkloadReconciler) SetupWithManager(m ctrl.Manager) error {
	ours := predicate.NewPredicateFuncs(func(o client.Object) bool { return o.GetLabels()[profileLabel] == strings.ToLower(k.Kind.Name) })
	changed := predicate.Or(predicate.GenerationChangedPredicate{}, predicate.AnnotationChangedPredicate{})
	gate := &shard.Gate{TenantOf: k.tenantOf}
	return ctrl.NewControllerManagedBy(m).Named("workload-"+strings.ToLower(k.Kind.Name)).WatchesRawSource(gate).
		For(k.Kind.empty()).
		Watches(&v1alpha1.WorkloadProfile{}, handler.EnqueueRequestsFromMapFunc(workloadOf), builder.WithPredicates(ours, changed)).
		WithOptions(controller.Options{MaxConcurrentReconciles: k.Workers}).
		Complete(gate.Wrap(k))
}

func workloadOf(_ context.Context, o client.Object) []reconcile.Request {
	p := o.(*v1alpha1.WorkloadProfile)
	return []reconcile.Request{{Namespace: p.Namespace, Name: p.Spec.TargetRef.Name}}
}

// Reconcile creates the workload's profile, and deletes it once the workload has been missing or unselected for a day.
// Until then the workload may be recreated, or a mistake in a label or the selector corrected.
func (k *WorkloadReconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	w, err := k.getWorkload(ctx, request.NamespacedName)
	if err != nil {
		return reconcile.Result{}, err
	}
	p := &v1alpha1.WorkloadProfile{}
	err = k.Client.Get(ctx, client.ObjectKey{Namespace: request.Namespace, Name: NameFor(k.Kind.Name, request.Name)}, p)
	missing, selected := apierrors.IsNotFound(err), w != nil && k.Selector.Matches(labels.Set(w.GetLabels()))
	var requeueAfter time.Duration
	switch {
	case missing && selected:
		err = client.IgnoreAlreadyExists(k.Client.Create(ctx, k.profileFor(w), client.FieldOwner(Owner)))
	case err != nil || !k.manages(p):
		err = client.IgnoreNotFound(err)
	case selected:
		err = k.setOrphanedSince(ctx, p, "")
	default:
		requeueAfter, err = k.deleteAfterGracePeriod(ctx, p)
	}
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("reconciling the WorkloadProfile of %s %s: %w", k.Kind.Name, request.NamespacedName, err)
	}
	return reconcile.Result{RequeueAfter: requeueAfter}, nil
}

// isGenerated reports whether a WorkloadReconciler created the profile, rather than a user or a VerticalPodAutoscaler.
func isGenerated(p *v1alpha1.WorkloadProfile) bool {
	ref := p.Spec.TargetRef
	return p.Labels[managedBy] == Owner && p.Labels[profileLabel] != "" && p.Name == NameFor(ref.Kind, ref.Name)
}

// manages reports whether the profile was generated for this reconciler's kind. It also compares the API group, because
// two groups can have kinds of the same name.
func (k *WorkloadReconciler) manages(p *v1alpha1.WorkloadProfile) bool {
	target := schema.FromAPIVersionAndKind(p.Spec.TargetRef.APIVersion, p.Spec.TargetRef.Kind)
	return isGenerated(p) && target.GroupKind() == schema.FromAPIVersionAndKind(k.Kind.APIVersion, k.Kind.Name).GroupKind()
}

// deleteIfAbandoned deletes a generated profile whose workload has been missing for a day, if it is of an extra kind.
// Such a kind has no WorkloadReconciler once it is removed from the configuration.
func (r *Recommender) deleteIfAbandoned(ctx context.Context, p *v1alpha1.WorkloadProfile, t target) error {
	missing := t.fault.reason == reasonTargetNotFound || t.fault.reason == reasonUnknownKind
	if !missing || !isGenerated(p) || newBuiltinObject(p.Spec.TargetRef) != nil {
		return nil
	}
	found := apimeta.FindStatusCondition(p.Status.Conditions, v1alpha1.TargetFoundCondition)
	if found == nil || found.Reason != t.fault.reason || r.Clock.Since(found.LastTransitionTime.Time) < orphanGracePeriod {
		return nil
	}
	return client.IgnoreNotFound(r.Client.Delete(ctx, p, client.Preconditions{UID: &p.UID}))
}

// deleteAfterGracePeriod marks a profile as orphaned, and deletes it once the grace period has passed.
func (k *WorkloadReconciler) deleteAfterGracePeriod(
	ctx context.Context, p *v1alpha1.WorkloadProfile,
) (requeueAfter time.Duration, err error) {
	now := k.Clock.Now()
	since, err := time.Parse(time.RFC3339, p.Annotations[orphanedAnnotation])
	if err != nil {
		return orphanGracePeriod, k.setOrphanedSince(ctx, p, now.UTC().Format(time.RFC3339))
	}
	if left := since.Add(orphanGracePeriod).Sub(now); left > 0 {
		return left, k.setOrphanedSince(ctx, p, p.Annotations[orphanedAnnotation])
	}
	return 0, client.IgnoreNotFound(k.Client.Delete(ctx, p, client.Preconditions{UID: &p.UID}))
}

const (
	// orphanedAnnotation holds the time since which a profile's workload has been missing or unselected.
	orphanedAnnotation = "metapilot.io/not-admitted-since"
	orphanGracePeriod  = 24 * time.Hour
)

// setOrphanedSince writes or removes the annotation. It also removes any owner reference to the workload, as set by
// earlier releases, so that the garbage collector does not delete the profile together with its workload.
func (k *WorkloadReconciler) setOrphanedSince(ctx context.Context, p *v1alpha1.WorkloadProfile, since string) error {
	isWorkload := func(o metav1.OwnerReference) bool { return o.Kind == k.Kind.Name && o.Name == p.Spec.TargetRef.Name }
	if p.Annotations[orphanedAnnotation] == since && !slices.ContainsFunc(p.OwnerReferences, isWorkload) {
		return nil
	}
	after := p.DeepCopy()
	after.OwnerReferences = slices.DeleteFunc(after.OwnerReferences, isWorkload)
	delete(after.Annotations, orphanedAnnotation)
	if since != "" {
		metav1.SetMetaDataAnnotation(&after.ObjectMeta, orphanedAnnotation, since)
	}
	return client.IgnoreNotFound(k.Client.Patch(ctx, after, client.MergeFrom(p), client.FieldOwner(Owner)))
}

// getWorkload returns nil for a missing or terminating workload. Unselected workloads are not cached, and are read live.
func (k *WorkloadReconciler) getWorkload(ctx context.Context, key types.NamespacedName) (client.Object, error) {
	w := k.Kind.empty()
	err := k.Client.Get(ctx, key, w)
	if apierrors.IsNotFound(err) {
		err = k.Live.Get(ctx, key, w)
	}
	if err != nil || !w.GetDeletionTimestamp().IsZero() {
		return nil, client.IgnoreNotFound(err)
	}
	return w, nil
}

func (k *WorkloadReconciler) profileFor(w client.Object) *v1alpha1.WorkloadProfile {
	p := &v1alpha1.WorkloadProfile{
		Name: NameFor(k.Kind.Name, w.GetName()), Namespace: w.GetNamespace(),
		Labels: map[string]string{managedBy: Owner, profileLabel: strings.ToLower(k.Kind.Name)},
		Spec:   v1alpha1.WorkloadProfileSpec{TargetRef: v1alpha1.ProfileTarget{APIVersion: k.Kind.APIVersion, Kind: k.Kind.Name, Name: w.GetName()}},
	}
	for _, l := range []string{v1alpha1.TenantLabel, v1alpha1.FleetLabel, v1alpha1.ComponentLabel} {
		if value, ok := w.GetLabels()[l]; ok {
			p.Labels[l] = value
		}
	}
	return p
}

// NameFor returns the name of a workload's generated profile.
func NameFor(kind, workload string) string {
	name := strings.ToLower(kind) + "-" + workload
	if len(name) <= maxNameLength {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return strings.TrimRight(name[:maxNameLength-9], "-.") + "-" + hex.EncodeToString(sum[:4])
}

const maxNameLength = 253
