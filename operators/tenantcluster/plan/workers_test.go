package plan

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// TestWorkersScenarios adds commands that print only what concerns workers and exposure.
func TestWorkersScenarios(t *testing.T) {
	own := map[string]func(*testing.T, *world) string{"exposure": describeExposure, "api-server": describeAPIServer}
	datadriven.Walk(t, "testdata/workers", func(t *testing.T, path string) {
		w := newWorld()
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if command, found := own[d.Cmd]; found {
				return command(t, w)
			}
			return commands[d.Cmd](t, w, d)
		})
	})
}

func describeExposure(t *testing.T, w *world) (out string) {
	p := Decide(w.o, w.c)
	for _, object := range p.Objects {
		if s, is := object.(*corev1.Service); is && s.Name != Etcd {
			own := slices.DeleteFunc(tenant.SortedKeys(s.Annotations), func(key string) bool { return KeepAnnotations()[key] != "" })
			out += fmt.Sprintf("Service %s %s annotations=%v sourceRanges=%v class=%t\n",
				s.Name, s.Spec.Type, own, s.Spec.LoadBalancerSourceRanges, s.Spec.LoadBalancerClass != nil)
		}
	}
	for _, r := range p.Workers.Routes {
		raw, err := yaml.Marshal(map[string]any{"route " + r.Meta.Name: r.Spec})
		if err != nil {
			t.Fatal(err)
		}
		out += string(raw)
	}
	for _, r := range p.Issue {
		if r.Name == credential.APIServerServing || r.Name == TunnelServer {
			out += fmt.Sprintln("issue", r.Name, slices.DeleteFunc(r.Hosts, func(h string) bool { return strings.HasPrefix(h, "kube") }))
		}
	}
	return out + fmt.Sprintln("endpoint", p.Endpoint)
}

func describeAPIServer(_ *testing.T, w *world) string {
	pods, rendered := templatesOf(Decide(w.o, w.c))[APIServer]
	if !rendered {
		return "held"
	}
	args := slices.DeleteFunc(pods.Spec.Containers[0].Args, func(arg string) bool {
		return !strings.Contains(arg, "privileged") && !strings.Contains(arg, "reconciler") && !strings.Contains(arg, "egress")
	})
	return fmt.Sprintf("%s\nmanagedEndpoint=%q sidecar=%t certificate=%q", strings.Join(args, "\n"),
		pods.Annotations[ManagedEndpointAnnotation], HasTunnelSidecar(&pods.Spec), pods.Annotations[expose.TunnelCertificateAnnotation])
}

func TestOnlyTheTunnelRestartsAPIServers(t *testing.T) {
	w := newWorld()
	change := func(spec string) string {
		if err := yaml.UnmarshalStrict([]byte(spec), &w.o.Tenant.Spec); err != nil {
			t.Fatal(err)
		}
		w.run()
		return templatesOf(Decide(w.o, w.c))[APIServer].Annotations[HashAnnotation]
	}
	plain := change("expose: {type: NodePort, hostname: nodes.example}")
	if change("workers: {konnectivity: {disabled: true}}") != plain {
		t.Error("add-ons without the tunnel restart the API servers")
	}
	tunneled := change("workers: {konnectivity: {disabled: false}}")
	if tunneled == plain || change("{replicas: 3, expose: {extraSANs: [api.example]}}") != tunneled {
		t.Error("the tunnel must restart the API servers, and neither replicas nor extraSANs may")
	}
}

func TestURLWebhooksOfAnIsolatedTenantUseTheTunnel(t *testing.T) {
	const audit = "audit: {policy: {configMap: {name: c, key: k}}, webhook: {secret: {name: s, key: k}}}"
	for spec, want := range map[string]string{
		"":                            "cluster",
		"networkPolicy: {}":           "cluster controlplane",
		"networkPolicy: {}\n" + audit: "cluster",
		"networkPolicy: {egress: [{to: {cidr: 192.0.2.0/24}}]}": "cluster",
	} {
		w := newWorld()
		w.configure(t, "workers: {}\n"+spec)
		file := path.Base(apiServerFlags(w.o)["egress-selector-config-file"])
		objects, _ := renderOf(w.o, w.c).TunnelObjects()
		var config struct{ EgressSelections []struct{ Name string } }
		if err := yaml.Unmarshal([]byte(objects[1].(*corev1.ConfigMap).Data[file]), &config); err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, selection := range config.EgressSelections {
			names = append(names, selection.Name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("with %q the tunnel carries %q, want %q", spec, got, want)
		}
	}
}
