package forecast

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/plan"
	scalerreport "github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/simulate"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

const stepsPerDay = 288

// usage returns millicores and MiB for a step of five minutes.
type usage func(step int) (cpu, memory int32)

// simulateAPIServer replays an API server of preset S with the real recommender, under two specs of the fleet's policy.
func simulateAPIServer(t *testing.T, days int, used usage, oldSpec, newSpec string) *scalerreport.ComponentDifference {
	t.Helper()
	h := weekHeader()
	h.To = h.From.Add(time.Duration(days) * 24 * time.Hour)
	preset := v1alpha1.Size{
		Requests: v1alpha1.Quantities{CPU: quantity("100m"), Memory: quantity("320Mi")},
		Limits:   v1alpha1.Quantities{Memory: quantity("1Gi")},
	}
	c := snapshot.Component{Name: "kube-apiserver", GoMemLimit: true, Replicas: 1, Size: preset, Began: preset}
	for step := range h.Steps() {
		cpu, memory := used(step)
		c.CPU, c.Memory = append(c.CPU, cpu), append(c.Memory, memory)
	}
	c.Advice = Recommender{}.Advise(h, c.Name, &v1alpha1.WorkloadProfileSpec{}, "auto", c.CPU, c.Memory)

	old := snapshot.Policy{Namespace: v1alpha1.SystemNamespace, Name: "fleet"}
	var next v1alpha1.ScalingPolicy
	next.Namespace, next.Name = old.Namespace, old.Name
	must(t, errors.Join(yaml.UnmarshalStrict([]byte(oldSpec), &old.Spec), yaml.UnmarshalStrict([]byte(newSpec), &next.Spec)))
	var file bytes.Buffer
	out, err := snapshot.NewWriter(&file, *h)
	must(t, err)
	scaler := &snapshot.Scaler{Namespace: "fleet", Name: "shop", Tenant: "shop", Components: []snapshot.Component{c}}
	must(t, errors.Join(out.Policy(&old), out.Scaler(scaler), out.Close()))
	r, err := snapshot.NewReader(&file)
	must(t, err)
	s := simulate.Simulation{Lessons: NewOOMFloor, Recommender: Recommender{}, Workers: 1, Top: 1}
	d, err := s.Run(t.Context(), r, &simulate.Change{Policies: []v1alpha1.ScalingPolicy{next}})
	must(t, err)
	if len(d.Riskiest) != 1 {
		t.Fatalf("both policies have the same outcome: %+v", d.New)
	}
	t.Logf("old: %.0f core-hours, %s; new: %.0f core-hours, %s",
		d.Old.CoreHours, d.Riskiest[0].Old.Says, d.New.CoreHours, d.Riskiest[0].New.Says)
	return &d.Riskiest[0]
}

// month returns the result of 30 days with scale-down. No such month may lower the limit, kill or restart.
func month(t *testing.T, used usage) *scalerreport.Outcome {
	t.Helper()
	c := &simulateAPIServer(t, 30, used, `mode: {up: "Off"}`, "mode: {down: Auto}").New
	if c.Kills+c.Restarts+c.Regrets > 0 || c.Lowest.Memory < 1024*mi {
		t.Errorf("%d OOM kills, %d restarts and %d rollbacks: %s", c.Kills, c.Restarts, c.Regrets, c.Says)
	}
	return c
}

func TestMemoryRequestRisesToUsageWithinHours(t *testing.T) {
	grown := func(int) (int32, int32) { return 60, 800 }
	byDefault := &simulateAPIServer(t, 1, grown, `mode: {up: "Off"}`, "{}").New
	if mean := byDefault.GiBHours / 24 * 1024; mean < 800 {
		t.Errorf("the first day's mean request is %.0fMi: %s", mean, byDefault.Says)
	}
	if c := month(t, grown); plan.SizeOf(c.To).Requests.Memory < 800*mi || plan.SizeOf(c.To).Requests.Memory > 900*mi {
		t.Errorf("after a month at 800Mi: %s", c.Says)
	}
}

// The job takes 0.35% of the time. Usage is about 150 core-hours, and a request of the job's size would be 1,440.
func TestShortDailyJobDoesNotKeepItsCPU(t *testing.T) {
	daily := func(step int) (int32, int32) {
		if step%stepsPerDay == 100 {
			return 2000, 300
		}
		return 200, 300
	}
	if c := month(t, daily); c.CoreHours >= 250 || plan.SizeOf(c.To).Requests.CPU > 300 || c.Restarts+c.Regrets > 0 {
		t.Errorf("%+v", c)
	}
}

func TestIdleTenantGivesBackItsRequests(t *testing.T) {
	c := month(t, func(int) (int32, int32) { return 35, 198 })
	if got := plan.SizeOf(c.To).Requests; got.CPU < 35 || got.CPU > 50 || got.Memory < 198*mi || got.Memory > 242*mi { // the margin, and the tolerance
		t.Errorf("at 35m and 198Mi: %s", c.Says)
	}
}

func TestIdleTenantSurvivesLargeLists(t *testing.T) {
	c := month(t, func(step int) (int32, int32) {
		if step/3 == 28*stepsPerDay/3 {
			return 35, 800
		}
		return 35, 198
	})
	// The limit covers a single storm, and the request does not.
	if to := plan.SizeOf(c.To); c.Down == 0 || to.Limits.Memory < 800*mi || to.Requests.Memory >= 800*mi {
		t.Errorf("after %d scale-downs and a peak of 800Mi: %s", c.Down, c.Says)
	}
}

func TestHigherTargetExceedanceRequestsLessCPU(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	noisy := func(int) (int32, int32) { return 200 + int32(200*random.ExpFloat64()), 300 }
	policy := func(target string) string {
		return "{mode: {down: Auto}, defaults: {estimators: {profile: {targetExceedance: " + target + "}}}}"
	}
	d := simulateAPIServer(t, 14, noisy, policy("0.1%"), policy("5%"))
	if d.New.CoreHours > 0.8*d.Old.CoreHours || d.New.ShortCPUSeconds <= d.Old.ShortCPUSeconds {
		t.Errorf("0.1%%: %.0f core-hours and %ds above the request; 5%%: %.0f and %ds",
			d.Old.CoreHours, d.Old.ShortCPUSeconds, d.New.CoreHours, d.New.ShortCPUSeconds)
	}
}
