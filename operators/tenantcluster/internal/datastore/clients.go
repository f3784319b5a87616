package datastore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// OverridesFlag routes resources to their dedicated etcds.
const OverridesFlag = "etcd-servers-overrides"

// overrideKey is a resource as OverridesFlag names it. The Events of events.k8s.io follow the core ones.
func overrideKey(resource v1alpha1.DedicatedResource) string {
	return resource.Group() + "/" + string(resource)
}

// CountOverrideServers returns the number of URLs to which an API server's arguments route a resource.
func CountOverrideServers(args []string, resource v1alpha1.DedicatedResource) int32 {
	for _, arg := range args {
		overrides, found := strings.CutPrefix(arg, "--"+OverridesFlag+"=")
		for override := range strings.SplitSeq(overrides, ",") {
			if servers, matches := strings.CutPrefix(override, overrideKey(resource)+"#"); found && matches {
				return int32(strings.Count(servers, ";") + 1)
			}
		}
	}
	return 0
}

// ServerFlags point the API servers at the members or the gateway of each etcd that they use.
func ServerFlags(all []Etcd) config.Flags {
	f := config.Flags{}
	var overrides []string
	for _, e := range all {
		urls := e.Names().ClientURLs(e.servers())
		if e.UsesGateway() {
			urls = []string{GatewayURL(e.Names())}
		}
		if e.Resource == "" {
			f["etcd-servers"] = strings.Join(urls, ",")
		} else if e.Routed() {
			overrides = append(overrides, overrideKey(e.Resource)+"#"+strings.Join(urls, ";"))
		}
	}
	if len(overrides) > 0 {
		f[OverridesFlag] = strings.Join(overrides, ",")
	}
	return f
}

// servers returns how many members the API servers should connect to. API servers drop a member before it is removed,
// unless only such members serve. They get all new members in one rollout, once those are ready.
func (e Etcd) servers() int32 {
	wanted, deployed := drainapi.Members(e.Cluster, e.Tenant.Spec.Etcd.Members), e.membersInTemplate()
	unready := int32(len(e.Unready(wanted)))
	if deployed > 0 && wanted > deployed && unready > 0 || wanted < min(deployed, e.Replicas()) && unready == wanted {
		return deployed
	}
	return wanted
}

// Scaling reports whether etcd or its clients have yet to reach the desired number of members.
func (e Etcd) Scaling() bool {
	members := e.Tenant.Spec.Etcd.Members
	return e.Replicas() != members || e.servers() != members
}

// gatewayMembers is how many members the gateway uses. An API server behind it counts as a client of all of them.
func (e Etcd) gatewayMembers() int32 {
	return cmp.Or(e.GatewayStatus().MembersInUse, e.Tenant.Spec.Etcd.Members)
}

func (e Etcd) membersInTemplate() int32 {
	if e.Gateway.InTemplate && e.Clients.Deployed {
		return e.gatewayMembers()
	}
	return e.Clients.InTemplate
}

// membersInUse is the highest number of members that the API servers' template or any pod, even a draining one, uses.
func (e Etcd) membersInUse() int32 {
	n := max(e.membersInTemplate(), e.Clients.InPods)
	if len(e.Gateway.Pods) > 0 {
		return max(n, e.gatewayMembers())
	}
	return n
}

// Gateway is an etcd's gateway and its use by the API servers. The etcdgateway controller runs it.
type Gateway struct {
	// Deployed is true if the gateway has a Deployment.
	Deployed bool
	// InTemplate is true if the API servers' template names the gateway.
	InTemplate bool
	// Pods are the API server pods that use it, and DirectPods is the number of the others.
	Pods       []string
	DirectPods int
	// CADigest is what the gateway reports once it has loaded the current CAs. It is set for a tenant with a keyring.
	CADigest string
}

