package main

import (
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

const otherOperatorsControlPlane = `
{apiVersion: v1, kind: Namespace, metadata: {name: kamaji}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop, namespace: kamaji}
spec:
  selector: {matchLabels: {app: shop}}
  template: {metadata: {labels: {app: shop}}, spec: {containers: [{name: server, image: server}]}}
---
apiVersion: v1
kind: Pod
metadata: {name: shop-a, namespace: kamaji, labels: {app: shop}}
spec: {containers: [{name: server, image: server}]}
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: shop, namespace: kamaji}
spec: {workloads: [{kind: Deployment, name: shop, containers: [{name: server, role: APIServer}]}]}
status:
  observedGeneration: 1
  conditions: [{type: Ready, status: "True", reason: Watching, message: ok, lastTransitionTime: "2026-01-01T00:00:00Z"}]
  mode: {up: Auto, down: DryRun}
  components:
  - name: kube-apiserver
    replicas: 2
    dryRunReason: VerticalPodAutoscaler shop resizes this container
    size: {requests: {cpu: 2, memory: 2Gi}}
    declared: {requests: {cpu: 2, memory: 1Gi}}
    leastRequests: {cpu: 500m, memory: 1Gi}
---
apiVersion: metapilot.io/v1alpha1
kind: ScalingRecord
metadata: {name: shop-1, namespace: kamaji}
spec:
  {scaler: shop, component: kube-apiserver, decision: Up, dryRun: true, source: oom, reason: killed, seenAt: "NOW", decidedAt: "NOW",
   from: {requests: {memory: 2Gi}}, to: {requests: {memory: 3Gi}}}
`

func testOtherOperator(t *testing.T, run runner, c client.Client) {
	create(t, c, otherOperatorsControlPlane)
	for args, wants := range map[string][]string{
		"status -A":              {"eu-1-general/checkout", "kamaji/shop"},
		"status -n kamaji shop":  {"kube-apiserver", "Deployment/shop"},
		"explain -n kamaji shop": {"pod shop-a", "only pods are resized", "VerticalPodAutoscaler shop", "up DryRun"},
		"report -n kamaji":       {"1 emergency scale-up would", "costs 3.0 cores and 2.0 GiB"},
	} {
		stdout, _ := run(t, args)
		for _, want := range wants {
			if !strings.Contains(stdout, want) {
				t.Errorf("metapilot %s does not print %q:\n%s", args, want, stdout)
			}
		}
	}
}
