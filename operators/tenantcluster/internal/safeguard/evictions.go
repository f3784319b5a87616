package safeguard

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	admission "k8s.io/client-go/applyconfigurations/admissionregistration/v1"
	"k8s.io/client-go/kubernetes"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	pausePolicy = "pause-evictions.metapilot.io"
	// The policy ends by itself two to three renewPeriods after it was last applied, so that neither a stopped operator
	// nor a restored backup leaves it in force.
	renewPeriod = 5 * time.Minute
	// reconnectGrace is the time for kubelets to report again after an outage.
	reconnectGrace = time.Minute
	// detectionDelay bounds how long an outage has lasted when it is reported. Older taints have another cause.
	detectionDelay = 2 * time.Minute
	tenantTimeout  = 20 * time.Second
)

// protectWorkers keeps the tenant from evicting the pods of nodes that are healthy, but cannot reach the endpoint.
// Kubernetes itself does that only once no node at all is Ready. The node lifecycle controller retries a rejected taint,
// so a node that has really failed is emptied afterwards.
func (c *check) protectWorkers(ctx context.Context) {
	const conditionType = v1alpha1.EvictionsPausedCondition
	switch endpoint := c.findCondition(v1alpha1.EndpointReachableCondition); {
	case !isAvailable(c.tenant): // The tenant's API cannot be used now.
	case endpoint != nil && endpoint.Reason == v1alpha1.EndpointUnreachableReason:
		if err := c.inTenant(ctx, c.pauseEvictions); err != nil {
			c.setCondition(tenant.ConditionFalse(conditionType, "PauseFailed", fmt.Sprintf("the tenant may evict pods from nodes that cannot "+
				"reach the endpoint: %.500s", err)))
			return
		}
		c.setCondition(tenant.ConditionTrue(conditionType, v1alpha1.EndpointUnreachableReason,
			"unreachable nodes keep their pods until a minute after the endpoint answers again"))
	case c.findCondition(conditionType) == nil: // Evictions are not paused.
	case endpoint == nil || c.now.Sub(endpoint.LastTransitionTime.Time) >= reconnectGrace:
		if err := c.inTenant(ctx, resumeEvictions); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to delete the policy that pauses evictions")
			return
		}
		c.cleanSweeps = 0
		c.removeCondition(conditionType)
	}
}

func (c *check) inTenant(ctx context.Context, do func(context.Context, kubernetes.Interface) error) error {
	ctx, cancel := context.WithTimeout(ctx, tenantTimeout)
	defer cancel()
	connection, err := tenantaccess.Connect(ctx, c.Client, c.tenant, tenantaccess.Admin, tenantaccess.WithDialer(c.Dial))
	if err != nil {
		return err
	}
	defer connection.Close()
	return do(ctx, connection.Clientset())
}

func (c *check) pauseEvictions(ctx context.Context, api kubernetes.Interface) error {
	policies, options := api.AdmissionregistrationV1(), metav1.ApplyOptions{FieldManager: "master-operator", Force: true}
	if _, err := policies.ValidatingAdmissionPolicies().Apply(ctx, denyTaints(c.now.Truncate(renewPeriod).Add(3*renewPeriod)), options); err != nil {
		return fmt.Errorf("applying ValidatingAdmissionPolicy %s: %w", pausePolicy, err)
	}
	binding := admission.ValidatingAdmissionPolicyBinding(pausePolicy).WithSpec(admission.ValidatingAdmissionPolicyBindingSpec().
		WithPolicyName(pausePolicy).WithValidationActions(admissionregistrationv1.Deny))
	if _, err := policies.ValidatingAdmissionPolicyBindings().Apply(ctx, binding, options); err != nil {
		return fmt.Errorf("applying ValidatingAdmissionPolicyBinding %s: %w", pausePolicy, err)
	}
	if c.cleanSweeps >= 3 { // By now the policy is in force on every API server.
		return nil
	}
	found, err := untaintNodes(ctx, api, c.findCondition(v1alpha1.EndpointReachableCondition).LastTransitionTime.Add(-detectionDelay))
	if !found && err == nil {
		c.cleanSweeps++
	}
	return err
}

// denyTaints returns a policy against new unreachable:NoExecute taints. CEL has no clock, so it checks timeAdded.
func denyTaints(until time.Time) *admission.ValidatingAdmissionPolicyApplyConfiguration {
	const evicts = "t.key == '" + corev1.TaintNodeUnreachable + "' && t.effect == 'NoExecute'"
	controller := admission.MatchCondition().WithName("node-controller").WithExpression(
		"request.userInfo.username in ['system:serviceaccount:kube-system:node-controller', 'system:kube-controller-manager']")
	validation := admission.Validation().WithMessage("evictions are paused while the cluster's endpoint is unreachable").WithExpression(fmt.Sprintf(
		"oldObject.spec.?taints.orValue([]).exists(t, %[1]s) || "+
			"!object.spec.?taints.orValue([]).exists(t, %[1]s && timestamp(t.timeAdded) < timestamp('%[2]s'))", evicts, until.UTC().Format(time.RFC3339)))
	nodes := admission.NamedRuleWithOperations().WithAPIGroups("").WithAPIVersions("v1").WithResources("nodes").
		WithOperations(admissionregistrationv1.Update)
	return admission.ValidatingAdmissionPolicy(pausePolicy).WithSpec(admission.ValidatingAdmissionPolicySpec().
		WithFailurePolicy(admissionregistrationv1.Ignore).WithMatchConditions(controller).WithValidations(validation).
		WithMatchConstraints(admission.MatchResources().WithResourceRules(nodes)))
}

// untaintNodes cancels the evictions that were scheduled before the outage was detected.
func untaintNodes(ctx context.Context, api kubernetes.Interface, since time.Time) (found bool, _ error) {
	evicts := func(t corev1.Taint) bool {
		return t.Key == corev1.TaintNodeUnreachable && t.Effect == corev1.TaintEffectNoExecute && t.TimeAdded != nil && t.TimeAdded.After(since)
	}
	err := tenantaccess.Each(ctx, api.CoreV1().Nodes().List, metav1.ListOptions{}, func(node *corev1.Node) error {
		i := slices.IndexFunc(node.Spec.Taints, evicts)
		if i < 0 {
			return nil
		}
		found = true
		patch := fmt.Appendf(nil, `[{"op":"replace","path":"/metadata/resourceVersion","value":%q},{"op":"remove","path":"/spec/taints/%d"}]`,
			node.ResourceVersion, i)
		_, err := api.CoreV1().Nodes().Patch(ctx, node.Name, types.JSONPatchType, patch, metav1.PatchOptions{})
		return client.IgnoreNotFound(status.IgnoreConflict(err)) // The next check tries again.
	})
	return found, err
}

func resumeEvictions(ctx context.Context, api kubernetes.Interface) error {
	policies := api.AdmissionregistrationV1()
	return errors.Join(
		client.IgnoreNotFound(policies.ValidatingAdmissionPolicyBindings().Delete(ctx, pausePolicy, metav1.DeleteOptions{})),
		client.IgnoreNotFound(policies.ValidatingAdmissionPolicies().Delete(ctx, pausePolicy, metav1.DeleteOptions{})))
}
