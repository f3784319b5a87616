package tenantworkers

import (
	"context"
	"fmt"
	"slices"

	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/operators/tenantworkers/plan"
)

func isBudget(object plan.Object) bool { return object.Kind() == "PodDisruptionBudget" }

// yieldToUserBudgets removes the PodDisruptionBudget of each built-in add-on whose pods have one from a user, because
// a pod with two cannot be evicted.
func (api *tenantAPI) yieldToUserBudgets(ctx context.Context, addons []plan.Addon) error {
	hasBudget := func(a plan.Addon) bool { return plan.IsBuiltin(a.Name) && slices.ContainsFunc(a.Objects, isBudget) }
	if !slices.ContainsFunc(addons, hasBudget) {
		return nil
	}
	var others policyv1.PodDisruptionBudgetList
	request := api.raw.Get().AbsPath("/apis/policy/v1/namespaces/kube-system/poddisruptionbudgets").Param("resourceVersion", "0").
		Param("labelSelector", fmt.Sprintf("%s notin (%s,%s)", plan.AddonLabel, plan.CoreDNS, plan.Konnectivity))
	if err := decode(ctx, request.SetHeader("Accept", "application/json"), &others); err != nil {
		return fmt.Errorf("listing the PodDisruptionBudgets in kube-system: %w", err)
	}
	for i, addon := range addons {
		if hasBudget(addon) {
			addons[i].Objects = slices.DeleteFunc(addon.Objects, func(o plan.Object) bool { return isBudget(o) && overlaps(o, others.Items) })
		}
	}
	return nil
}

func overlaps(budget plan.Object, others []policyv1.PodDisruptionBudget) bool {
	podLabels, _, _ := unstructured.NestedStringMap(budget, "spec", "selector", "matchLabels") // The manifests have them.
	return slices.ContainsFunc(others, func(other policyv1.PodDisruptionBudget) bool {
		selector, err := metav1.LabelSelectorAsSelector(other.Spec.Selector)
		return err == nil && selector.Matches(labels.Set(podLabels))
	})
}
