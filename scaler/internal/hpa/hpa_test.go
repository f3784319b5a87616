package hpa

import (
	"testing"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/scaler/model"
)

func TestFind(t *testing.T) {
	const web, percent = "scaleTargetRef: {kind: Deployment, name: web}\n", "target: {averageUtilization: 70}"
	for spec, want := range map[string]model.Autoscalers{
		web + "metrics: [{resource: {name: cpu, " + percent + "}}, {resource: {name: memory, " + percent + "}}]": {CPU: "h", Memory: "h"},
		web + "metrics: [{containerResource: {name: memory, container: main, " + percent + "}}]":                 {Memory: "h"},
		web + "metrics: [{containerResource: {name: cpu, container: other, " + percent + "}}]":                   {},
		web + "metrics: [{resource: {name: cpu, target: {averageValue: 1}}}]":                                    {},
		"scaleTargetRef: {kind: StatefulSet, name: web}\nmetrics: [{resource: {name: cpu, " + percent + "}}]":    {},
	} {
		all := make([]autoscalingv2.HorizontalPodAutoscaler, 1)
		all[0].Name = "h"
		if err := yaml.UnmarshalStrict([]byte(spec), &all[0].Spec); err != nil {
			t.Fatal(err)
		}
		if got := Find(all, "Deployment", "web", "main"); got != want {
			t.Errorf("%s: got %+v, want %+v", spec, got, want)
		}
	}
}
