package doctor

import (
	"context"
	"errors"
	"fmt"

	schedulingv1 "k8s.io/api/scheduling/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func (c *cluster) checkNetworkPolicies(context.Context) (Result, error) {
	return c.checkProbes(v1alpha1.NetworkPolicyEnforcedCondition, "enable NetworkPolicies in the meta cluster's network plugin",
		func(t *v1alpha1.TenantCluster) bool { return t.Spec.NetworkPolicy != nil })
}

func (c *cluster) checkEndpoints(context.Context) (Result, error) {
	return c.checkProbes(v1alpha1.EndpointReachableCondition,
		"repair the endpoints, or set spec.expose.skipProbe where the meta cluster cannot reach one by design",
		func(t *v1alpha1.TenantCluster) bool { return plan.IsExposed(t) && !t.Spec.Expose.SkipProbe })
}

// checkProbes summarizes a condition that the master-operator sets from a probe, across the running tenants for which
// applies is true.
func (c *cluster) checkProbes(conditionType, remedy string, applies func(*v1alpha1.TenantCluster) bool) (Result, error) {
	tenants, err := c.tenants()
	var passed, failed, unknown, details []string
	for i := range tenants {
		t := &tenants[i]
		name := client.ObjectKeyFromObject(t).String()
		switch condition := apimeta.FindStatusCondition(t.Status.Conditions, conditionType); {
		case !applies(t) || t.Asleep() || t.DeletionTimestamp != nil:
		case condition == nil || condition.Status == metav1.ConditionUnknown:
			unknown = append(unknown, name)
		case condition.Status == metav1.ConditionTrue:
			passed = append(passed, name)
		default:
			failed, details = append(failed, name), append(details, name+": "+condition.Message)
		}
	}
	switch {
	case len(failed) > 0:
		return Result{Status: Warn, Message: conditionType + " is false for " + summarize(failed, ", "), Remedy: remedy, Details: details}, err
	case len(unknown) > 0:
		return skip("the master-operator has not probed " + summarize(unknown, ", ") + ", or its probe is no evidence"), err
	case len(passed) == 0:
		return skip("no running tenant needs this"), err
	}
	return pass("%s is true for %s", conditionType, render.Count(len(passed), "tenant")), err
}

// checkPriority warns about controllers whose priority is so low that a tenant's pod can preempt them.
func (c *cluster) checkPriority(ctx context.Context) (Result, error) {
	deployments, deploymentsErr := c.deployments()
	tenants, tenantsErr := c.tenants()
	if len(deployments) == 0 || len(tenants) == 0 {
		return skip("there are no controllers or no tenants"), errors.Join(deploymentsErr, tenantsErr)
	}
	priorities, err := c.priorities(ctx)
	highest := priorities[""]
	for i := range tenants {
		if placement := tenants[i].Spec.Placement; placement != nil {
			highest = max(highest, priorities[placement.PriorityClassName])
		}
	}
	var outranked []string
	for i := range deployments {
		if priorities[deployments[i].Spec.Template.Spec.PriorityClassName] < highest {
			outranked = append(outranked, deployments[i].Name)
		}
	}
	if len(outranked) > 0 {
		return warn("tenants can preempt "+summarize(outranked, ", "),
			fmt.Sprintf("set the chart's pods.priorityClassName to a class with a value of at least %d", highest)), err
	}
	return pass("no tenant outranks the controllers"), err
}

// priorities maps the names of PriorityClasses to their values, and "" to the default.
func (c *cluster) priorities(ctx context.Context) (map[string]int32, error) {
	classes, err := list[schedulingv1.PriorityClass](ctx, c, &schedulingv1.PriorityClassList{})
	values := map[string]int32{}
	for _, class := range classes {
		values[class.Name] = class.Value
		if class.GlobalDefault {
			values[""] = class.Value
		}
	}
	return values, err
}
