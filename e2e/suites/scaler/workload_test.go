package scaler

import (
	"context"
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// mayScale gives the right that docs/getting-started/install.md says how to give in one namespace.
const mayScale = `
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: cluster-scaler}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metapilot:cluster-scaler-workloads"}
subjects: [{kind: ServiceAccount, name: cluster-scaler, namespace: metapilot-system}]
---`

// hungry fills 150 MiB, with a limit of 64, and is looked after as a control plane that Metapilot does not run.
const hungry = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: hungry}
spec:
  selector: {matchLabels: {app: hungry}}
  template:
    metadata: {labels: {app: hungry}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: hog
        image: {{image "workload"}}
        imagePullPolicy: Never
        args: [hog, "150"]
        resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 64Mi}}
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: plain}
spec: {workloads: [{kind: Deployment, name: hungry}]}
`

// A plain Deployment is grown until it lives: its template, and by it the pods to come.
func TestPlainDeploymentIsSaved(t *testing.T) {
	t.Parallel() // with those that stop no program
	s := scenario.New(t)
	s.Apply(mayScale + hungry)
	s.Eventually("a pod lives", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		pods, err := s.Client.CoreV1().Pods(s.Namespace).List(ctx, metav1.ListOptions{LabelSelector: "app=hungry", Limit: 10})
		if err != nil {
			return false, err.Error()
		}
		for i := range pods.Items {
			if p := &pods.Items[i]; scenario.Ready(p) && p.Spec.Containers[0].Resources.Limits.Memory().Value() > 150<<20 {
				return len(pods.Items) == 1, "others are left"
			}
		}
		return false, podWords(pods.Items)
	})
	out, err := hosted.Metapilot(t.Context(), s, "records")
	if err != nil {
		t.Fatal(out, err)
	}
	t.Log(fmt.Sprint("\n", out))
}

// heldBack wants a whole CPU, and may have a twentieth.
const heldBack = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: spinning}
spec:
  selector: {matchLabels: {app: spinning}}
  template:
    metadata: {labels: {app: spinning}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: spinner
        image: {{image "workload"}}
        imagePullPolicy: Never
        args: [spin]
        resources: {requests: {cpu: 25m, memory: 16Mi}, limits: {cpu: 50m, memory: 32Mi}}
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: plain}
spec:
  workloads: [{kind: Deployment, name: spinning}]
  defaults:
    sources: {cpu: {enabled: false}} # which would see it, too
    bounds: {max: {cpu: 50m}}
`

// What a CPU limit keeps from running is seen at the kubelet, and gets a larger limit.
func TestThrottledDeploymentGetsALargerLimit(t *testing.T) {
	t.Parallel() // with those that stop no program
	tc := scaled{&hosted.Tenant{Scenario: scenario.New(t), Name: "plain"}}
	t.Cleanup(tc.tellOfFailure)
	tc.Apply(mayScale + heldBack)
	tc.Eventually("it has been given a larger CPU limit", 2*hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		all := tc.carriedOut(ctx, "spinning")
		return len(all) > 0 && all[0].Status.EffectiveAt != nil, words(all) + tc.causes(ctx, "spinning")
	})
	first := tc.carriedOut(t.Context(), "spinning")[0]
	if first.Spec.Source != "throttling" || first.Spec.To.Limits.CPU.Cmp(*first.Spec.From.Limits.CPU) <= 0 {
		t.Errorf("%s called for it, and the limit went from %s to %s", first.Spec.Source, first.Spec.From.Limits.CPU, first.Spec.To.Limits.CPU)
	}
}
