package clusterapi

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/capi"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

const (
	olderVersion   = "v1.35.4"
	infrastructure = "localcluster/shop"
	deployment     = "machinedeployment/shop"
	machines       = "machines.cluster.x-k8s.io"
)

// clusterOfClass sets what Cluster API's webhooks would default. Its Machines get bootstrap data, but no node.
const clusterOfClass = `
apiVersion: metapilot.io/v1alpha1
kind: UpgradePolicy
metadata: {name: all}
spec: {paused: true}
---
apiVersion: metapilot.io/v1alpha1
kind: TenantClusterTemplate
metadata: {name: hosted}
spec: {template: {spec: {expose: {type: NodePort, hostname: %q}}}}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1
kind: LocalClusterTemplate
metadata: {name: hosted}
spec: {template: {spec: {region: local}}}
---
apiVersion: local.metapilot.io/v1
kind: LocalMachineTemplate
metadata: {name: hosted}
spec: {template: {spec: {size: small}}}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata: {name: hosted}
spec: {template: {spec: {joinConfiguration: {nodeRegistration: {ignorePreflightErrors: [SystemVerification]}}}}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: hosted}
spec:
  controlPlane:
    templateRef: {apiVersion: metapilot.io/v1alpha1, kind: TenantClusterTemplate, name: hosted}
    naming: {template: shop-control-plane}
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1, kind: LocalClusterTemplate, name: hosted}
    naming: {template: shop}
  workers:
    machineDeployments:
    - class: default
      naming: {template: shop}
      rollout: {strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 1}}}
      bootstrap: {templateRef: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, name: hosted}}
      infrastructure: {templateRef: {apiVersion: local.metapilot.io/v1, kind: LocalMachineTemplate, name: hosted}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: shop}
spec:
  topology:
    classRef: {name: hosted}
    version: ` + olderVersion + `
    workers: {machineDeployments: [{class: default, name: default, replicas: 1}]}`

func TestClusterClassScalesUpWhileItsUpgradeIsQueued(t *testing.T) {
	s := scenario.NewOwn(t)
	hosted.SetOperatorValue(s, "clusterAPI", map[string]any{"enabled": true, "infrastructureResources": []string{"localclusters"}})
	capi.StartWithKubeadm(s)
	deleteClusterAtEnd(s)
	s.Apply(fmt.Sprintf(clusterOfClass, hosted.NodeAddress(s)))

	// Like a provider without a load balancer, the infrastructure is provisioned once it has been given an endpoint.
	address := strings.TrimSpace(hosted.In(s, s.Namespace, "shop-control-plane").Get(endpoint))
	await(s, infrastructure, endpoint, address)
	s.Kubectl("patch", infrastructure, "--type=merge", "-p", `{"status":{"initialization":{"provisioned":true}}}`)
	const joinAddresses = "{.items[*].spec.joinConfiguration.discovery.bootstrapToken.apiServerEndpoint}"
	await(s, "kubeadmconfigs", joinAddresses, address)

	s.Kubectl("patch", cluster, "--type=merge", "-p", fmt.Sprintf(`{"spec":{"topology":{"version":%q}}}`, component.DefaultVersion))
	await(s, tenant, "{.status.upgrade.phase}", "Queued")
	s.Kubectl("scale", deployment, "--replicas=2") // As cluster-autoscaler does.
	await(s, "kubeadmconfigs", joinAddresses, address+" "+address)
	await(s, machines, "{.items[*].spec.version}", olderVersion+" "+olderVersion)
	await(s, tenant, "{.status.upgrade.phase} "+condition("ClusterEndpointMatches"), "Queued True")

	s.Kubectl("patch", "upgradepolicy/all", "--type=merge", "-p", `{"spec":{"paused":false}}`)
	await(s, tenant, "{.status.version}", component.DefaultVersion)
	s.Eventually("a Machine has the new version", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "get", machines, "-o", "jsonpath={.items[*].spec.version}")
		return strings.Contains(out, component.DefaultVersion), fmt.Sprint(out, err)
	})
	await(s, "machinesets", `{.items[*].metadata.annotations.machineset\.cluster\.x-k8s\.io/skip-preflight-checks}`, "")
}
