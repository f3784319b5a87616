package podresize

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	resourcehelper "k8s.io/component-helpers/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// demand describes a replacement of pods, to be checked against the ResourceQuotas of their namespace.
type demand struct {
	pod          *corev1.Pod // a new pod
	replicas     int
	companion    *corev1.Pod // one more new pod, or nil
	old          []*corev1.Pod
	quotaMessage string // quota admission's message for one new pod on top of the old ones; may be empty
}

var quotaRefusal = regexp.MustCompile(`^exceeded quota: (\S+), requested: (\S+), used: `)

// checkQuotas returns which ResourceQuota would be exceeded once the old pods are gone; "" if none.
func checkQuotas(ctx context.Context, c client.Client, d demand) (string, error) {
	// Unstructured reads bypass the manager's cache.
	raw := &unstructured.UnstructuredList{}
	raw.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("ResourceQuotaList"))
	if err := c.List(ctx, raw, client.InNamespace(d.pod.Namespace)); err != nil {
		return "", fmt.Errorf("listing the ResourceQuotas of namespace %s: %w", d.pod.Namespace, err)
	}
	var quotas corev1.ResourceQuotaList
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(raw.UnstructuredContent(), &quotas); err != nil {
		return "", err
	}
	for i := range quotas.Items {
		if refusal := d.exceeds(&quotas.Items[i]); refusal != "" {
			return refusal, nil
		}
	}
	return "", nil
}

// exceeds returns a message like that of quota admission if the quota is exceeded, or "".
func (d demand) exceeds(quota *corev1.ResourceQuota) string {
	rejectingQuota, requested := parseQuotaRefusal(d.quotaMessage)
	if rejectingQuota != quota.Name && !inScope(d.pod, quota) {
		return ""
	}
	perPod := union(usage(d.pod), requested) // Prefer the API server's own figures to the estimate.
	for _, name := range slices.Sorted(maps.Keys(quota.Status.Hard)) {
		need, hard, used := perPod[name].DeepCopy(), quota.Status.Hard[name], quota.Status.Used[name].DeepCopy()
		need.Mul(int64(d.replicas))
		if d.companion != nil {
			need.Add(usage(d.companion)[name])
		}
		if need.IsZero() {
			continue
		}
		for _, old := range d.old {
			if inScope(old, quota) {
				used.Sub(usage(old)[name])
			}
		}
		total := used.DeepCopy()
		total.Add(need)
		if total.Cmp(hard) > 0 {
			return fmt.Sprintf("exceeded quota: %s, requested: %[2]s=%[3]s, used by other pods: %[2]s=%[4]s, limited: %[2]s=%[5]s",
				quota.Name, name, &need, &used, &hard)
		}
	}
	return ""
}

func parseQuotaRefusal(message string) (quota string, requested corev1.ResourceList) {
	match := quotaRefusal.FindStringSubmatch(message)
	if match == nil {
		return "", nil
	}
	requested = corev1.ResourceList{}
	for pair := range strings.SplitSeq(match[2], ",") {
		name, value, _ := strings.Cut(pair, "=")
		if amount, err := resource.ParseQuantity(value); err == nil {
			requested[corev1.ResourceName(name)] = amount
		}
	}
	return match[1], requested
}

// usage is what quotas charge for a pod, under every name that a quota may use.
func usage(pod *corev1.Pod) corev1.ResourceList {
	one := *resource.NewQuantity(1, resource.DecimalSI)
	used := corev1.ResourceList{corev1.ResourcePods: one, "count/pods": one}
	options := resourcehelper.PodResourcesOptions{UseStatusResources: true}
	for name, amount := range resourcehelper.PodRequests(pod, options) {
		used[name], used["requests."+name] = amount, amount
	}
	for name, amount := range resourcehelper.PodLimits(pod, options) {
		used["limits."+name] = amount
	}
	return used
}

