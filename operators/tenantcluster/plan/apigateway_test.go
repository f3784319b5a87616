package plan

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

func worldWithAPIGateway() *world {
	w := newWorld()
	w.c.APIGatewayImage, w.o.Tenant.Spec.APIGateway = "example.org/api-gateway:1", &v1alpha1.APIGateway{}
	w.run()
	return w
}

func TestAPIGatewayTakesOverTheAPIPort(t *testing.T) {
	w := worldWithAPIGateway()
	w.o.Tenant.Spec.APIServer.ExtraArgs = []v1alpha1.Arg{
		{Name: "goaway-chance", Value: "0.001"}, {Name: "watch-cache-sizes", Value: "pods#10,jobs.batch#0"},
	}
	pods, err := template(w.o, w.c, APIServer)
	if err != nil {
		t.Fatal(err)
	}
	server, gateway := pods.Spec.Containers[0], pods.Spec.Containers[1]
	if server.Ports[0].Name != "direct" || gateway.Ports[0].Name != "api" || gateway.Ports[0].ContainerPort != gatewayapi.Port ||
		gateway.ReadinessProbe.HTTPGet.Path != gatewayapi.HealthPath {
		t.Errorf("ports are %v and %v", server.Ports, gateway.Ports)
	}
	for _, want := range []string{"--goaway-chance=0.001", "--uncached-resources=jobs"} {
		if !slices.Contains(gateway.Args, want) {
			t.Errorf("%q lacks %s", gateway.Args, want)
		}
	}
	w.c.APIGatewayImage = ""
	if _, err := template(w.o, w.c, APIServer); err == nil {
		t.Error("a gateway without an image was accepted")
	}
}

func TestAPIGatewayRefusesSNICertificates(t *testing.T) {
	w := worldWithAPIGateway()
	w.o.Tenant.Spec.APIServer.ExtraArgs = []v1alpha1.Arg{{Name: "tls-sni-cert-key", Value: "a.crt,a.key"}}
	if _, err := template(w.o, w.c, APIServer); err == nil || !strings.Contains(err.Error(), "--tls-sni-cert-key") {
		t.Errorf("got %v", err)
	}
}

func TestAPIGatewayRulesRestartNoPod(t *testing.T) {
	w := worldWithAPIGateway()
	before := hashes(t, w)
	w.o.Tenant.Spec.APIGateway.Rules = []v1alpha1.APIGatewayRule{{Name: "a", Action: v1alpha1.ActionReadCache, Resource: "*"}}
	const rules = `{"rules":[{"name":"a","action":"ReadCache","resource":"*"}]}`
	w.o.APIGateway.Pods = []APIGatewayPod{
		{Name: "new"}, {Name: "old", Rules: "{}", Running: true, Errors: []string{"broken"}},
		{Name: "current", Rules: rules, Running: true, Updated: true, Errors: []string{"broken"}},
	}
	p := Decide(w.o, w.c)
	if !maps.Equal(before, hashes(t, w)) || !reflect.DeepEqual(p.APIGateway, APIGatewaySteps{Rules: rules, Annotate: []string{"new", "old"}}) {
		t.Errorf("got %+v, or a template changed", p.APIGateway)
	}
	want := &v1alpha1.APIGatewayStatus{Gateways: 2, UpdatedGateways: 1, Errors: []string{"broken"}}
	if !reflect.DeepEqual(p.Status.APIGateway, want) {
		t.Errorf("the status is %+v", p.Status.APIGateway)
	}
	w.o.Tenant.Spec.APIGateway.Rules[0].Users = []string{strings.Repeat("x", maxAPIGatewayRules)}
	p = Decide(w.o, w.c)
	if c := tenant.FindCondition(p.Status.Conditions, v1alpha1.StalledCondition); c == nil || len(p.APIGateway.Annotate) > 0 {
		t.Errorf("oversized rules: %v, %+v", c, p.APIGateway.Annotate)
	}
}

func TestNewGatewayImageWaitsForTheNextRollout(t *testing.T) {
	w := worldWithAPIGateway()
	deployed := w.o.Deployments[APIServer]
	deployed.Hash, deployed.GatewayImage = hashes(t, w)[APIServer], w.c.APIGatewayImage
	w.o.Deployments[APIServer] = deployed
	w.c.APIGatewayImage = "example.org/api-gateway:2"
	if pods, err := template(w.o, w.c, APIServer); err != nil || pods.Annotations[HashAnnotation] != deployed.Hash {
		t.Errorf("a new release restarts the API servers: %v", err)
	}
	w.o.Tenant.Spec.APIServer.ExtraArgs = []v1alpha1.Arg{{Name: "event-ttl", Value: "2h"}}
	if pods, err := template(w.o, w.c, APIServer); err != nil || GatewayImage(pods.Spec) != w.c.APIGatewayImage {
		t.Errorf("a rollout keeps the image %s: %v", GatewayImage(pods.Spec), err)
	}
}

func TestAPIGatewayGetsAllValuesOfRepeatedFlags(t *testing.T) {
	w := worldWithAPIGateway()
	w.o.Tenant.Spec.APIServer.ExtraArgs = []v1alpha1.Arg{
		{Name: "watch-cache-sizes", Value: "pods#0"}, {Name: "watch-cache-sizes", Value: "jobs.batch#0"},
		{Name: "tls-cipher-suites", Value: "A"}, {Name: "tls-cipher-suites", Value: "B"},
	}
	for revision, flags := range map[render.Revision][]string{
		render.RevisionEviction: {"--uncached-resources=jobs", "--tls-cipher-suites=B"}, // as released
		render.LatestRevision:   {"--uncached-resources=pods,jobs", "--tls-cipher-suites=A,B"},
	} {
		pods, err := renderOf(w.o, w.c).TemplateAt(APIServer, revision)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range flags {
			if args := pods.Spec.Containers[1].Args; !slices.Contains(args, want) {
				t.Errorf("revision %d: %q lacks %s", revision, args, want)
			}
		}
	}
}
