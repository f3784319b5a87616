package record

import (
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

func TestScaleUpIsVerifiedOnlyIfTheSymptomEnded(t *testing.T) {
	cpu := func(h *past) {
		from := h.o.Size
		from.Requests.CPU = 10
		h.record.Spec.Source, h.record.Spec.From = "cpu", plan.SizeToAPI(from)
	}
	uses := func(milliCPU, mib int64) func(*past) {
		return func(h *past) {
			for ago := 2 * time.Minute; ago >= 0; ago -= 15 * time.Second {
				h.o.Pods[0].Usage = append(h.o.Pods[0].Usage, model.Sample{At: h.o.Now.Add(-ago), CPU: milliCPU, Memory: mib * mi})
			}
		}
	}
	exit := func(h *past) {
		h.kill(time.Minute, 768)
		last := &h.o.Kills[len(h.o.Kills)-1]
		last.Cause, last.Used = model.ExitAtLimit, 767*mi
	}
	thrashing := func(h *past) {
		h.o.Pods[0].Reclaim = model.Reclaim{At: h.o.Now, WorkingSet: 760 * mi, MajorFaults: 500}
	}
	for name, tc := range map[string]struct {
		changes []func(*past)
		phase   v1alpha1.RecordPhase
		message string
	}{
		"CPU usage fell":            {[]func(*past){cpu, uses(1, 100)}, v1alpha1.PhaseVerified, "all pods are ready"},
		"CPU usage is still high":   {[]func(*past){cpu, uses(900, 100)}, v1alpha1.PhaseDegraded, "the component still needs more"},
		"usage is unknown":          {[]func(*past){cpu, func(h *past) { h.o.Metrics = "no answer" }}, v1alpha1.PhaseEffective, ""},
		"more CPU, then an exit":    {[]func(*past){cpu, uses(1, 100), exit}, v1alpha1.PhaseDegraded, "was terminated while using 767Mi"},
		"more memory, then an exit": {[]func(*past){exit}, v1alpha1.PhaseEscalated, "the scale-up was insufficient"},
		"still thrashing":           {[]func(*past){thrashing}, v1alpha1.PhaseDegraded, "is thrashing"},
		"the probe still fails": {
			[]func(*past){func(h *past) { h.o.Probe = model.Probe{Failing: true, Says: "timeout", At: h.o.Now} }}, v1alpha1.PhaseDegraded, "API probe is failing: timeout",
		},
		"the probe failed before the check was due": {
			[]func(*past){func(h *past) { h.o.Probe = model.Probe{Failing: true, Says: "timeout", At: noon} }}, v1alpha1.PhaseEffective, "",
		},
		"a later rescue ended it": {
			[]func(*past){func(h *past) { h.o.Size, h.o.Grown = memory(768, 1536), noon.Add(time.Minute) }}, v1alpha1.PhaseSuperseded, "raised again, to 1536Mi",
		},
	} {
		status, _ := effective(16*time.Minute, tc.changes...).follow()
		if status.Phase != tc.phase || !strings.Contains(status.Message, tc.message) {
			t.Errorf("%s: got %s %q, want %s %q", name, status.Phase, status.Message, tc.phase, tc.message)
		}
	}
}

func TestFailedScaleUpIsNotVerifiedByALaterOne(t *testing.T) {
	h := effective(16*time.Minute, func(h *past) { h.o.Pods[0].Ready = false })
	h.record.Status, _ = h.follow()
	h.o.Pods[0].Ready, h.o.Size, h.o.Grown = true, memory(768, 1536), h.o.Now.Add(time.Minute)
	h.o.Now = h.o.Now.Add(24 * time.Hour)
	if status, _ := h.follow(); status.Phase != v1alpha1.PhaseDegraded || len(status.Outcomes) != 2 {
		t.Errorf("got %s with outcomes %v, want Degraded after both checks", status.Phase, status.Outcomes)
	}
}
