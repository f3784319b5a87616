package profile_test

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/recommender/source"
)

func testTargetExceedance(t *testing.T, w *world) {
	w.deploy("api", true, 1)
	w.meter.uses("api-7f9-00000", 200, 100*mi)
	w.start()
	if p := w.profile("api", ready); p.Status.TargetExceedance != "0.25%" {
		t.Errorf("the default target is %q", p.Status.TargetExceedance)
	}
	setByPolicy := func(target string) error {
		return w.edit(func(p *v1alpha1.WorkloadProfile) { p.Spec.PolicyTargetExceedance = target })
	}
	if err := setByPolicy("6%"); err == nil || !strings.Contains(err.Error(), "from 0.01% to 5%") {
		t.Errorf("a policy's target of 6%%: got %v", err)
	}
	if err := setByPolicy("1%"); err != nil {
		t.Fatal(err)
	}
	w.profile("api", func(p *v1alpha1.WorkloadProfile) bool { return p.Status.TargetExceedance == "1%" })
	set := func(target string) error {
		return w.edit(func(p *v1alpha1.WorkloadProfile) { p.Spec.TargetExceedance = target })
	}
	for _, invalid := range []string{"0.25", "0%", "6%"} {
		if err := set(invalid); err == nil || !strings.Contains(err.Error(), "from 0.01% to 5%") {
			t.Errorf("%s: got %v", invalid, err)
		}
	}
	if err := set("0.01%"); err != nil {
		t.Fatal(err)
	}
	w.profile("api", func(p *v1alpha1.WorkloadProfile) bool { return p.Status.TargetExceedance == "0.01%" })

	// Two minutes above the recommendation are two weeks' budget at this target, and half a day's by default.
	w.meter.uses("api-7f9-00000", 2000, 100*mi)
	p := w.profile("api", func(p *v1alpha1.WorkloadProfile) bool {
		return p.Status.Containers[0].CPU.Target.MilliValue() >= 2000
	})
	if margin := p.Status.Containers[0].CPU.MarginPercent; margin == nil || *margin < 25 {
		t.Errorf("the margin did not follow the target: %+v", p.Status.Containers[0].CPU)
	}
}

func testRenamedContainer(t *testing.T, w *world) {
	d := w.deploy("api", true, 1)
	w.meter.uses("api-7f9-00000", 200, 100*mi)
	w.start()
	w.profile("api", ready)

	renamed := &corev1.Pod{
		Name: "renamed", Namespace: w.namespace, Labels: d.Spec.Selector.MatchLabels,
		Spec: podSpec(),
	}
	renamed.Spec.Containers[0].Name = "server"
	w.create(renamed)
	if err := w.Delete(t.Context(), &corev1.Pod{Name: "api-7f9-00000", Namespace: w.namespace}); err != nil {
		t.Fatal(err)
	}
	w.meter.change(func() {
		w.meter.late = []source.Reading{{
			Namespace: w.namespace, Pod: "renamed", Container: "server", Resource: model.CPU, At: w.clock.Now().Add(-time.Second), Amount: 100,
		}}
	})
	w.profile("api", func(p *v1alpha1.WorkloadProfile) bool {
		return len(p.Status.Containers) == 1 && p.Status.Containers[0].Name == "server"
	})
}
