package safeguard

import (
	"context"
	"net"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	// connectTimeout covers one lost SYN. A denied connection usually takes all of it.
	connectTimeout = 1200 * time.Millisecond
	// How often enforcement is tested while it holds, and while it does not.
	enforcedPeriod, unenforcedPeriod = time.Hour, time.Minute
)

// checkNetworkPolicy connects to the peer port of one of the tenant's etcd members, which its policy denies to the
// master-operator. A connection to an allowed port shows that a failure is a denial and not an outage.
func (c *check) checkNetworkPolicy(ctx context.Context) error {
	const conditionType = v1alpha1.NetworkPolicyEnforcedCondition
	if c.tenant.Spec.NetworkPolicy == nil {
		c.policyFailures, c.policyDue = 0, time.Time{}
		c.removeCondition(conditionType)
		return nil
	}
	if c.now.Before(c.policyDue) && c.findCondition(conditionType) != nil {
		return nil
	}
	member, err := c.isolatedMember(ctx)
	switch {
	case member == "" || !c.connects(ctx, member, tenant.MetricsPort):
		c.policyFailures = 0
	case !c.connects(ctx, member, tenant.PeerPort):
		c.policyFailures = 0
		if tenant.IsTrue(c.conditions, conditionType) { // The first result is checked once more.
			c.policyDue = c.now.Add(enforcedPeriod)
		}
		c.setCondition(tenant.ConditionTrue(conditionType, "Enforced", "a connection that the NetworkPolicies deny was blocked"))
	default:
		c.policyFailures++
		if c.policyFailures >= failureThreshold {
			c.policyDue = c.now.Add(unenforcedPeriod)
			c.setCondition(tenant.ConditionFalse(conditionType, "NotEnforced", "the master-operator can connect to etcd's peer port although a "+
				"NetworkPolicy denies it, so the tenant is not isolated; enable NetworkPolicies in the meta cluster's network plugin, "+
				"and check that no other policy allows the connection"))
		}
	}
	return err
}

// isolatedMember returns the IP of a ready etcd member, unless there is no policy yet that denies its peer port.
func (c *check) isolatedMember(ctx context.Context) (string, error) {
	policy := &networkingv1.NetworkPolicy{}
	if err := c.Client.Get(ctx, client.ObjectKey{Namespace: c.tenant.Status.Namespace, Name: tenant.Etcd}, policy); err != nil {
		return "", client.IgnoreNotFound(err)
	}
	if slices.ContainsFunc(policy.Spec.Ingress, func(rule networkingv1.NetworkPolicyIngressRule) bool { return len(rule.Ports) == 0 }) {
		return "", nil
	}
	member, _ := tenant.Find(c.pods, func(pod corev1.Pod) bool {
		return tenant.IsEtcd(pod.Labels[v1alpha1.ComponentLabel]) && pod.Status.PodIP != "" && nodefit.IsPodReady(&pod)
	})
	return member.Status.PodIP, nil
}

func (c *check) connects(ctx context.Context, ip string, port int) bool {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	connection, err := c.Dial(ctx, "tcp", net.JoinHostPort(ip, strconv.Itoa(port)))
	if err == nil {
		connection.Close()
	}
	return err == nil
}
