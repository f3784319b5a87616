// Package discovery keeps a ClusterScaler, and WorkloadProfiles, for each control plane that spec.discovery of a
// ScalingPolicy selects. It owns their workloads and the selector's labels; users may set all other fields.
package discovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/backoff"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/internal/cache"
	"github.com/metapilot/metapilot/scaler/policy"
)

// Reconciler handles one namespace at a time.
type Reconciler struct {
	client            client.Client
	recorder          events.EventRecorder
	profilesInstalled bool
}

// New returns a Reconciler. It creates WorkloadProfiles only if their CRD is installed.
func New(c client.Client, recorder events.EventRecorder, profilesInstalled bool) *Reconciler {
	return &Reconciler{client: client.WithFieldOwner(c, actuator.Owner), recorder: recorder, profilesInstalled: profilesInstalled}
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	changed := builder.WithPredicates(predicate.Or(predicate.GenerationChangedPredicate{}, predicate.LabelChangedPredicate{}))
	kinds := []client.Object{&v1alpha1.ScalingPolicy{}, &v1alpha1.ClusterScaler{}, &appsv1.Deployment{}, &appsv1.StatefulSet{}}
	if r.profilesInstalled {
		kinds = append(kinds, &v1alpha1.WorkloadProfile{})
	}
	b := ctrl.NewControllerManagedBy(m).Named("discovery").WithOptions(backoff.Options(1))
	for _, kind := range kinds {
		b.Watches(kind, handler.EnqueueRequestsFromMapFunc(r.namespacesOf), changed)
	}
	return b.Complete(r)
}

// namespacesOf returns the namespaces whose discovery result an object can affect.
func (r *Reconciler) namespacesOf(ctx context.Context, o client.Object) (requests []reconcile.Request) {
	if cs, ok := o.(*v1alpha1.ClusterScaler); ok && len(cs.Spec.Workloads) == 0 {
		return nil
	}
	affected := []client.Object{o}
	if p, ok := o.(*v1alpha1.ScalingPolicy); ok && p.Spec.Discovery != nil && p.Namespace == v1alpha1.SystemNamespace {
		workloads, err := r.workloads(ctx, metav1.NamespaceAll)
		if err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to list workloads from the cache")
		}
		affected = workloads
	}
	for _, one := range affected {
		requests = append(requests, reconcile.Request{Name: one.GetNamespace()})
	}
	return requests
}

// Reconcile creates, updates and deletes the discovered ClusterScalers of a namespace. Only the default shard does.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	if !shard.From(ctx).IsDefault() {
		return reconcile.Result{}, nil
	}
	var scalers v1alpha1.ClusterScalerList
	policies, policiesErr := r.policies(ctx, request.Name)
	workloads, workloadsErr := r.workloads(ctx, request.Name)
	err := errors.Join(policiesErr, workloadsErr, r.client.List(ctx, &scalers, client.InNamespace(request.Name), client.UnsafeDisableDeepCopy))
	if err != nil {
		return reconcile.Result{}, err
	}
	unclaimed, taken := partition(scalers.Items, policies)
	for _, p := range slices.DeleteFunc(policies, isInvalid) {
		for group, refs := range find(p.Spec.Discovery, workloads, taken) {
			key := client.ObjectKey{Namespace: request.Name, Name: scalerName(group)}
			failure := r.ensure(ctx, &p, key, unclaimed[key.Name], refs)
			delete(unclaimed, key.Name)
			if failure != nil && !apierrors.HasStatusCause(failure, corev1.NamespaceTerminatingCause) {
				r.recorder.Eventf(&p, nil, corev1.EventTypeWarning, "DiscoveryFailed", "Discover", "%s",
					conditions.EventNote(fmt.Sprintf("control plane %s: %v", key, failure)))
			}
			err = errors.Join(err, failure)
		}
	}
	for _, cs := range unclaimed {
		err = errors.Join(err, client.IgnoreNotFound(r.client.Delete(ctx, cs.DeepCopy(), client.Preconditions{UID: &cs.UID})))
	}
	return reconcile.Result{}, err
}

func isInvalid(p v1alpha1.ScalingPolicy) bool {
	reason, _ := policy.Validate(&p)
	return reason == "BadSelector"
}

// partition returns the ClusterScalers that discovery may change, by name, and the workloads that the other
// ClusterScalers have taken. The others are those that users wrote, and those of a policy with an invalid selector, so
// that a mistake in the policy deletes no history.
func partition(
	scalers []v1alpha1.ClusterScaler, policies []v1alpha1.ScalingPolicy,
) (discovered map[string]*v1alpha1.ClusterScaler, taken sets.Set[string]) {
	discovered, taken = map[string]*v1alpha1.ClusterScaler{}, sets.New[string]()
	for i := range scalers {
		cs := &scalers[i]
		creator := cs.Annotations[v1alpha1.DiscoveredByAnnotation]
		invalidCreator := func(p v1alpha1.ScalingPolicy) bool { return p.Namespace+"/"+p.Name == creator && isInvalid(p) }
		if creator != "" && !slices.ContainsFunc(policies, invalidCreator) {
			discovered[cs.Name] = cs
			continue
		}
		for _, ref := range cs.Spec.Workloads {
			taken.Insert(workloadKey(ref.Kind, ref.Name))
		}
	}
	return discovered, taken
}

