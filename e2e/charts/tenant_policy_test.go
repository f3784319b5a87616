package charts

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/secretscope"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func route(hostname, more string) string {
	return fmt.Sprintf("expose: {type: TLSRoute, hostname: %s, route: {gateway: {namespace: edge, name: public}, %s}}", hostname, more)
}

func TestTenantPolicy(t *testing.T) {
	f := newInstallation(t)
	const before = `placement: {priorityClassName: high, tolerations: [{operator: Exists}]}, imageRepository: old.example.org,
  extraComponents: [{name: old, image: old, memoryLimit: 1Ti}],
  preset: M, network: {podCIDRs: [10.128.0.0/11]}, etcd: {storage: {size: 1Ti}}, sizing: {etcd: {resources: {limits: {memory: 1Ti}}}}`
	f.createTenant("listed", "old", before)
	f.createTenant("listed", "routed", route("a.example.org", ""))
	f.createTenant("other", "routed", route("b.example.org", ""))
	f.install(`{fleetNamespaces: [listed]}, tenantPolicy: {enabled: true, registries: [mirror.example.org/k8s],
  componentImages: [example.org/ccm, 'example.org/kms:1'],
  gateways: [edge/public], presets: [S], exposeTypes: [ClusterIP, NodePort, TLSRoute], max: {cpu: 2.5}}`)
	for spec, want := range map[string]string{
		"placement: {priorityClassName: system-node-critical}":                        "tenantPolicy.priorityClasses",
		"podMetadata: [{annotations: {k8s.v1.cni.cncf.io/networks: storage}}]":        "tenantPolicy.metadataKeys",
		"namespaceMetadata: {labels: {trusted: 'true'}}":                              "tenantPolicy.metadataKeys",
		"placement: {runtimeClassName: gpu}":                                          "tenantPolicy.runtimeClasses",
		"placement: {tolerations: [{operator: Exists}]}":                              "tenantPolicy.tolerations",
		"imageRepository: registry.k8s.io.example.org":                                "allowed registry",
		"etcd: {image: 'mirror.example.org/k8s-other/etcd:1'}":                        "allowed registry",
		"workers: {konnectivity: {serverImage: own}}":                                 "allowed registry",
		"extraComponents: [{name: a, image: mirror.example.org/k8s/a}]":               "tenantPolicy.componentImages",
		"extraComponents: [{name: a, image: example.org/ccm-other}]":                  "tenantPolicy.componentImages",
		"extraComponents: [{name: a, image: 'example.org/kms:1@sha256:0'}]":           "tenantPolicy.componentImages",
		"extraComponents: [{name: a, image: example.org/ccm, memoryLimit: 1Ti}]":      "tenantPolicy.max.memory",
		"expose: {type: LoadBalancer}":                                                "tenantPolicy.exposeTypes",
		"expose: {type: TLSRoute, hostname: c.org, route: {gateway: {name: public}}}": "tenantPolicy.gateways",
		"preset: XL, network: {podCIDRs: [10.128.0.0/11]}":                            "tenantPolicy.presets",
		"sizing: {apiServer: {resources: {requests: {cpu: 3}}}}":                      "2.5 CPUs",
		"sizing: {auxiliary: {api-gateway: {resources: {limits: {memory: 1Ti}}}}}":    "tenantPolicy.max",
		"etcd: {storage: {size: 1Ti}}":                                                "tenantPolicy.max.storage",
		route("a.example.org", ""):                                                    "has the hostname a.example.org",
		route("b.example.org", ""):                                                    "has the hostname b.example.org",
		route("c.example.org", "tunnelHostname: konnectivity-a.example.org"):          "hostname konnectivity-a",
	} {
		f.eventually(func() error {
			return wantError(f.admin.Create(f.Context(), f.parse(tenantManifest("other", "new", spec)), client.DryRunAll), want)
		})
	}
	for _, spec := range []string{
		"namespaceMetadata: {labels: {elbv2.k8s.aws/pod-readiness-gate-inject: enabled}}",
		"extraComponents: [{name: a, image: 'example.org/ccm:2', memoryLimit: 1Gi}, {name: b, image: 'example.org/kms:1'}]",
		"", route("c.example.org", ""), "expose: {type: NodePort, hostname: a.example.org}",
		`placement: {priorityClassName: metapilot-control-plane, tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists}]},
  imageRepository: mirror.example.org/k8s, apiServer: {image: 'registry.k8s.io/kube-apiserver:v1.36.3'},
  sizing: {apiServer: {replicas: 2, resources: {requests: {cpu: 2500m, memory: 1Gi}}}}`,
	} {
		f.must(f.admin.Create(f.Context(), f.parse(tenantManifest("other", "new", spec)), client.DryRunAll))
	}
	f.createTenant("listed", "old", before+", hibernate: true")
	const scaler = `{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {namespace: other, name: a},
  spec: {overrides: [{name: etcd, memory: %s, reason: test}]}}`
	f.must(wantError(f.admin.Create(f.Context(), f.parse(fmt.Sprintf(scaler, "1Ti"))), "an override exceeds"))
	f.must(f.admin.Create(f.Context(), f.parse(fmt.Sprintf(scaler, "1Gi"))))
	const etcd = `{apiVersion: metapilot.io/v1alpha1, kind: EtcdCluster, metadata: {namespace: other, name: db},
  spec: {managed: {version: v3.6.14, %s}}}`
	f.must(wantError(f.admin.Create(f.Context(), f.parse(fmt.Sprintf(etcd, "placement: {priorityClassName: system-node-critical}"))),
		"spec.managed.placement.priorityClassName"))
	f.must(f.admin.Create(f.Context(), f.parse(fmt.Sprintf(etcd, "")), client.DryRunAll))
	f.namespacesFollowTheTemplate()
	f.strictPolicyAllowsByList()
	f.templatesAreNotExempt()
}

func (f installation) namespacesFollowTheTemplate() {
	scope, tc := secretscope.Scope{Namespaces: []string{"listed"}}, f.createTenant("listed", "templated", "")
	stop := f.startOperator(scope, func(c *plan.Config) {
		c.NamespaceLabels = map[string]string{"team": "a", v1alpha1.TenantLabel: "another"}
		c.NamespaceQuota = corev1.ResourceList{"requests.cpu": resource.MustParse("8")}
	})
	name := f.awaitEtcd(tc).Namespace
	quota := &corev1.ResourceQuota{Namespace: name, Name: "metapilot-template"}
	labels := func(want string) error {
		namespace := &corev1.Namespace{Name: name}
		if f.must(f.get(namespace)); namespace.Labels["team"] != want || namespace.Labels[v1alpha1.TenantLabel] != tc.Name {
			return fmt.Errorf("the namespace has the labels %v", namespace.Labels)
		}
		return nil
	}
	f.must(labels("a"))
	if f.must(f.get(quota)); quota.Spec.Hard.Name("requests.cpu", resource.DecimalSI).Value() != 8 {
		f.Errorf("the quota is %v", quota.Spec.Hard)
	}
	stop()
	f.startOperator(scope)
	f.awaitGone(quota)
	f.eventually(func() error { return labels("") })
}
