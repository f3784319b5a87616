package main

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func testRotate(t *testing.T, c client.Client, kubeconfig string) {
	create(t, c, "{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: demo, namespace: default}, spec: {version: v1.36.3}}")
	tc := &v1alpha1.TenantCluster{Namespace: "default", Name: "demo"}
	for _, step := range []struct{ phase, args, want string }{
		{"", "status demo", "has had no rotation"},
		{"", "start demo", "expected TENANT and one or more of ca,"},
		{"", "start nobody ca", "tenant nobody not found"},
		{"", "start demo ca tls", `unknown CA or key "tls"`},
		{"", "start demo encryption-key", "set spec.encryption"},
		{"", "start demo ca ca", "Requested the rotation"},
		{"", "start demo ca", "still in the phase Pending"},
		{"Switching", "node-script demo", "could get a certificate from the old CA"},
		{"", "confirm demo ca", "no rotation of ca is in the phase WaitingForClients"},
		{"", "status demo --wait --timeout 1s", "stopped waiting"},
		{"WaitingForClients", "status demo --wait", "WaitingForClients"},
		{"", "confirm demo etcd-peer-ca", "only ca and service-account"},
		{"", "confirm demo ca -o yaml", "confirm: "},
		{"", "status demo --wait --timeout 1s", "stopped waiting"},
		{"", "confirm demo ca --force -o yaml", "force: "},
		{"Completed", "status demo --wait -o json", `"phase": "Completed"`},
	} {
		if step.phase != "" {
			must(t, c.Get(t.Context(), client.ObjectKeyFromObject(tc), tc))
			patch := fmt.Appendf(nil, `{"status": {"rotations": [{"name": "ca", "id": %q, "phase": %q}]}}`,
				tc.Spec.Rotation.Requests[0].ID, step.phase)
			must(t, c.Status().Patch(t.Context(), tc, client.RawPatch(types.MergePatchType, patch)))
		}
		out, _, err := metapilot(t, append(strings.Fields("rotate "+step.args), "--kubeconfig", kubeconfig)...)
		if err != nil {
			out = err.Error()
		}
		if !strings.Contains(out, step.want) {
			t.Errorf("metapilot rotate %s prints\n%s\nwant %q", step.args, out, step.want)
		}
	}
}
