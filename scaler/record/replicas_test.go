package record

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// crowd is two API servers in which so many requests wait, and the decision for a third one.
func crowd(waiting float64) (*model.Observed, *model.Plan) {
	o := &model.Observed{Now: noon, Component: "kube-apiserver", Size: memory(512, 768)}
	o.Size.Replicas = 2
	for _, name := range []string{"a", "b"} {
		o.Pods = append(o.Pods, server(o, name, waiting/2))
	}
	p := &model.Plan{Decision: model.Up, From: o.Size, To: o.Size.With(model.Replicas, 3, 0), Source: estimator.Seats, Reason: "requests wait", Proposals: []model.Proposal{
		{Resource: model.Replicas, Value: 3, Source: estimator.Seats},
	}}
	return o, p
}

func server(o *model.Observed, name string, waiting float64) model.Pod {
	each := o.Size.Pod()
	return model.Pod{Name: name, Size: each, Actual: each, Running: true, Ready: true, Placed: true, Reading: model.Reading{
		At: o.Now, APIServer: &model.APIServer{Levels: []model.PriorityLevel{{Name: "tenants", Seats: 10, Executing: 10, Queued: waiting}}},
	}}
}

// third is what is seen when the third server came up some time ago.
func third(ago time.Duration, before, now float64, changes ...func(*model.Observed)) (v1alpha1.ScalingRecordStatus, time.Duration) {
	o, p := crowd(before)
	r := New(scaler(), o, p)
	at := metav1.NewMicroTime(noon)
	r.Status = v1alpha1.ScalingRecordStatus{Phase: v1alpha1.PhaseEffective, EffectiveAt: &at}
	o, _ = crowd(now)
	o.Size.Replicas = 3
	o.Pods = append(o.Pods, server(o, "c", 0))
	o.Now = noon.Add(ago)
	if now >= 0 {
		for i := range o.Pods {
			o.Pods[i].Reading.At = o.Now
		}
	}
	for _, c := range changes {
		c(o)
	}
	policy := plan.Defaults()
	return NextStatus(r, o, &policy)
}

func TestRecordReportsAddedAndRemovedPods(t *testing.T) {
	o, p := crowd(8.5)
	r := New(scaler(), o, p)
	if r.Spec.From.Replicas != 2 || r.Spec.To.Replicas != 3 || r.Spec.Unserved.Cmp(resource.MustParse("8500m")) != 0 {
		t.Errorf("from %d to %d for %v requests", r.Spec.From.Replicas, r.Spec.To.Replicas, r.Spec.Unserved)
	}
	p.Source = "memory" // which grows as well, and comes first
	if r := New(scaler(), o, p); r.Spec.Unserved == nil {
		t.Error("with more memory for each of them nobody can tell whether the third one helps")
	}
	p.Proposals[0].Source = "cpu"
	if r := New(scaler(), o, p); r.Spec.Unserved != nil {
		t.Errorf("a server for want of CPU is judged by %v requests without a seat", r.Spec.Unserved)
	}
	p.Source, p.Proposals[0].Source, p.To.Replicas = estimator.Seats, estimator.Seats, 4
	if other := New(scaler(), o, p); other.Name == r.Name {
		t.Error("a third and a fourth pod are the same decision")
	}
	p.Decision, p.To.Replicas, p.Source = model.Down, 1, "profile"
	r = New(scaler(), o, p)
	if s := r.Spec.Saving; s == nil || s.Pods != 1 || s.Requests.Memory.Cmp(resource.MustParse("512Mi")) != 0 || r.Spec.Unserved != nil {
		t.Errorf("a pod that goes saves %+v, for %v requests", s, r.Spec.Unserved)
	}
}

func TestAnotherServerIsCheckedByWhatStillWaits(t *testing.T) {
	silent := func(o *model.Observed) { o.Pods[1].Reading.Unknown = "no answer" }
	for name, tc := range map[string]struct {
		ago         time.Duration
		before, now float64
		changes     []func(*model.Observed)
		phase       v1alpha1.RecordPhase
		says        string
	}{
		"nothing waits any more":            {15 * time.Minute, 8, 0, nil, v1alpha1.PhaseVerified, "all pods are ready"},
		"a tenth less":                      {15 * time.Minute, 10, 9, nil, v1alpha1.PhaseVerified, "all pods are ready"},
		"less than a tenth less":            {15 * time.Minute, 10, 9.2, nil, v1alpha1.PhaseDegraded, "the added API server did not help: 9.2 requests per second are queued or rejected with 429, compared with 10.0 before"},
		"it is too early to tell":           {14 * time.Minute, 8, 8, nil, v1alpha1.PhaseEffective, ""},
		"nobody knows yet":                  {time.Hour, 8, 8, []func(*model.Observed){silent}, v1alpha1.PhaseEffective, ""},
		"nobody has known for a day":        {25 * time.Hour, 8, 8, []func(*model.Observed){silent}, v1alpha1.PhaseVerified, "all pods are ready"},
		"a pod that leaves has not to tell": {15 * time.Minute, 8, 0, []func(*model.Observed){silent, func(o *model.Observed) { o.Pods[1].Terminating = true }}, v1alpha1.PhaseVerified, "all pods are ready"},
	} {
		t.Run(name, func(t *testing.T) {
			got, _ := third(tc.ago, tc.before, tc.now, tc.changes...)
			if got.Phase != tc.phase || !strings.HasPrefix(got.Message, tc.says) || tc.says == "" && len(got.Outcomes) > 0 {
				t.Errorf("%s: %s, %+v", got.Phase, got.Message, got.Outcomes)
			}
		})
	}
}