// ensure writes one ClusterScaler and its profiles. existing is nil if there is none that the policy may change.
func (r *Reconciler) ensure(
	ctx context.Context, p *v1alpha1.ScalingPolicy, key client.ObjectKey, existing *v1alpha1.ClusterScaler, refs []v1alpha1.WorkloadRef,
) (err error) {
	cs := cmp.Or(existing.DeepCopy(), &v1alpha1.ClusterScaler{Namespace: key.Namespace, Name: key.Name})
	cs.Labels, cs.Spec.Workloads = labels.Merge(cs.Labels, p.Spec.Selector.MatchLabels), refs
	metav1.SetMetaDataAnnotation(&cs.ObjectMeta, v1alpha1.DiscoveredByAnnotation, p.Namespace+"/"+p.Name)
	switch {
	case existing == nil && r.client.Get(ctx, key, &v1alpha1.ClusterScaler{}) == nil:
		return errors.New("a ClusterScaler of that name has another target; rename it, or add the workloads to it")
	case existing == nil:
		err = r.client.Create(ctx, cs)
	case !equality.Semantic.DeepEqual(cs, existing):
		err = r.client.Patch(ctx, cs, client.MergeFrom(existing))
	}
	if err != nil || !r.profilesInstalled {
		return client.IgnoreAlreadyExists(err) // The cache is behind, and an event follows.
	}
	for _, ref := range refs {
		err = errors.Join(err, r.ensureProfile(ctx, cs, ref))
	}
	return err
}

// ensureProfile creates a workload's WorkloadProfile if it has none. It uses the name that the workload-recommender
// would choose, so that a workload never gets two profiles.
func (r *Reconciler) ensureProfile(ctx context.Context, cs *v1alpha1.ClusterScaler, ref v1alpha1.WorkloadRef) error {
	var profiles v1alpha1.WorkloadProfileList
	err := r.client.List(ctx, &profiles, client.InNamespace(cs.Namespace), cache.ProfilesOf(ref.Name), client.UnsafeDisableDeepCopy)
	if err != nil || slices.ContainsFunc(profiles.Items, func(p v1alpha1.WorkloadProfile) bool { return p.Spec.TargetRef.Kind == ref.Kind }) {
		return err
	}
	owner := metav1.OwnerReference{APIVersion: v1alpha1.GroupVersion.String(), Kind: "ClusterScaler", Name: cs.Name, UID: cs.UID}
	return client.IgnoreAlreadyExists(r.client.Create(ctx, &v1alpha1.WorkloadProfile{
		Namespace: cs.Namespace, Name: workloadKey(ref.Kind, ref.Name), OwnerReferences: []metav1.OwnerReference{owner},
		Spec: v1alpha1.WorkloadProfileSpec{TargetRef: v1alpha1.ProfileTarget{Kind: ref.Kind, Name: ref.Name}},
	}))
}

// policies returns the ScalingPolicies whose spec.discovery applies to a namespace, oldest first. A workload belongs to
// the first policy that selects it.
func (r *Reconciler) policies(ctx context.Context, namespace string) ([]v1alpha1.ScalingPolicy, error) {
	var list v1alpha1.ScalingPolicyList
	err := r.client.List(ctx, &list, client.UnsafeDisableDeepCopy)
	found := slices.DeleteFunc(list.Items, func(p v1alpha1.ScalingPolicy) bool {
		return p.Spec.Discovery == nil || p.Namespace != namespace && p.Namespace != v1alpha1.SystemNamespace
	})
	slices.SortFunc(found, func(a, b v1alpha1.ScalingPolicy) int {
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(a.UID, b.UID))
	})
	return found, err
}

// workloads returns the Deployments and StatefulSets of a namespace, sorted by name. Callers must not modify them.
func (r *Reconciler) workloads(ctx context.Context, namespace string) (all []client.Object, err error) {
	for _, list := range []client.ObjectList{&appsv1.DeploymentList{}, &appsv1.StatefulSetList{}} {
		if err := r.client.List(ctx, list, client.InNamespace(namespace), client.UnsafeDisableDeepCopy); err != nil {
			return nil, err
		}
		err = errors.Join(err, apimeta.EachListItem(list, func(o runtime.Object) error {
			all = append(all, o.(client.Object))
			return nil
		}))
	}
	slices.SortStableFunc(all, func(a, b client.Object) int { return cmp.Compare(a.GetName(), b.GetName()) })
	return all, err
}