// GatewayName returns the name of the Deployment, Service, ConfigMap and PodDisruptionBudget of a cluster's gateway.
func GatewayName(c etcdnames.Cluster) string { return c.Name + "-gateway" }

// GatewayHost returns the DNS name of the gateway's Service.
func GatewayHost(c etcdnames.Cluster) string { return GatewayName(c) + "." + c.Namespace + ".svc" }

// GatewayURL returns the URL at which the gateway serves clients.
func GatewayURL(c etcdnames.Cluster) string {
	return fmt.Sprintf("https://%s:%d", GatewayHost(c), tenant.ClientPort)
}

// GatewayStatus returns the EtcdCluster's status.gateway, or the zero value.
func (e Etcd) GatewayStatus() v1alpha1.EtcdGatewayStatus {
	return *cmp.Or(e.Status().Gateway, &v1alpha1.EtcdGatewayStatus{})
}

// GatewayLacksCAs reports whether a CA rotation has to wait for the gateway.
func (e Etcd) GatewayLacksCAs() bool {
	return e.Gateway.Deployed && e.Gateway.CADigest != "" && e.Gateway.CADigest != e.GatewayStatus().CADigest
}

func (e Etcd) wantsGateway() bool { return e.Own() != nil && e.Cluster.Spec.Gateway != nil }

// UsesGateway reports whether API servers should connect to the gateway. They switch to it once it is ready, and switch
// back only when it is being removed or is gone. A failing gateway or a lost EtcdCluster changes nothing.
func (e Etcd) UsesGateway() bool {
	gateway, status := e.Gateway, e.GatewayStatus()
	switch {
	case slices.ContainsFunc(status.Routes, func(r v1alpha1.EtcdGatewayRoute) bool { return r.Cluster != e.ClusterName() }):
		return true // Some keys are in another cluster, so no client may go around the gateway.
	case !e.wantsGateway():
		return gateway.InTemplate && gateway.Deployed && status.Phase != v1alpha1.EtcdGatewayRemoving
	case e.Clients.Deployed:
		return gateway.InTemplate || status.Phase == v1alpha1.EtcdGatewayReady
	}
	return len(gateway.Pods) > 0 || status.Phase == v1alpha1.EtcdGatewayReady || status.Phase == v1alpha1.EtcdGatewayDegraded
}

// GatewayConditions reports the first gateway that is not ready, or that an API server bypasses. A tenant that has never
// had one gets no condition.
func GatewayConditions(all []Etcd) []metav1.Condition {
	const kind = v1alpha1.EtcdGatewayReadyCondition
	inUse := false
	for _, e := range all {
		if !e.wantsGateway() && !e.Gateway.InTemplate && len(e.Gateway.Pods) == 0 {
			continue
		}
		if reason, message := e.whyNotBehindGateway(); reason != "" {
			return []metav1.Condition{tenant.ConditionFalse(kind, reason, GatewayName(e.Names())+": "+message)}
		}
		inUse = true
	}
	switch {
	case inUse:
		return []metav1.Condition{tenant.ConditionTrue(kind, "InUse", "all API servers connect through the etcd gateway")}
	case tenant.FindCondition(all[0].Tenant.Status.Conditions, kind) != nil:
		return []metav1.Condition{{Type: kind, Status: metav1.ConditionUnknown, Reason: "Disabled", Message: "no etcd has a gateway"}}
	}
	return nil
}

func (e Etcd) whyNotBehindGateway() (reason, message string) {
	switch phase := cmp.Or(e.GatewayStatus().Phase, v1alpha1.EtcdGatewayPending); {
	case phase != v1alpha1.EtcdGatewayReady:
		return "Gateway" + string(phase), cmp.Or(e.GatewayStatus().Message, "waiting for its status")
	case !e.Gateway.InTemplate || e.Gateway.DirectPods > 0:
		return "Switching", fmt.Sprintf("API servers that still connect to etcd directly: %d", e.Gateway.DirectPods)
	}
	return "", ""
}
