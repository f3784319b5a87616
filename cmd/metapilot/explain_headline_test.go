package main

import (
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/replay"
)

// everyFinding is a ClusterScaler with all kinds of findings at once. The most urgent are listed last.
const everyFinding = `
metadata: {namespace: fleet, name: demo}
spec:
  pause: {reason: migration}
  overrides: [{name: etcd, memory: 1Gi, reason: import}]
status:
  mode: {up: Auto, down: DryRun}
  policy: [{field: pause, value: incident, from: ScalingPolicy fleet/all}]
  probe: {state: Failing, says: timeout}
  conditions:
  - {type: Ready, status: "True"}
  - {type: UsageKnown, status: "False", reason: NoReading, message: no metrics}
  - {type: Reconciling, status: "True", reason: Resizing, message: resizing}
  - {type: Stalled, status: "True", reason: RescueBlocked, message: stalled}
  components:
  - {name: etcd, size: {requests: {cpu: 2}}, held: {guard: cooldown, wants: {requests: {cpu: 2}}}}
  - {name: kube-scheduler, size: {requests: {cpu: 2}}, would: {decision: Down, to: {requests: {cpu: 1}}}}
  - {name: kube-apiserver, size: {requests: {cpu: 2}}, held: {guard: bounds, wants: {requests: {cpu: 3}}}}
`

func TestHeadlinesAreOrderedByUrgency(t *testing.T) {
	cs := &v1alpha1.ClusterScaler{}
	must(t, yaml.UnmarshalStrict([]byte(everyFinding), cs))
	e, status := &explanation{scaler: cs, downtime: time.Hour, now: monday}, &cs.Status
	dropCondition := func() { status.Conditions = status.Conditions[:len(status.Conditions)-1] }
	dropComponent := func() { status.Components = status.Components[:len(status.Components)-1] }
	for _, step := range []struct {
		want    string
		resolve func()
	}{
		{"Failing: the cluster-scaler has been down for 60m", func() { e.downtime = 0 }},
		{"Stalled: the ClusterScaler", func() { status.Conditions[3].Reason = "BadMaintenance" }},
		{"Failing: the tenant has not passed its API probe", func() { status.Probe = nil }},
		{"Stalled: the ClusterScaler", dropCondition},
		{"Scale-up blocked: kube-apiserver, by guard bounds", dropComponent},
		{"In progress:", dropCondition},
		{"Degraded: UsageKnown is False", dropCondition},
		{"Override active: etcd", func() { cs.Spec.Overrides = nil }},
		{"Paused: by the ClusterScaler", func() { cs.Spec.Pause = nil }},
		{"Paused: by ScalingPolicy fleet/all", func() { status.Policy[0].Value += ", until 2020-01-01T00:00:00Z" }},
		{"Scale-down blocked: kube-scheduler, because mode.down is DryRun", func() { status.Mode.Up, status.Mode.Down = "DryRun", "Auto" }},
		{"Scale-down blocked: kube-scheduler, because mode.up is DryRun", dropComponent},
		{"Restart blocked: etcd, by guard cooldown", dropComponent},
		{"Nothing needs attention.", func() {}},
	} {
		if got := e.headline().summary; !strings.HasPrefix(got, step.want) {
			t.Fatalf("got %q, want %q", got, step.want)
		}
		step.resolve()
	}
}

// A scale-up that is applied has passed every guard, so its verdicts name them all.
func TestEveryGuardHasARemedy(t *testing.T) {
	guards := map[string]bool{}
	size := model.Size{Requests: model.Amounts{CPU: 100, Memory: 1 << 30}, Limits: model.Amounts{Memory: 1 << 30}}
	replay.New(replay.Component{Name: "etcd", Size: size}, replay.Config{
		From: monday, Policy: replay.Always(plan.Defaults()),
		Tell: func(_ time.Time, p *model.Plan) {
			for _, verdict := range p.Verdicts {
				guards[verdict.Guard] = true
			}
		},
	}).Go(time.Minute, replay.Need{CPU: 10, Memory: 2 << 30})
	for guard := range guards {
		if guardRemedies[guard] == "" {
			t.Errorf("guard %s has no entry in guardRemedies", guard)
		}
	}
	if len(guards) != len(guardRemedies) {
		t.Errorf("%d guards ran, but there are %d remedies", len(guards), len(guardRemedies))
	}
}

func TestOverrideWarnsAboutAnotherFieldManager(t *testing.T) {
	cs := &v1alpha1.ClusterScaler{}
	must(t, yaml.UnmarshalStrict([]byte(strings.Replace(everyFinding, "RescueBlocked", "ForeignWriter", 1)), cs))
	if notes := overrideNotes(cs, &cs.Spec.Overrides[0]); !strings.Contains(notes, "another field manager") {
		t.Errorf("notes are %q", notes)
	}
	cs.Status.Conditions = nil
	if notes := overrideNotes(cs, &cs.Spec.Overrides[0]); notes != "" {
		t.Errorf("without another field manager, notes are %q", notes)
	}
}
