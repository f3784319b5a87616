package estimator_test

import (
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/estimator"
	"github.com/metapilot/metapilot/recommender/model"
)

func TestAdviseAppliesBoundsAndMemoryPerCore(t *testing.T) {
	var spec v1alpha1.WorkloadProfileSpec
	err := yaml.UnmarshalStrict([]byte(`containers:
- {name: capped, min: {cpu: 2}, max: {memory: 3Gi}, memoryPerCore: {min: 2Gi}}
- {name: "*", min: {cpu: 1}, memoryPerCore: {min: 2Gi}}`), &spec)
	if err != nil {
		t.Fatal(err)
	}
	now, c := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), model.NewContainer()
	c.Add(now, model.CPU, model.Sample{Replica: "a", At: now, Amount: 100})
	c.Add(now, model.Memory, model.Sample{Replica: "a", At: now, Amount: 100 << 20})
	algorithm, _ := estimator.Named("auto")
	for name, want := range map[string][2]float64{"capped": {2000, 3 << 30}, "other": {1000, 2 << 30}} {
		advice := estimator.Advise(c, algorithm, &spec, name, now, [model.Resources]estimator.Published{})
		if got := [2]float64{advice[model.CPU].Target, advice[model.Memory].Target}; got != want {
			t.Errorf("%s: got CPU and memory %v, want %v", name, got, want)
		}
	}
}