func inScope(pod *corev1.Pod, quota *corev1.ResourceQuota) bool {
	var scopes []corev1.ScopedResourceSelectorRequirement
	for _, name := range quota.Spec.Scopes {
		scopes = append(scopes, corev1.ScopedResourceSelectorRequirement{ScopeName: name, Operator: corev1.ScopeSelectorOpExists})
	}
	if selector := quota.Spec.ScopeSelector; selector != nil {
		scopes = append(scopes, selector.MatchExpressions...)
	}
	return !slices.ContainsFunc(scopes, func(s corev1.ScopedResourceSelectorRequirement) bool { return !matchesScope(pod, s) })
}

// matchesScope treats a scope that it cannot evaluate as matching, which errs on the side of keeping a pod.
func matchesScope(pod *corev1.Pod, scope corev1.ScopedResourceSelectorRequirement) bool {
	switch scope.ScopeName {
	case corev1.ResourceQuotaScopeTerminating:
		return pod.Spec.ActiveDeadlineSeconds != nil
	case corev1.ResourceQuotaScopeNotTerminating:
		return pod.Spec.ActiveDeadlineSeconds == nil
	case corev1.ResourceQuotaScopeBestEffort:
		return podIsBestEffort(pod)
	case corev1.ResourceQuotaScopeNotBestEffort:
		return !podIsBestEffort(pod)
	case corev1.ResourceQuotaScopePriorityClass:
		return MatchesClass(pod.Spec.PriorityClassName, scope)
	case corev1.ResourceQuotaScopeCrossNamespacePodAffinity:
		return CrossesNamespaces(pod.Spec.Affinity)
	case corev1.ResourceQuotaScopeVolumeAttributesClass:
		return false
	}
	return true
}

func podIsBestEffort(pod *corev1.Pod) bool {
	var options resourcehelper.PodResourcesOptions
	return bestEffort(corev1.ResourceRequirements{
		Requests: resourcehelper.PodRequests(pod, options), Limits: resourcehelper.PodLimits(pod, options),
	})
}

// MatchesClass reports whether a PriorityClass is in a quota's scope.
func MatchesClass(class string, scope corev1.ScopedResourceSelectorRequirement) bool {
	switch scope.Operator {
	case corev1.ScopeSelectorOpIn:
		return slices.Contains(scope.Values, class)
	case corev1.ScopeSelectorOpNotIn:
		return !slices.Contains(scope.Values, class)
	case corev1.ScopeSelectorOpExists:
		return class != ""
	case corev1.ScopeSelectorOpDoesNotExist:
		return class == ""
	}
	return true
}

// CrossesNamespaces reports whether an affinity refers to pods of other namespaces, which is a quota scope.
func CrossesNamespaces(affinity *corev1.Affinity) bool {
	if affinity == nil {
		return false
	}
	var terms []corev1.PodAffinityTerm
	for _, a := range []*corev1.PodAffinity{affinity.PodAffinity, (*corev1.PodAffinity)(affinity.PodAntiAffinity)} {
		if a == nil {
			continue
		}
		terms = append(terms, a.RequiredDuringSchedulingIgnoredDuringExecution...)
		for _, weighted := range a.PreferredDuringSchedulingIgnoredDuringExecution {
			terms = append(terms, weighted.PodAffinityTerm)
		}
	}
	return slices.ContainsFunc(terms, func(t corev1.PodAffinityTerm) bool { return len(t.Namespaces) > 0 || t.NamespaceSelector != nil })
}

// livePods reads pods again without the cache, whose copies may be trimmed or older than a resize, and returns those
// that still hold quota.
func livePods(ctx context.Context, c client.Client, pods []*corev1.Pod) ([]*corev1.Pod, error) {
	var live []*corev1.Pod
	for _, cached := range pods {
		raw, pod := &unstructured.Unstructured{}, &corev1.Pod{}
		raw.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Pod"))
		err := c.Get(ctx, client.ObjectKeyFromObject(cached), raw)
		if err == nil {
			err = runtime.DefaultUnstructuredConverter.FromUnstructured(raw.Object, pod)
		}
		if client.IgnoreNotFound(err) != nil {
			return nil, fmt.Errorf("reading pod %s: %w", client.ObjectKeyFromObject(cached), err)
		}
		if pod.UID == cached.UID && !nodefit.IsFinished(pod) {
			live = append(live, pod)
		}
	}
	return live, nil
}
