package plan

import (
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	namespace "github.com/metapilot/metapilot/scaler/internal/admission"
	"github.com/metapilot/metapilot/scaler/model"
)

func init() {
	maps.Copy(commands, map[string]func(*testing.T, *world, *datadriven.TestData) string{
		// namespace [surge] [plain], and YAML with quotas, limitRanges, pods (of others) and template.
		"namespace": constrain,
		// refuse POD, and the API server's message: admission does not let the pod have the decided size.
		"refuse": func(t *testing.T, w *world, d *datadriven.TestData) string {
			pod := podOf(t, w, d)
			pod.Size, pod.Pending, pod.Says, pod.Refused = pod.Actual, "Infeasible", d.Input, true
			return ""
		},
		// kubelet POD, and its message about the resize that the pod waits for.
		"kubelet": func(t *testing.T, w *world, d *datadriven.TestData) string { podOf(t, w, d).Says = d.Input; return "" },
		// lose POD: it was deleted, and no other one came.
		"lose": func(_ *testing.T, w *world, _ *datadriven.TestData) string { w.o.Pods = w.o.Pods[1:]; return "" },
		// override [cpu=] [memory=], and the reason.
		"override": func(t *testing.T, w *world, d *datadriven.TestData) string {
			w.o.Override = model.Override{Amounts: size(t, d).Requests, Reason: d.Input}
			return ""
		},
		// hpa [cpu=NAME] [memory=NAME]
		"hpa": func(_ *testing.T, w *world, d *datadriven.TestData) string {
			w.o.HPA = model.Autoscalers{CPU: value(d, "cpu"), Memory: value(d, "memory")}
			return ""
		},
		// stalled: what the last decision needs a person for.
		"stalled": func(_ *testing.T, w *world, _ *datadriven.TestData) string { return w.plan.Stalled },
	})
}

func constrain(t *testing.T, w *world, d *datadriven.TestData) string {
	var in struct {
		namespace.Namespace
		Template *corev1.PodSpec
	}
	if err := yaml.UnmarshalStrict([]byte(d.Input), &in); err != nil {
		d.Fatalf(t, "%v", err)
	}
	for i := range in.Quotas {
		in.Quotas[i].Namespace, in.Quotas[i].Name = "ns", "q"
	}
	for i := range in.LimitRanges {
		in.LimitRanges[i].Namespace, in.LimitRanges[i].Name = "ns", "l"
	}
	c := namespace.Component{Container: w.o.Component, Size: w.o.Size, Template: in.Template, Surge: d.HasArg("surge")}
	refusals := w.o.Admission.Refusals
	w.o.Admission, w.o.Replaced = in.For([]namespace.Component{c}, 0), d.HasArg("plain")
	w.o.Admission.Refusals = refusals
	if w.replicas == 0 {
		w.replicas = len(w.o.Pods)
	}
	return ""
}

// Whatever the constraints are, a rescue ends at a size that the admission plugins accept, and gets nearly all there is.
func TestRescueIsAdmittedAndAsLargeAsPossible(t *testing.T) {
	const mi = 1 << 20
	trimmed := 0
	for seed := range uint64(3000) {
		d := rand.New(rand.NewPCG(seed, 14))
		pods, request := 1+d.Int64N(3), (32+d.Int64N(200))*mi
		limit := request + d.Int64N(2)*d.Int64N(400)*mi
		maxLimit, ratio := limit+d.Int64N(limit), limit*1000/request+1+d.Int64N(2000)
		limits, requests := pods*limit+d.Int64N(pods*limit), pods*request+d.Int64N(pods*limit)
		admitted := func(request, limit int64) bool {
			return limit <= maxLimit && limit*1000 <= request*ratio && pods*limit <= limits && pods*request <= requests
		}
		w, p := newWorld(), Defaults()
		w.build("x", int(pods), false, model.Size{Requests: model.Amounts{CPU: 50, Memory: request}, Limits: model.Amounts{Memory: limit}})
		w.kill(&w.o.Pods[0], limit)
		w.o.Admission.Constraints = []model.Constraint{
			{Kind: model.MaxLimit, Resource: model.Memory, Amount: maxLimit},
			{Kind: model.MaxRatio, Resource: model.Memory, Amount: ratio},
			{Kind: model.MaxLimit, Resource: model.Memory, Amount: limits, Quota: true},
			{Kind: model.MaxRequest, Resource: model.Memory, Amount: requests, Quota: true},
		}
		plan := Decide(w.look(), &p)
		checkSizes(t, &plan)
		to, more := plan.To, plan.To.Limits.Memory+mi
		if !admitted(to.Requests.Memory, to.Limits.Memory) {
			t.Errorf("seed %d: %s is not admitted", seed, words(to))
		}
		best := more
		if request < limit {
			best = min(more-mi, requests/pods/mi*mi)
		}
		if more < limit/100*150 {
			trimmed++
			if admitted(best, more) {
				t.Errorf("seed %d: it ends at %s, and a higher limit is admitted: %s", seed, words(to), describe(&plan))
			}
		}
		if (plan.Decision == model.Hold) != (plan.Stalled != "") {
			t.Errorf("seed %d: %s, and stalled by %q", seed, plan.Decision, plan.Stalled)
		}
	}
	if trimmed == 0 {
		t.Error("no case was trimmed")
	}
}

// A webhook that refuses every change is asked a few times, and then not again until the retry is due.
func TestRefusalsOfBothResourcesComeToRest(t *testing.T) {
	w := newWorld()
	before := model.Size{Requests: model.Amounts{CPU: 100, Memory: 96 << 20}, Limits: model.Amounts{Memory: 512 << 20}}
	w.build("x", 1, false, before)
	pod := &w.o.Pods[0]
	w.kill(pod, before.Limits.Memory)
	var changes []string
	for range model.RetryWebhook/samplePeriod - 1 {
		w.o.Now = w.o.Now.Add(samplePeriod)
		w.reads("all", model.Sample{At: w.o.Now, CPU: 95, Memory: 100 << 20})
		if plan := w.decide(); plan.Acts() {
			changes = append(changes, w.o.Now.Format(time.TimeOnly)+" "+describe(plan))
		}
		carryOut(&w.o, &w.plan)
		pod.Size, pod.Pending, pod.Says, pod.Refused = before, "", "", false
		if w.o.Size != before {
			pod.Pending, pod.Says, pod.Refused = "Infeasible", `admission webhook "no.example.org" denied the request`, true
		}
	}
	if len(changes) > 5 || w.o.Size != before || !strings.Contains(w.plan.Stalled, "no.example.org") {
		t.Errorf("it ends at %s, stalled by %q, after\n%s", words(w.o.Size), w.plan.Stalled, strings.Join(changes, ""))
	}
}
