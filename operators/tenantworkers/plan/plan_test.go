package plan

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const baseline = `
CABundle: bundle
Images: {Repository: registry.k8s.io}
APIServers: {Total: 1}
Tunnel: {NodePort: 30132}
Addresses: [192.0.2.10]
Tenant:
  metadata: {name: demo}
  spec:
    version: v1.35.4
    expose: {type: NodePort, hostname: nodes.example}
    controlPlaneEndpoint: {host: nodes.example, port: 30443}
    network: {serviceCIDRs: [10.96.0.0/16], podCIDRs: [10.244.0.0/16], clusterDomain: cluster.local}
  status: {version: v1.35.4, namespace: tc-demo}
`

// TestScenarios merges the input of each command into what is observed. "status" applies all add-ons without an error
// and prints the status, or that of the named add-ons; "show KIND NAME FIELD..." prints a field of an object.
func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var o Observed
		if err := yaml.UnmarshalStrict([]byte(baseline), &o); err != nil {
			t.Fatal(err)
		}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if err := yaml.UnmarshalStrict([]byte(d.Input), &o); err != nil {
				d.Fatalf(t, "%v", err)
			}
			if d.Cmd == "show" {
				return show(t, o, d.CmdArgs)
			}
			return applyAll(o, d)
		})
	})
}

func applyAll(o Observed, d *datadriven.TestData) string {
	addons, results := Decide(o), map[string]Result{}
	for _, addon := range addons {
		results[addon.Name] = Result{Objects: addon.Objects}
	}
	s := Status(o, addons, results)
	o.Tenant.Status.Workers = s
	out := fmt.Sprintf("version %s, %s\n", s.Version, Condition(s).Reason)
	for _, a := range s.Addons {
		if len(d.CmdArgs) == 0 || d.HasArg(a.Name) {
			out += strings.Join(strings.Fields(fmt.Sprintf("%s %s %s %s", a.Name, a.State, a.Image, a.Message)), " ") + "\n"
		}
	}
	return out
}

func show(t *testing.T, o Observed, args []datadriven.CmdArg) string {
	var words []string
	for _, arg := range args {
		words = append(words, arg.Key)
	}
	for _, addon := range Decide(o) {
		for _, object := range addon.Objects {
			if object.Kind() == words[0] && object.text("metadata", "name") == words[1] {
				raw, err := yaml.Marshal(object.field(words[2:]...))
				if err != nil {
					t.Fatal(err)
				}
				return string(raw)
			}
		}
	}
	return "absent"
}

func TestHealth(t *testing.T) {
	const deployment = "{apiVersion: apps/v1, kind: Deployment, metadata: {generation: 2}, spec: {replicas: 2}, status: {%s}}"
	const daemonSet = "{apiVersion: apps/v1, kind: DaemonSet, status: {desiredNumberScheduled: 3, currentNumberScheduled: 3, %s}}"
	const job = "{kind: Job, status: {conditions: [%s]}}"
	for _, c := range []struct {
		object, status string
		state          v1alpha1.AddonState
		restarted      bool
	}{
		{deployment, "observedGeneration: 2, replicas: 2, updatedReplicas: 2, availableReplicas: 2", v1alpha1.AddonReady, true},
		{deployment, "observedGeneration: 1, replicas: 2, updatedReplicas: 2, availableReplicas: 2", v1alpha1.AddonProgressing, false},
		{deployment, "observedGeneration: 2, replicas: 3, updatedReplicas: 2, availableReplicas: 3", v1alpha1.AddonProgressing, false},
		{deployment, "conditions: [{type: Progressing, reason: ProgressDeadlineExceeded}]", v1alpha1.AddonFailed, false},
		{deployment, `conditions: [{type: ReplicaFailure, status: "True"}]`, v1alpha1.AddonFailed, false},
		{daemonSet, "updatedNumberScheduled: 2, numberAvailable: 2", v1alpha1.AddonProgressing, true},
		{daemonSet, "updatedNumberScheduled: 1, numberAvailable: 2", v1alpha1.AddonProgressing, false},
		{job, `{type: Complete, status: "True"}`, v1alpha1.AddonReady, true},
		{job, `{type: Failed, status: "True"}`, v1alpha1.AddonFailed, true},
	} {
		var object Object
		if err := yaml.Unmarshal(fmt.Appendf(nil, c.object, c.status), &object); err != nil {
			t.Fatal(err)
		}
		nodes := Nodes{Total: 3, Ready: 2}
		if state, message := health(object, nodes); state != c.state || restarted(object, nodes) != c.restarted {
			t.Errorf("%s: %s (%s), restarted %t; want %s, %t", c.status, state, message, restarted(object, nodes), c.state, c.restarted)
		}
	}
}

func TestMinor(t *testing.T) {
	for version, want := range map[string]int{
		"v1.36.3": 36, "v1.36.3-eks": 36, "v1.36": 36,
		"1.36.3": 0, "v2.5.0": 0, "v0.36.5": 0, " v1.36.3": 0, "v1.36-eks": 0, "v1.": 0, "36": 0, "": 0,
	} {
		if got := Minor(version); got != want {
			t.Errorf("Minor(%q) = %d, want %d", version, got, want)
		}
	}
}
