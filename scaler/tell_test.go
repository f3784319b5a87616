package scaler

import (
	"testing"

	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// A start keeps turns and words of the status that was, and hides neither a size nor a tenant that fails.
func TestStartRemembersWhatItDoesNotKnowYet(t *testing.T) {
	answers, fails := &v1alpha1.ProbeStatus{State: v1alpha1.ProbeAnswers}, &v1alpha1.ProbeStatus{State: v1alpha1.ProbeFailing}
	for name, one := range map[string]struct {
		probe    model.Probe
		fleet    model.Fleet
		was, now *v1alpha1.ProbeStatus
		want     bool
	}{
		"not asked yet":                 {model.Probe{New: true}, model.Fleet{}, fails, answers, true},
		"asked before most of the rest": {model.Probe{}, model.Fleet{New: true}, answers, answers, true},
		"has begun to fail":             {model.Probe{Failing: true}, model.Fleet{New: true}, answers, fails, false},
		"answers again":                 {model.Probe{}, model.Fleet{New: true}, fails, answers, false},
		"all are known":                 {model.Probe{}, model.Fleet{}, answers, answers, false},
	} {
		views := []view{{observed: model.Observed{Probe: one.probe, Fleet: one.fleet}}}
		if got := begins(views, one.was, one.now); got != one.want {
			t.Errorf("%s: it is at its beginning: %t, want %t", name, got, one.want)
		}
	}

	was := v1alpha1.ClusterScalerStatus{Components: []v1alpha1.ScaledComponent{{Name: "etcd", Replicas: 3, Says: "it waits", Turn: &v1alpha1.Turn{Risk: 5}}}}
	now := v1alpha1.ClusterScalerStatus{Components: []v1alpha1.ScaledComponent{{Name: "etcd", Replicas: 3, Says: "it was not asked yet", Idle: &v1alpha1.Idle{}}}}
	if c := remembered(&was, &now).Components[0]; c.Turn == nil || c.Says != "it waits" || c.Idle == nil {
		t.Errorf("the turn, the words or what is noted of its idleness was lost: %+v", c)
	}
	now.Components[0].Replicas = 5
	if c := remembered(&was, &now).Components[0]; c.Replicas != 5 || c.Says != "it was not asked yet" {
		t.Errorf("a change is hidden: %+v", c)
	}
}

// Only words may be late: whatever has happened is written, however many others are.
func TestOnlyWordsAreLate(t *testing.T) {
	was := v1alpha1.ClusterScalerStatus{Components: []v1alpha1.ScaledComponent{{Name: "etcd", Replicas: 3, Says: "it waits"}}}
	held := func(limit string) *v1alpha1.HeldChange {
		return &v1alpha1.HeldChange{Guard: "freeze", Reason: "a freeze", Wants: v1alpha1.Size{Limits: quantitiesOf(limit)}}
	}
	was.Components[0].Size.Limits = quantitiesOf("1Gi")
	was.Conditions = []metav1.Condition{{Type: v1alpha1.NodesFitCondition, Status: metav1.ConditionFalse, Message: "900m are wanted"}}
	for name, one := range map[string]struct {
		change func(*v1alpha1.ClusterScalerStatus)
		words  bool
	}{
		"it says something else":       {func(s *v1alpha1.ClusterScalerStatus) { s.Components[0].Says = "it waits longer" }, true},
		"less is held":                 {func(s *v1alpha1.ClusterScalerStatus) { s.Components[0].Held = held("512Mi") }, true},
		"usage is not known":           {func(s *v1alpha1.ClusterScalerStatus) { s.Components[0].UsageUnknown = "no answer" }, true},
		"other CPU finds no node":      {func(s *v1alpha1.ClusterScalerStatus) { s.Conditions[0].Message = "950m are wanted" }, true},
		"a node has room":              {func(s *v1alpha1.ClusterScalerStatus) { s.Conditions[0].Status = metav1.ConditionTrue }, false},
		"more is held":                 {func(s *v1alpha1.ClusterScalerStatus) { s.Components[0].Held = held("2Gi") }, false},
		"it was killed":                {func(s *v1alpha1.ClusterScalerStatus) { s.Components[0].Kills = []v1alpha1.OOMKill{{Pod: "etcd-0"}} }, false},
		"its tenant does not answer":   {func(s *v1alpha1.ClusterScalerStatus) { s.Probe = &v1alpha1.ProbeStatus{State: v1alpha1.ProbeFailing} }, false},
		"it goes on to need only this": {func(s *v1alpha1.ClusterScalerStatus) { s.Components[0].Idle = &v1alpha1.Idle{} }, false},
	} {
		now := was.DeepCopy()
		one.change(now)
		r := &Reconciler{Clock: clock.RealClock{}, words: rate.NewLimiter(0, 0)}
		if written := r.news(&was, now); written == one.words {
			t.Errorf("%s: it is written while too many others are: %t", name, written)
		}
		if r.words = rate.NewLimiter(wordsEach, wordsBurst); !r.news(&was, now) {
			t.Errorf("%s: it is not written, though nobody else is", name)
		}
	}
	if (&Reconciler{}).news(&was, was.DeepCopy()) {
		t.Error("the same status is news")
	}
}

func quantitiesOf(memory string) v1alpha1.Quantities {
	q := resource.MustParse(memory)
	return v1alpha1.Quantities{Memory: &q}
}

// People are paged for growth that is held, and not for what can wait.
func TestGrowthAloneIsDenied(t *testing.T) {
	have := model.Size{Requests: model.Amounts{CPU: 500, Memory: 1 << 30}, Limits: model.Amounts{Memory: 1 << 30}, Replicas: 1}
	for name, one := range map[string]struct {
		change func(*model.Size)
		want   bool
	}{
		"a restart that is due":       {func(*model.Size) {}, false},
		"less CPU":                    {func(s *model.Size) { s.Requests.CPU = 100 }, false},
		"more memory":                 {func(s *model.Size) { s.Limits.Memory = 2 << 30 }, true},
		"more CPU, and less memory":   {func(s *model.Size) { s.Requests.CPU, s.Limits.Memory = 900, 512<<20 }, true},
		"another API server":          {func(s *model.Size) { s.Replicas = 2 }, true},
		"an API server that can go":   {func(s *model.Size) { s.Replicas = 0 }, false},
		"a request that only follows": {func(s *model.Size) { s.Requests.Memory = 512 << 20 }, false},
	} {
		wants := have
		one.change(&wants)
		c := &v1alpha1.ScaledComponent{Size: plan.InAPI(have), Held: &v1alpha1.HeldChange{Guard: "cooldown", Wants: plan.InAPI(wants)}}
		if got := denied(c); got != one.want {
			t.Errorf("%s: growth is denied: %t, want %t", name, got, one.want)
		}
	}
	if denied(&v1alpha1.ScaledComponent{Size: plan.InAPI(have)}) {
		t.Error("nothing is held, and growth is denied")
	}
}

// The API lets since be left out, so that an edited status may have none.
func TestCauseWithoutATimeGetsOne(t *testing.T) {
	var v view
	v.observed.Now, v.plan.Causes, v.before.Causes = noon, []model.Cause{{Type: "Leak"}}, []v1alpha1.Cause{{Type: "Leak"}}
	v.observed.Causes = toldSince(v.before.Causes)
	if got := v.saysCauses(); len(got) != 1 || got[0].Since == nil {
		t.Errorf("the status says %+v", got)
	}
}