// What each pod gets and how many there are is decided apart: one does not supersede the other.
func TestNumberStandsWhateverPodsGet(t *testing.T) {
	larger := func(o *model.Observed) {
		o.Size = o.Size.With(model.Memory, 900*mi, 0)
		for i := range o.Pods {
			o.Pods[i].Size, o.Pods[i].Actual = o.Size.Pod(), o.Size.Pod()
		}
	}
	for name, tc := range map[string]struct {
		change func(*model.Observed)
		phase  v1alpha1.RecordPhase
		says   string
	}{
		"it is there":                              {func(*model.Observed) {}, v1alpha1.PhaseEffective, "all pods are running with the new size"},
		"one is missing":                           {func(o *model.Observed) { o.Pods = o.Pods[:2] }, v1alpha1.PhaseApplied, "only 2 of 3 pods exist"},
		"one has still to go":                      {func(o *model.Observed) { o.Pods = append(o.Pods, o.Pods[0]) }, v1alpha1.PhaseApplied, "4 pods exist; waiting for the scale-down to 3"},
		"each has got more":                        {larger, v1alpha1.PhaseEffective, "all pods are running with the new size"},
		"there are to be more":                     {func(o *model.Observed) { o.Size.Replicas = 4 }, v1alpha1.PhaseSuperseded, "a newer decision replaced this one before it took effect"},
		"nobody decides about the number any more": {func(o *model.Observed) { o.Size.Replicas = 0 }, v1alpha1.PhaseEffective, "all pods are running with the new size"},
	} {
		t.Run(name, func(t *testing.T) {
			o, p := crowd(8)
			r := New(scaler(), o, p)
			r.Status.Phase = v1alpha1.PhaseApplied
			o.Size.Replicas = 3
			o.Pods = append(o.Pods, server(o, "c", 0))
			tc.change(o)
			policy := plan.Defaults()
			if got, _ := NextStatus(r, o, &policy); got.Phase != tc.phase || got.Message != tc.says {
				t.Errorf("%s: %s", got.Phase, got.Message)
			}
		})
	}
}

// Each pod grew in the same decision, and again after a kill. The added server is still awaited, and its effect is checked.
func TestAddedServerIsAwaitedWhateverPodsGetSince(t *testing.T) {
	policy := plan.Defaults()
	o, p := crowd(8)
	p.To = p.To.With(model.Memory, 900*mi, 0)
	r := New(scaler(), o, p)
	r.Status.Phase = v1alpha1.PhaseApplied
	o.Size = p.To.With(model.Memory, 1400*mi, 0)
	for i := range o.Pods {
		o.Pods[i].Size, o.Pods[i].Actual = o.Size.Pod(), o.Size.Pod()
	}
	o.Pods = append(o.Pods, server(o, "c", 0))
	for _, step := range []struct {
		placed bool
		after  time.Duration
		phase  v1alpha1.RecordPhase
		says   string
	}{
		{false, time.Minute, v1alpha1.PhaseApplied, "c is unschedulable: 0/2 nodes"},
		{true, time.Minute, v1alpha1.PhaseEffective, "all pods are running, with the size from a later decision"},
		{true, 15 * time.Minute, v1alpha1.PhaseDegraded, "the added API server did not help: 8.0 requests"},
	} {
		c := &o.Pods[2]
		c.Placed, c.Running, c.Pending, c.Says = step.placed, step.placed, "Unschedulable", "0/2 nodes"
		if step.placed {
			c.Pending, c.Says = "", ""
		}
		o.Now = o.Now.Add(step.after)
		for i := range o.Pods {
			o.Pods[i].Reading.At = o.Now
		}
		r.Status, _ = NextStatus(r, o, &policy)
		if r.Status.Phase != step.phase || !strings.HasPrefix(r.Status.Message, step.says) {
			t.Errorf("%s: %s", r.Status.Phase, r.Status.Message)
		}
	}
	o.Size.Replicas = 2 // and once it went again, it is not
	r.Status = v1alpha1.ScalingRecordStatus{Phase: v1alpha1.PhaseApplied}
	if got, _ := NextStatus(r, o, &policy); got.Phase != v1alpha1.PhaseSuperseded {
		t.Errorf("%s: %s", got.Phase, got.Message)
	}
}
