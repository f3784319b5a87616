package oom

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

// Scenario files have one command. look: YAML of an etcd's current pods, and then the known kills. Those of one
// reconcile are known
// at the next one, as it is from the ClusterScaler's status.
func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata/scenarios", func(t *testing.T, path string) {
		o := &model.Observed{}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var pods []*corev1.Pod
			if err := yaml.UnmarshalStrict([]byte(d.Input), &pods); err != nil || d.Cmd != "look" {
				d.Fatalf(t, "it is no look at pods: %v", err)
			}
			Source{}.Look(source.Component{Container: "etcd", Pods: pods}, o)
			var all strings.Builder
			for _, k := range o.Kills {
				fmt.Fprintf(&all, "%s: %s at %s, with %s\n", k.Pod, k.Container, k.At.UTC().Format(time.TimeOnly), model.FormatAmount(model.Memory, k.Limit))
			}
			return cmp.Or(all.String(), "no kills")
		})
	})
}
