package explain

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/replay"
)

var monday = time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)

// everyFinding is a ClusterScaler with all kinds of findings at once. The most urgent are listed last.
// The first four components are healthy: their changes only wait.
const everyFinding = `
metadata: {namespace: fleet, name: demo}
spec:
  pause: {Reason: migration}
  overrides: [{name: etcd, memory: 1Gi, Reason: import}]
status:
  mode: {up: Auto, down: DryRun}
  policy: [{field: pause, value: incident, from: ScalingPolicy fleet/all}]
  probe: {state: Failing, says: timeout}
  conditions:
  - {type: Ready, status: "True"}
  - {type: UsageKnown, status: "False", Reason: NoReading, message: no metrics}
  - {type: Reconciling, status: "True", Reason: Resizing, message: resizing}
  - {type: Stalled, status: "True", Reason: RescueBlocked, message: stalled}
  components:
  - {name: etcd, size: {requests: {cpu: 2}}, held: {guard: cooldown, wants: {requests: {cpu: 2}}}}
  - {name: api-gateway, size: {requests: {cpu: 2}}, held: {guard: cooldown, wants: {requests: {cpu: 3}}}}
  - {name: kube-scheduler, size: {requests: {cpu: 2}}, would: {decision: Down, to: {requests: {cpu: 1}}}}
  - name: kube-controller-manager
    size: {requests: {cpu: 2, memory: 1Gi}, limits: {memory: 4Gi}}
    held: {guard: fleet-budget, wants: {requests: {cpu: 2, memory: 2Gi}, limits: {memory: 4Gi}}}
  - {name: kube-apiserver, size: {requests: {cpu: 2}}, held: {guard: bounds, wants: {requests: {cpu: 3}}}}
`

func TestHeadlinesAreOrderedByUrgency(t *testing.T) {
	cs := &v1alpha1.ClusterScaler{}
	if err := yaml.UnmarshalStrict([]byte(everyFinding), cs); err != nil {
		t.Fatal(err)
	}
	e, status := &Explanation{Scaler: cs, Downtime: time.Hour, Now: monday}, &cs.Status
	dropCondition := func() { status.Conditions = status.Conditions[:len(status.Conditions)-1] }
	dropComponent := func() { status.Components = status.Components[:len(status.Components)-1] }
	for _, step := range []struct {
		want    string
		resolve func()
	}{
		{"Failing: the cluster-scaler has been down for 60min", func() { e.Downtime = 0 }},
		{"Stalled: the ClusterScaler", func() { status.Conditions[3].Reason = "BadMaintenance" }},
		{"Failing: the tenant has not passed its API probe", func() { status.Probe = nil }},
		{"Stalled: the ClusterScaler", dropCondition},
		{"Scale-up blocked: kube-apiserver, by guard bounds", dropComponent},
		{"In progress:", dropCondition},
		{"Degraded: UsageKnown is False", dropCondition},
		{"Override active: etcd", func() { cs.Spec.Overrides = nil }},
		{"Paused: by the ClusterScaler", func() { cs.Spec.Pause = nil }},
		{"Paused: by ScalingPolicy fleet/all", func() { status.Policy[0].Value += ", until 2020-01-01T00:00:00Z" }},
		{"Nothing needs attention.", func() {}},
	} {
		if got := e.Headline().Summary; !strings.HasPrefix(got, step.want) {
			t.Fatalf("got %q, want %q", got, step.want)
		}
		step.resolve()
	}
	status.Components[3].Kills = []v1alpha1.OOMKill{{Cause: v1alpha1.KillCauseNodeOOM}}
	if got := e.Headline().Summary; got != "Scale-up blocked: kube-controller-manager, by guard fleet-budget" {
		t.Errorf("with a memory request that is held after a kill: got %q", got)
	}
}

