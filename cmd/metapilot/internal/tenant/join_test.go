package tenant

import (
	"os/exec"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func parseTenant(t *testing.T, text string) *v1alpha1.TenantCluster {
	t.Helper()
	tc := &v1alpha1.TenantCluster{}
	if err := yaml.UnmarshalStrict([]byte(text), tc); err != nil {
		t.Fatal(err)
	}
	return tc
}

func TestJoinIsRefused(t *testing.T) {
	for text, want := range map[string]string{
		"spec: {expose: {type: ClusterIP}}": "has expose.type ClusterIP",
		"{spec: {expose: {type: NodePort}, hibernate: true}, status: {hibernation: {phase: Hibernated}}}":                     "is hibernated",
		"{spec: {expose: {type: NodePort}}, status: {hibernation: {phase: Waking}}}":                                          "is waking",
		`{spec: {expose: {type: LoadBalancer}}, status: {conditions: [{type: Ready, status: "False", message: no address}]}}`: "no address",
	} {
		if err := checkJoinable(parseTenant(t, text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestTenantIsJoinableWhileItsHibernationWaits(t *testing.T) {
	tc := parseTenant(t, `{spec: {expose: {type: NodePort}, hibernate: true, controlPlaneEndpoint: {host: demo, port: 6443}},
status: {initialization: {controlPlaneInitialized: true}, conditions: [
  {type: CertificatesAvailable, status: "True"}, {type: Available, status: "True"},
  {type: ControlPlaneComponentsHealthy, status: "True"}, {type: KubeconfigReady, status: "True"}]}}`)
	if err := checkJoinable(tc); err != nil {
		t.Error(err)
	}
}

func TestJoinWarnings(t *testing.T) {
	for text, want := range map[string]string{
		"spec: {}":            "spec.workers is not set",
		"spec: {workers: {}}": "",
		"spec: {workers: {konnectivity: {disabled: true}}}":                                        "konnectivity is disabled",
		"{spec: {workers: {}}, status: {workers: {addons: [{name: endpoint, state: Unmanaged}]}}}": "add-on endpoint is Unmanaged",
	} {
		got := strings.Join(joinWarnings(parseTenant(t, text)), "\n")
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestJoinCommandSurvivesAShell(t *testing.T) {
	args := []string{"[2001:db8::1]:6443", "it's $(echo x); *", "", "sha256:ab"}
	out, err := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\n' `+shellCommand(args)).Output()
	if want := strings.Join(args, "\n") + "\n"; err != nil || string(out) != want {
		t.Errorf("got %q, %v; want %q", out, err, want)
	}
}
