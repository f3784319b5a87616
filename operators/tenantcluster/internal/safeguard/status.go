package safeguard

import (
	"context"

	"k8s.io/apimachinery/pkg/api/equality"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/gauges"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// conditionTypes are the conditions that this controller owns.
var conditionTypes = []string{
	v1alpha1.HostNodesReadyCondition, v1alpha1.BackupConfiguredCondition, v1alpha1.NetworkPolicyEnforcedCondition,
	v1alpha1.EndpointReachableCondition, v1alpha1.EvictionsPausedCondition,
}

var tenantGauges gauges.Set

var failing = tenantGauges.Declare("metapilot_tenant_safeguard_failing",
	"1 while the tenant's condition EndpointReachable, EvictionsPaused, HostNodesReady, NetworkPolicyEnforced or BackupConfigured "+
		"is False; absent otherwise.", "condition", "reason")

func (c *check) findCondition(conditionType string) *metav1.Condition {
	return tenant.FindCondition(c.conditions, conditionType)
}

func (c *check) setCondition(condition metav1.Condition) {
	condition.LastTransitionTime = tenant.TimeOf(c.now)
	apimeta.SetStatusCondition(&c.conditions, condition)
}

func (c *check) removeCondition(conditionType string) {
	apimeta.RemoveStatusCondition(&c.conditions, conditionType)
}

// report publishes the metrics, and writes the conditions if they have changed.
func (c *check) report(ctx context.Context) error {
	series := tenantGauges.For(c.tenant)
	for _, conditionType := range conditionTypes {
		if condition := c.findCondition(conditionType); condition != nil {
			condition.ObservedGeneration = c.tenant.Generation
		}
		if tenant.IsFalse(c.conditions, conditionType) {
			series.Add(failing, 1, conditionType, c.findCondition(conditionType).Reason)
		}
	}
	series.Publish()
	if equality.Semantic.DeepEqual(c.conditions, c.tenant.Status.Conditions) {
		return nil
	}
	meta := metacluster.Client{Client: c.Client, Direct: c.Direct}
	return meta.WriteConditions(ctx, c.Recorder, c.tenant, conditionTypes, c.conditions...)
}