func TestRestoreComesBeforeTheAdviceToCreateOne(t *testing.T) {
	tc := &v1alpha1.TenantCluster{Status: v1alpha1.TenantClusterStatus{Conditions: []metav1.Condition{
		{Type: v1alpha1.StalledCondition, Status: metav1.ConditionTrue, Reason: v1alpha1.DataLostReason, Message: "create an EtcdRestore"},
		{Type: v1alpha1.RestoreInProgressCondition, Status: metav1.ConditionTrue, Reason: v1alpha1.RestoreVerifying, Message: "EtcdRestore a"},
	}}}
	for _, scaler := range []*v1alpha1.ClusterScaler{nil, {}} {
		if h := (&Explanation{Tenant: tc, Scaler: scaler, Now: monday}).Headline(); h.Reason != "EtcdRestore a" || h.Severity != Critical {
			t.Errorf("got %+v, want the restore", h)
		}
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
	}).Advance(time.Minute, replay.Demand{CPU: 10, Memory: 2 << 30})
	for guard := range guards {
		if guardRemedies[guard] == "" {
			t.Errorf("guard %s has no entry in guardRemedies", guard)
		}
	}
	if len(guards) != len(guardRemedies) {
		t.Errorf("%d guards ran, but there are %d remedies", len(guards), len(guardRemedies))
	}
}

func TestExplainNamesTheClientUntilTheRuleExpires(t *testing.T) {
	now := time.Now()
	rule := &v1alpha1.APIGatewayRule{Name: "storm-1", ExpiresAt: &metav1.Time{Time: now.Add(time.Minute)}}
	e := &Explanation{
		Scaler: &v1alpha1.ClusterScaler{}, Now: now,
		Tenant:  &v1alpha1.TenantCluster{Spec: v1alpha1.TenantClusterSpec{APIGateway: &v1alpha1.APIGateway{}}},
		Records: []v1alpha1.ScalingRecord{{Spec: v1alpha1.ScalingRecordSpec{Rule: rule, DryRun: true, Reason: "user app"}}},
	}
	var out strings.Builder
	render.NewText(&out, false).Fields("  ", e.gatewayFields()...)
	if h := e.listStorm(); h == nil || !strings.Contains(h.Summary, "proposed") || !strings.Contains(out.String(), "user app") {
		t.Errorf("got %v and\n%s", h, &out)
	}
	e.Now = now.Add(time.Minute)
	if e.listStorm() != nil {
		t.Error("an expired rule is still reported")
	}
}

func TestRescueThatAQuotaCutShortNeedsAttention(t *testing.T) {
	const quota = "memory capped from 288Mi to 200Mi: ResourceQuota shop/compute sets limits.memory to 200Mi"
	cs := &v1alpha1.ClusterScaler{Status: v1alpha1.ClusterScalerStatus{
		Conditions: []metav1.Condition{{Type: v1alpha1.ReadyCondition, Status: metav1.ConditionTrue}},
		Components: []v1alpha1.ScaledComponent{{Name: "web"}},
	}}
	scaleUp := func(says string) v1alpha1.ScalingRecord {
		r := v1alpha1.ScalingRecord{Status: v1alpha1.ScalingRecordStatus{Phase: v1alpha1.PhaseEffective}}
		r.Spec.Component, r.Spec.Decision, r.Spec.DecidedAt = "web", v1alpha1.DecisionUp, metav1.NewMicroTime(monday)
		r.Spec.Source = model.OOMSource
		r.Spec.Guards = append(r.Spec.Guards, v1alpha1.GuardVerdict{Guard: "admission", Says: says})
		return r
	}
	e := &Explanation{Scaler: cs, Records: []v1alpha1.ScalingRecord{scaleUp(quota)}, Now: monday.Add(5 * time.Minute)}
	if h := e.Headline(); h.Severity != Warning || h.Reason != quota || !strings.Contains(h.Remedy, "raise the ResourceQuota") {
		t.Errorf("got %+v, want a warning that names the quota", h)
	}
	e.Now = monday.Add(2 * time.Hour)
	if h := e.Headline(); h.Severity != Healthy {
		t.Errorf("two hours later: got %+v, want no finding", h)
	}
	e.Now, e.Records = monday, []v1alpha1.ScalingRecord{scaleUp(""), scaleUp(quota)}
	if h := e.Headline(); h.Severity != Healthy {
		t.Errorf("after a full scale-up: got %+v, want no finding", h)
	}
}

