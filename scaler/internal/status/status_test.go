package status

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/observe"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
)

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

type scalerStatus = v1alpha1.ClusterScalerStatus

func TestProbesWarmingUp(t *testing.T) {
	healthy, failing := &v1alpha1.ProbeStatus{State: v1alpha1.ProbeAnswers}, &v1alpha1.ProbeStatus{State: v1alpha1.ProbeFailing}
	for name, tc := range map[string]struct {
		probe     model.Probe
		fleet     model.Fleet
		old, next *v1alpha1.ProbeStatus
		want      bool
	}{
		"not probed yet":            {model.Probe{New: true}, model.Fleet{}, failing, healthy, true},
		"probed before most others": {model.Probe{}, model.Fleet{New: true}, healthy, healthy, true},
		"started to fail":           {model.Probe{Failing: true}, model.Fleet{New: true}, healthy, failing, false},
		"recovered":                 {model.Probe{}, model.Fleet{New: true}, failing, healthy, false},
		"all probed":                {model.Probe{}, model.Fleet{}, healthy, healthy, false},
	} {
		if got := probesWarmingUp(&model.Observed{Probe: tc.probe, Fleet: tc.fleet}, tc.old, tc.next); got != tc.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestWarmUpKeepsQueueEntriesButHidesNoChange(t *testing.T) {
	old := scalerStatus{Components: []v1alpha1.ScaledComponent{{Replicas: 3, Says: "old", Turn: &v1alpha1.Turn{Risk: 5}}}}
	next := scalerStatus{Components: []v1alpha1.ScaledComponent{{Replicas: 3, Says: "new", Idle: &v1alpha1.Idle{}}}}
	if c := keepDuringWarmUp(&old, &next).Components[0]; c.Turn == nil || c.Says != "old" || c.Idle == nil {
		t.Errorf("lost the queue entry, the message or the idle period: %+v", c)
	}
	next.Components[0].Replicas = 5
	if c := keepDuringWarmUp(&old, &next).Components[0]; c.Replicas != 5 || c.Says != "new" {
		t.Errorf("a change is hidden: %+v", c)
	}
}

func TestOnlyInformationalUpdatesAreRateLimited(t *testing.T) {
	limit := func(memory string) v1alpha1.Size {
		return v1alpha1.Size{Limits: v1alpha1.Quantities{Memory: new(resource.MustParse(memory))}}
	}
	blocked := func(memory string) func(*scalerStatus) {
		return func(s *scalerStatus) {
			s.Components[0].Held = &v1alpha1.HeldChange{Guard: "freeze", Wants: limit(memory)}
		}
	}
	old := &scalerStatus{
		Components: []v1alpha1.ScaledComponent{{Name: "etcd", Size: limit("1Gi"), Says: "old"}},
		Conditions: []metav1.Condition{{Type: v1alpha1.NodesFitCondition, Status: metav1.ConditionFalse, Message: "900m"}},
	}
	for name, tc := range map[string]struct {
		change        func(*scalerStatus)
		informational bool
	}{
		"new message":         {func(s *scalerStatus) { s.Components[0].Says = "new" }, true},
		"scale-down blocked":  {blocked("512Mi"), true},
		"usage unknown":       {func(s *scalerStatus) { s.Components[0].UsageUnknown = "timeout" }, true},
		"other CPU shortage":  {func(s *scalerStatus) { s.Conditions[0].Message = "950m" }, true},
		"nodes fit again":     {func(s *scalerStatus) { s.Conditions[0].Status = metav1.ConditionTrue }, false},
		"scale-up blocked":    {blocked("2Gi"), false},
		"OOM kill":            {func(s *scalerStatus) { s.Components[0].Kills = []v1alpha1.OOMKill{{Pod: "etcd-0"}} }, false},
		"probe fails":         {func(s *scalerStatus) { s.Probe = &v1alpha1.ProbeStatus{State: v1alpha1.ProbeFailing} }, false},
		"idle period renewed": {func(s *scalerStatus) { s.Components[0].Idle = &v1alpha1.Idle{} }, false},
		"reconcile requested": {func(s *scalerStatus) { s.LastHandledReconcileAt = "now" }, false},
	} {
		next, w := old.DeepCopy(), NewWriter(nil, clock.RealClock{})
		tc.change(next)
		if !w.shouldWrite(old, next) {
			t.Errorf("%s: not written below the rate limit", name)
		}
		w.limiter = rate.NewLimiter(0, 0)
		if written := w.shouldWrite(old, next); written == tc.informational {
			t.Errorf("%s: written at the rate limit: %t", name, written)
		}
	}
	if NewWriter(nil, clock.RealClock{}).shouldWrite(old, old.DeepCopy()) {
		t.Error("an unchanged status is written")
	}
}

// Only a blocked increase raises an alert.
func TestScaleUpBlocked(t *testing.T) {
	current := model.Size{Requests: model.Amounts{CPU: 500, Memory: 1 << 30}, Limits: model.Amounts{Memory: 1 << 30}, Replicas: 1}
	for name, tc := range map[string]struct {
		change func(*model.Size)
		want   bool
	}{
		"restart":               {func(*model.Size) {}, false},
		"less CPU":              {func(s *model.Size) { s.Requests.CPU = 100 }, false},
		"more memory":           {func(s *model.Size) { s.Limits.Memory = 2 << 30 }, true},
		"more CPU, less memory": {func(s *model.Size) { s.Requests.CPU, s.Limits.Memory = 900, 512<<20 }, true},
		"more replicas":         {func(s *model.Size) { s.Replicas = 2 }, true},
		"fewer replicas":        {func(s *model.Size) { s.Replicas = 0 }, false},
		"lower memory request":  {func(s *model.Size) { s.Requests.Memory = 512 << 20 }, false},
	} {
		desired := current
		tc.change(&desired)
		c := &v1alpha1.ScaledComponent{Size: convert.SizeToAPI(current), Held: &v1alpha1.HeldChange{Wants: convert.SizeToAPI(desired)}}
		if got := ScaleUpBlocked(c); got != tc.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
	if ScaleUpBlocked(&v1alpha1.ScaledComponent{Size: convert.SizeToAPI(current)}) {
		t.Error("blocked without a guard")
	}
}

// The API allows a cause without since, so an edited status may have one.
func TestCauseWithoutStartTimeGetsOne(t *testing.T) {
	got := buildCauses([]v1alpha1.Cause{{Type: "Leak"}}, []model.Cause{{Type: "Leak"}}, noon)
	if len(got) != 1 || got[0].Since == nil {
		t.Errorf("got %+v", got)
	}
}

func TestEvidenceIsRenewedRarely(t *testing.T) {
	slowDisk := func(p99 string) []model.Cause { return []model.Cause{{Type: "SlowDisk", Evidence: []string{p99}}} }
	old := buildCauses(nil, slowDisk("20ms"), noon)
	if got := buildCauses(old, slowDisk("90ms"), noon.Add(evidenceRefresh/2)); !reflect.DeepEqual(got, old) {
		t.Errorf("new figures alone changed the status: %+v", got)
	}
	got := buildCauses(old, slowDisk("90ms"), noon.Add(evidenceRefresh))[0]
	if got.Evidence[0] != "90ms" || got.MeasuredTime.Sub(got.Since.Time) != evidenceRefresh {
		t.Errorf("old evidence was not renewed: %+v", got)
	}
}

func TestCausesIgnoreNoise(t *testing.T) {
	found := func(causeType string, confidence int64, message string) model.Cause {
		return model.Cause{Type: causeType, Confidence: confidence, Says: message, Evidence: []string{"1"}}
	}
	reported := func(causeType string, confidence int32, message string) v1alpha1.Cause {
		return v1alpha1.Cause{
			Type: causeType, ConfidencePercent: confidence, Says: message, Evidence: []string{"1"},
			Since: convert.TimeToAPI(noon), MeasuredTime: convert.TimeToAPI(noon),
		}
	}
	a, old := found("A", 90, "a"), []v1alpha1.Cause{reported("A", 90, "a"), reported("B", 70, "b")}
	for name, tc := range map[string]struct {
		found []model.Cause
		want  []v1alpha1.Cause
	}{
		"unchanged":         {[]model.Cause{a, found("B", 70, "b")}, old},
		"other order":       {[]model.Cause{found("B", 88, "b"), found("A", 85, "a")}, old},
		"higher confidence": {[]model.Cause{a, found("B", 90, "b")}, []v1alpha1.Cause{old[0], reported("B", 90, "b")}},
		"other message":     {[]model.Cause{a, found("B", 70, "c")}, []v1alpha1.Cause{old[0], reported("B", 70, "c")}},
		"one ended":         {[]model.Cause{a}, old[:1]},
		"all ended":         {nil, nil},
		"too many": {
			[]model.Cause{a, found("B", 80, "b"), found("C", 80, "c"), found("D", 80, "d"), found("E", 80, "e")},
			[]v1alpha1.Cause{old[0], reported("B", 80, "b"), reported("C", 80, "c"), reported("D", 80, "d")},
		},
	} {
		if got := buildCauses(old, tc.found, noon); !reflect.DeepEqual(got, tc.want) {
			t.Errorf("%s: got\n%v, want\n%v", name, got, tc.want)
		}
	}
}

// healthyInput has one component at its size, and the conditions that the previous release stored.
func healthyInput() *Input {
	cs := &v1alpha1.ClusterScaler{Generation: 2}
	cs.Status.Conditions = []metav1.Condition{
		conditions.IsNot(v1alpha1.StalledCondition, "NotStalled", ""),
		conditions.IsNot(v1alpha1.ReconcilingCondition, "NotReconciling", ""),
	}
	size := model.Size{Requests: model.Amounts{CPU: 100}}
	t := &target.Target{Components: []target.Component{{Name: "etcd"}}, Layers: policy.For(plan.Defaults(), cs, nil)}
	state := &model.Observed{
		Now: noon, Component: "etcd", Size: size, Carried: model.PastDecision{Decision: model.Up, To: size},
		Pods: []model.Pod{{Name: "etcd-0", Size: size, Actual: size, Running: true}},
	}
	observation := &observe.Observation{Component: &t.Components[0]}
	c := Component{Observation: observation, Plan: &model.Plan{Decision: model.NoChange}, State: state}
	return &Input{Scaler: cs, Target: t, Components: []Component{c}, Now: noon}
}

func TestConditions(t *testing.T) {
	resizing := func(in *Input) { in.Components[0].State.Pods[0].Actual.Requests.CPU = 50 }
	foreign := func(in *Input) { in.Components[0].State.Foreign = "kubectl" }
	failed := func(in *Input) { in.ActErr = errors.New("timeout") }
	blocked := func(in *Input) { in.Components[0].Plan.Blocked = "at bounds.max" }
	type changes = []func(*Input)
	for want, all := range map[string]changes{
		"Ready=True/Watching":                                    nil,
		"Reconciling=True/Resizing Ready=False/Resizing":         {resizing},
		"Reconciling=True/ActFailed Ready=False/ActFailed":       {resizing, failed},
		"Reconciling=True/SizesUnknown Ready=False/SizesUnknown": {func(in *Input) { in.Components = nil }},
		"Stalled=True/ForeignWriter Ready=False/ForeignWriter":   {resizing, foreign},
		"Stalled=True/RescueBlocked Ready=False/RescueBlocked":   {failed, foreign, blocked},
		"Stalled=True/BadMaintenance Ready=False/BadMaintenance": {func(in *Input) { in.Target.MaintenanceError = "invalid" }},
		"Stalled=True/UnknownComponent Ready=False/UnknownComponent": {blocked, func(in *Input) {
			in.Target.Fault = target.Fault{Reason: target.ReasonUnknownComponent}
		}},
	} {
		in := healthyInput()
		for _, change := range all {
			change(in)
		}
		before, built := in.Scaler.DeepCopy(), in.Scaler.DeepCopy()
		built.Status = Build(in)
		conditionstest.Check(t, built)
		var got []string
		for _, c := range built.Status.Conditions {
			got = append(got, fmt.Sprintf("%s=%s/%s", c.Type, c.Status, c.Reason))
		}
		if !strings.HasPrefix(strings.Join(got, " "), want+" NodesFit=True") {
			t.Errorf("got %v, want %s", got, want)
		}
		if message := built.Status.Conditions[0].Message; in.ActErr != nil && !strings.Contains(message, "timeout") {
			t.Errorf("%s: the error is missing from %q", want, message)
		}
		if !reflect.DeepEqual(in.Scaler, before) {
			t.Errorf("%s: Build modified the cached ClusterScaler", want)
		}
	}
}
