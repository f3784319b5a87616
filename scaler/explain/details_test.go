package explain

import (
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestComponentShowsItsBoostAndAnOversizedMemoryRequest(t *testing.T) {
	const status = `
size: {requests: {cpu: 800m, memory: 1Gi}, limits: {memory: 2Gi}}
boostedFrom: 100m
idle: {memoryRequest: {since: "2026-01-04T21:00:00Z", highest: 315Mi}}`
	var c v1alpha1.ScaledComponent
	if err := yaml.UnmarshalStrict([]byte(status), &c); err != nil {
		t.Fatal(err)
	}
	e := &Explanation{Scaler: &v1alpha1.ClusterScaler{}, Now: monday}
	value := func(name string) string {
		for _, f := range e.ComponentFields(&c) {
			if f.Name == name {
				return f.Value
			}
		}
		return ""
	}
	for name, want := range map[string]string{
		"Boost":     "the CPU request is boosted from 100m, and returns to that in steps when the need is over",
		"Oversized": "memory-request for 3h, at most 315Mi needed",
	} {
		if got := value(name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
	if c.BoostedFrom = nil; value("Boost") != "" {
		t.Errorf("without a boost: %q", value("Boost"))
	}
}
