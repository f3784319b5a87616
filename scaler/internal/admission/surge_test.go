package admission

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/yaml"
)

func TestNeedsSurge(t *testing.T) {
	for _, c := range []struct {
		strategy string
		replicas int
		want     bool
	}{
		{"rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}", 3, true},
		{"rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}", 4, false},
		{"rollingUpdate: {maxSurge: 0, maxUnavailable: 25%}", 1, false}, // the controller then takes one pod away
		{"rollingUpdate: {maxSurge: 3, maxUnavailable: 0}", 10, true},
		{"type: Recreate", 1, false},
	} {
		var d appsv1.Deployment
		if err := yaml.UnmarshalStrict([]byte(c.strategy), &d.Spec.Strategy); err != nil {
			t.Fatal(err)
		}
		if got := NeedsSurge(&d, c.replicas); got != c.want {
			t.Errorf("%s with %d replicas: %t", c.strategy, c.replicas, got)
		}
	}
}
