package savings

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestFleetReport(t *testing.T) {
	const (
		young = "name: etcd, replicas: 10, size: {requests: {cpu: 4, memory: 4Gi}}"
		known = young + ", leastRequests: {cpu: 1, memory: 3Gi}"
	)
	for name, c := range map[string]struct{ status, node, want string }{
		"on":                     {"mode: {up: Auto, down: Auto}, components: [{packed: true, " + known + "}]", "", ""},
		"hibernated":             {"components: [{hibernated: true, " + known + "}]", "", ""},
		"not packed":             {"mode: {up: Auto, down: Auto}, components: [{" + known + "}]", "", "costs 30.0 cores and 10.0 GiB"},
		"dry run":                {"components: [{packed: true, " + known + "}]", "", "costs 30.0 cores and 10.0 GiB"},
		"another operator's, on": {"mode: {up: Auto, down: Auto}, components: [{declared: {}, " + known + "}]", "", ""},
		"another operator's, beside a VPA": {
			"mode: {up: Auto, down: Auto}, components: [{declared: {}, dryRunReason: a VPA, " + known + "}]", "",
			"scale-down is off for 1 component, which costs 30.0 cores and 10.0 GiB",
		},
		"no history":      {"components: [{" + young + "}]", "", "not known yet, because none has enough usage history"},
		"partly known":    {"components: [{" + young + "}, {" + known + "}]", "", "10.0 GiB; the cost of 1 of them is not known yet"},
		"CPU binds":       {"components: [{" + known + "}]", "cpu: 4, memory: 64Gi, pods: 110", "about 7 nodes"},
		"memory binds":    {"components: [{" + known + "}]", "cpu: 64, memory: 5Gi, pods: 110", "about 2 nodes"},
		"pod limit binds": {"components: [{" + known + "}]", "cpu: 4, memory: 64Gi, pods: 1", "but no whole node"},
	} {
		t.Run(name, func(t *testing.T) {
			var fleet Fleet
			var cs v1alpha1.ClusterScaler
			if err := yaml.UnmarshalStrict([]byte("{"+c.status+"}"), &cs.Status); err != nil {
				t.Fatal(err)
			}
			if cs.Status.Components[0].Declared != nil {
				cs.Spec.Workloads = []v1alpha1.WorkloadRef{{Name: "etcd"}}
			}
			fleet.AddScaler(&cs)
			if c.node != "" {
				var node corev1.Node
				if err := yaml.Unmarshal([]byte(`{conditions: [{type: Ready, status: "True"}], allocatable: {`+c.node+"}}"), &node.Status); err != nil {
					t.Fatal(err)
				}
				fleet.AddNodes(slices.Repeat([]corev1.Node{node}, 12))
			}
			if got := fleet.Report(); (got == nil) != (c.want == "") || got != nil && !strings.HasSuffix(got.Message, c.want) {
				t.Errorf("got %+v, want %q", got, c.want)
			}
		})
	}
}
