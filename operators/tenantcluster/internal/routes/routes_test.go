package routes

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// tlsRouteCRD has no schema, and only the oldest version that Metapilot supports.
const tlsRouteCRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: tlsroutes.gateway.networking.k8s.io
  annotations: {api-approved.kubernetes.io: "unapproved, for a test"}
spec:
  group: gateway.networking.k8s.io
  names: {kind: TLSRoute, plural: tlsroutes}
  scope: Namespaced
  versions:
  - {name: v1alpha2, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
`

func TestRoutesAreAppliedOnceTheirCRDExists(t *testing.T) {
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c, err := client.New(testenv.Start(t, testenv.Options{}).Config, client.Options{})
	check(err)
	meta, tc := metacluster.Client{Client: c, Direct: c}, &v1alpha1.TenantCluster{}
	tc.Spec.Expose.Type, tc.Status.Namespace = v1alpha1.ExposeTLSRoute, "default"
	observe := func() plan.WorkersState {
		var state plan.WorkersState
		check((&Watches{}).Observe(t.Context(), meta, tc, &state))
		return state
	}
	if why := observe().RoutesUnavailable; !strings.Contains(why, "install the Gateway API CRDs") {
		t.Fatalf("without the CRD: %q", why)
	}
	crd, err := manifest.Decode("crd", []byte(tlsRouteCRD))
	check(err)
	check(c.Create(t.Context(), crd[0].Unstructured))
	for deadline := time.Now().Add(2 * time.Minute); observe().RoutesUnavailable != "" && time.Now().Before(deadline); {
		time.Sleep(100 * time.Millisecond)
	}

	route := plan.Route{Spec: map[string]any{"hostnames": []any{"demo.example"}}}
	route.Meta.Namespace, route.Meta.Name = "default", plan.APIServer
	for _, want := range []bool{true, false} {
		changed, err := Apply(t.Context(), meta, tc.Spec.Expose.Type, plan.WorkersSteps{Routes: []plan.Route{route}})
		if check(err); changed != want {
			t.Errorf("changed: %t, want %t", changed, want)
		}
	}
	kind, err := routeKind(c.RESTMapper(), tc.Spec.Expose.Type)
	check(err)
	stored, _ := routeObjects(kind, []plan.Route{route})[0].(*unstructured.Unstructured)
	const status = `{"status": {"parents": [{"conditions": [{"type": "Accepted", "status": %q, "reason": "R", "message": "m"}]}]}}`
	for value, want := range map[string]plan.RouteState{"True": {Accepted: true}, "False": {Rejected: "R: m"}} {
		check(c.Patch(t.Context(), stored, client.RawPatch("application/merge-patch+json", fmt.Appendf(nil, status, value))))
		if got := observe().Routes[plan.APIServer]; got != want {
			t.Errorf("Accepted=%s: got %+v, want %+v", value, got, want)
		}
	}
}
