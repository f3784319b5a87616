package pressure

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/oom"
)

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

// Commands: pod, node and event deliver the object in YAML as an informer does; prune lets an hour pass; and
// look [used=500Mi ago=10s] [disabled] prints the kills of an etcd, whose pod was last sampled so long before noon.
func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata/scenarios", func(t *testing.T, path string) {
		s := New(nil, nil, nil)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "prune" {
				s.prune(noon.Add(time.Hour))
				return fmt.Sprintf("%d nodes, %d namespaces with evictions", len(s.nodes), len(s.evictions))
			}
			object := map[string]any{"pod": &corev1.Pod{}, "look": &corev1.Pod{}, "node": &corev1.Node{}, "event": &corev1.Event{}}[d.Cmd]
			if err := yaml.UnmarshalStrict([]byte(d.Input), object); err != nil || object == nil {
				d.Fatalf(t, "unknown command or bad input: %v", err)
			}
			if s.observe(object); d.Cmd != "look" {
				return ""
			}
			return look(t, s, object.(*corev1.Pod), d)
		})
	})
}

func look(t *testing.T, s *Source, pod *corev1.Pod, d *datadriven.TestData) string {
	c := source.Component{Home: "tc", Container: "etcd", Pods: []*corev1.Pod{pod}, Selector: labels.SelectorFromSet(labels.Set{"app": "etcd"})}
	if !d.HasArg("disabled") {
		c.NearLimitPercent = 90
	}
	o := &model.Observed{Now: noon, Pods: make([]model.Pod, 1)}
	if d.HasArg("used") {
		var used string
		var ago time.Duration
		d.ScanArgs(t, "used", &used)
		d.ScanArgs(t, "ago", &ago)
		bytes := resource.MustParse(used)
		o.Pods[0].EarlierUsage = []model.Sample{{At: noon.Add(-ago), Memory: bytes.Value()}}
	}
	for range 2 { // the second reconcile must add nothing
		oom.Source{}.Look(c, o)
		s.Look(c, o)
	}
	var out strings.Builder
	for _, k := range o.Kills {
		fmt.Fprintln(&out, k.Pod, k.Describe())
	}
	return cmp.Or(out.String(), "no kills")
}