func TestOOMKillIsExplainedWhileItsContainerRestarts(t *testing.T) {
	const restarting = `
status:
  conditions:
  - {type: Ready, status: "True"}
  - {type: UsageKnown, status: "False", reason: NoReading, lastTransitionTime: "2026-01-05T00:00:00Z"}
  components:
  - name: etcd
    size: {limits: {memory: 768Mi}}
    idle: {memory: {since: "2026-01-05T00:00:01Z", highest: 139Mi}}
`
	cs := &v1alpha1.ClusterScaler{}
	if err := yaml.UnmarshalStrict([]byte(restarting), cs); err != nil {
		t.Fatal(err)
	}
	etcd := &cs.Status.Components[0]
	etcd.Kills = []v1alpha1.OOMKill{{Time: metav1.NewTime(monday), Limit: 512 << 20}}
	e := &Explanation{Scaler: cs, Now: monday.Add(5 * time.Second)}
	if got := e.Headline().Summary; !strings.HasPrefix(got, "Handled OOM kill: etcd") || e.formatIdle(etcd) != "" {
		t.Errorf("got the headline %q, and oversized: %q", got, e.formatIdle(etcd))
	}
	e.Now = monday.Add(firstSampleDelay)
	if got := e.Headline().Summary; !strings.HasPrefix(got, "Degraded: UsageKnown") {
		t.Errorf("once a sample is overdue: got %q", got)
	}
}

func TestDetailsDoNotContradictEachOther(t *testing.T) {
	e := &Explanation{Now: monday}
	if err := yaml.Unmarshal([]byte(`
records: [{spec: {component: etcd, decision: Up, to: {limits: {memory: 64Mi}}}, status: {phase: Effective}}]
scaler:
  status:
    conditions: [{type: Ready, status: "True"}]
    components: [{name: etcd, size: {limits: {memory: 96Mi}}, says: no resize is needed, causes: [{type: SlowDisk}]}]
`), e); err != nil {
		t.Fatal(err)
	}
	c := &e.Scaler.Status.Components[0]
	c.Kills = []v1alpha1.OOMKill{{Time: metav1.NewTime(monday.Add(-time.Minute)), Limit: 32 << 20}}
	if got := e.Headline().Summary; !strings.Contains(got, "OOM") {
		t.Errorf("the headline is %q", got)
	}
	c.Waits = "etcd-0 is not running"
	got := map[string]string{}
	for _, f := range e.ComponentFields(c) {
		got[f.Name] = f.Value
	}
	for name, want := range map[string]string{"Also found": "SlowDisk", "Last change": "64Mi -> 96Mi", "Status": "no further"} {
		if !strings.Contains(got[name], want) {
			t.Errorf("%s is %q, want %q", name, got[name], want)
		}
	}
}

func TestKillWithoutALimitIsJudgedByTheRequest(t *testing.T) {
	kill := &v1alpha1.OOMKill{Time: metav1.NewTime(monday), RequestAtKill: 512 << 20}
	for request, want := range map[string]Severity{"512Mi": Warning, "768Mi": Info} {
		c := &v1alpha1.ScaledComponent{}
		if err := yaml.UnmarshalStrict([]byte("size: {requests: {memory: "+request+"}}"), c); err != nil {
			t.Fatal(err)
		}
		got := (&Explanation{Now: monday}).killHeadline(c, kill)
		if got.Severity != want || !strings.Contains(got.Reason, "the memory request is "+request) {
			t.Errorf("with a request of %s: got %+v", request, got)
		}
	}
}

func TestPausedTenantIsNotShownAsHealthy(t *testing.T) {
	tc := &v1alpha1.TenantCluster{}
	tc.Status.Conditions = []metav1.Condition{
		{Type: v1alpha1.ReadyCondition, Status: metav1.ConditionTrue}, {Type: "Paused", Status: metav1.ConditionTrue},
	}
	for _, cs := range []*v1alpha1.ClusterScaler{nil, {}} {
		got := (&Explanation{Tenant: tc, Scaler: cs, Now: monday}).Headline()
		if got.Severity != Warning || !strings.HasPrefix(got.Summary, "Paused: the tenant is") {
			t.Errorf("got %+v", got)
		}
	}
}
