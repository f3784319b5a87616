package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Reasons of the condition EtcdGatewayReady, besides "Gateway" followed by the gateway's phase.
const (
	etcdGatewayInUseReason     = "InUse"
	etcdGatewaySwitchingReason = "Switching"
	etcdGatewayDisabledReason  = "Disabled"
)

// EtcdGatewayState is what the etcdGateway feature has observed. The etcdgateway controller runs the gateways.
type EtcdGatewayState struct {
	// Gateways are those that exist or that API servers use, by the name of their etcd.
	Gateways map[string]ObservedEtcdGateway
}

// ObservedEtcdGateway is a gateway and its use by the API servers.
type ObservedEtcdGateway struct {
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

// EtcdGatewayName returns the name of the Deployment, Service, ConfigMap and PodDisruptionBudget of a cluster's gateway.
func EtcdGatewayName(c etcdnames.Cluster) string { return c.Name + "-gateway" }

// EtcdGatewayHost returns the DNS name of the gateway's Service.
func EtcdGatewayHost(c etcdnames.Cluster) string {
	return EtcdGatewayName(c) + "." + c.Namespace + ".svc"
}

// EtcdGatewayURL returns the URL at which the gateway serves clients.
func EtcdGatewayURL(c etcdnames.Cluster) string {
	return fmt.Sprintf("https://%s:%d", EtcdGatewayHost(c), tenant.ClientPort)
}

func etcdGatewayOf(view Observed) ObservedEtcdGateway {
	return view.EtcdGateway.Gateways[EtcdNames(view).Name]
}

func etcdGatewayStatusOf(view Observed) v1alpha1.EtcdGatewayStatus {
	return *cmp.Or(etcdClusterStatus(view).Gateway, &v1alpha1.EtcdGatewayStatus{})
}

func wantsEtcdGateway(view Observed) bool {
	return ownsEtcdCluster(view) && view.EtcdCluster.Spec.Gateway != nil
}

// usesEtcdGateway reports whether API servers should connect to the gateway. They switch to it once it is ready. They
// leave it only when it is being removed or is gone, and neither when it fails nor when its EtcdCluster is lost.
func usesEtcdGateway(view Observed) bool {
	seen, phase := etcdGatewayOf(view), etcdGatewayStatusOf(view).Phase
	_, hasTemplate := view.Deployments[APIServer]
	switch {
	case hasMovedData(view):
		return true
	case !wantsEtcdGateway(view):
		return seen.InTemplate && seen.Deployed && phase != v1alpha1.EtcdGatewayRemoving
	case hasTemplate:
		return seen.InTemplate || phase == v1alpha1.EtcdGatewayReady
	}
	return len(seen.Pods) > 0 || phase == v1alpha1.EtcdGatewayReady || phase == v1alpha1.EtcdGatewayDegraded
}

// adjustForEtcdGateways makes an API server behind a gateway count as a client of the members that the gateway uses,
// and makes a CA rotation wait for the gateways.
func adjustForEtcdGateways(o Observed) Observed {
	if len(o.EtcdGateway.Gateways) == 0 {
		return o
	}
	for _, view := range allEtcds(o) {
		seen, status, names := etcdGatewayOf(view), etcdGatewayStatusOf(view), EtcdNames(view)
		members := cmp.Or(status.MembersInUse, o.Tenant.Spec.Etcd.Members)
		if names.Name == Etcd {
			o = withEtcdServers(o, seen, members)
		} else {
			o = withOverrideServers(o, EtcdGatewayURL(names), strings.Join(names.ClientURLs(members), ";"))
		}
		if seen.Deployed && seen.CADigest != "" && seen.CADigest != status.CADigest {
			o.Rotation.Pods = append(slices.Clip(o.Rotation.Pods), RotationPod{Component: EtcdGatewayName(names)})
		}
	}
	return o
}

func withEtcdServers(o Observed, seen ObservedEtcdGateway, members int32) Observed {
	if api, found := o.Deployments[APIServer]; found && seen.InTemplate {
		api.EtcdServers, o.Deployments = members, maps.Clone(o.Deployments)
		o.Deployments[APIServer] = api
	}
	o.Pods = slices.Clone(o.Pods)
	for i, pod := range o.Pods {
		if slices.Contains(seen.Pods, pod.Name) {
			o.Pods[i].EtcdServers = members
		}
	}
	return o
}

func withOverrideServers(o Observed, gateway, members string) Observed {
	replace := func(args []string) (replaced []string) {
		for _, arg := range args {
			replaced = append(replaced, strings.Replace(arg, gateway, members, 1))
		}
		return replaced
	}
	c := &o.Configuration
	c.APIServerArgs, c.Pods = replace(c.APIServerArgs), slices.Clone(c.Pods)
	for i := range c.Pods {
		c.Pods[i].Args = replace(c.Pods[i].Args)
	}
	return o
}

// etcdGatewayStatus reports the first gateway that is not ready, or that an API server bypasses.
func etcdGatewayStatus(o Observed, desired []metav1.Condition) []metav1.Condition {
	const kind = v1alpha1.EtcdGatewayReadyCondition
	c := metav1.Condition{
		Type: kind, Status: metav1.ConditionUnknown, Reason: etcdGatewayDisabledReason, Message: "no etcd has a gateway",
	}
	for _, view := range allEtcds(o) {
		if seen := etcdGatewayOf(view); !wantsEtcdGateway(view) && !seen.InTemplate && len(seen.Pods) == 0 {
			continue
		}
		if reason, message := whyNotBehindEtcdGateway(view); reason != "" {
			c.Status, c.Reason, c.Message = metav1.ConditionFalse, reason, EtcdGatewayName(EtcdNames(view))+": "+message
			break
		}
		c = tenant.ConditionTrue(kind, etcdGatewayInUseReason, "all API servers connect through the etcd gateway")
	}
	if c.Reason == etcdGatewayDisabledReason && tenant.FindCondition(o.Tenant.Status.Conditions, kind) == nil {
		return desired
	}
	return append(desired, c)
}

func whyNotBehindEtcdGateway(view Observed) (reason, message string) {
	seen, status := etcdGatewayOf(view), etcdGatewayStatusOf(view)
	switch phase := cmp.Or(status.Phase, v1alpha1.EtcdGatewayPending); {
	case phase != v1alpha1.EtcdGatewayReady:
		return "Gateway" + string(phase), cmp.Or(status.Message, "waiting for its status")
	case !seen.InTemplate || seen.DirectPods > 0:
		return etcdGatewaySwitchingReason,
			fmt.Sprintf("API servers that still connect to etcd directly: %d", seen.DirectPods)
	}
	return "", ""
}
