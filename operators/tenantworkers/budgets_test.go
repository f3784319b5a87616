package tenantworkers

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func testBudgets(t *testing.T, f *fixture) {
	await := func(dns, agents bool) {
		t.Helper()
		eventually(t, func() error {
			f.reconcile(t, time.Minute)
			for name, want := range map[string]bool{"metapilot-kube-dns": dns, "metapilot-konnectivity-agent": agents} {
				err := f.Get(t.Context(), client.ObjectKey{Namespace: "kube-system", Name: name}, &policyv1.PodDisruptionBudget{})
				if (err == nil) != want {
					return fmt.Errorf("PodDisruptionBudget %s: %w, want it to exist: %t", name, err, want)
				}
			}
			return nil
		})
	}
	f.create(t, `{apiVersion: v1, kind: Node, metadata: {name: first}}`)
	await(false, false)
	f.create(t, `{apiVersion: v1, kind: Node, metadata: {name: second}}`)
	await(true, true)
	f.create(t, `{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: mine, namespace: kube-system},
  spec: {minAvailable: 1, selector: {matchExpressions: [{key: k8s-app, operator: In, values: [kube-dns]}]}}}`)
	await(false, true)
	must(t, f.DeleteAllOf(t.Context(), &corev1.Node{}))
	await(false, false)
	get(t, f, "kube-system", "mine", &policyv1.PodDisruptionBudget{})
}
