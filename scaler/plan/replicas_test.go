package plan

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// tooManyServers are three API servers of which two have been enough for longer than the window.
func tooManyServers() (*model.Observed, *model.Policy) {
	w := newWorld()
	w.build("kube-apiserver", 3, false, model.Size{Requests: model.Amounts{CPU: 250, Memory: 528 << 20}, Limits: model.Amounts{Memory: 1 << 30}})
	o, p := &w.o, Defaults()
	o.Size.Replicas, o.Replicas = 3, 3
	for i := range o.Pods {
		uses(&o.Pods[i], 50, 500<<20, 500<<20)
		o.Pods[i].Reading = model.Reading{At: start, APIServer: &model.APIServer{Levels: []model.PriorityLevel{{Name: "tenants", Seats: 10, Executing: 2}}}}
	}
	since := start.Add(-72 * time.Hour)
	o.Profile = model.Profile{Name: "x", LastSample: start, CPU: model.Recommendation{Target: 110, Since: since}, Memory: model.Recommendation{Target: 450 << 20, Since: since}}
	o.Idle.Replicas = model.Idle{Since: start.Add(-13 * time.Hour), Seen: start.Add(-time.Minute), Highest: 2}
	p.Down, p.Replicas, p.Below = model.Auto, model.ReplicaRange{Min: 1, Max: 5}, 40
	return o, &p
}

func TestServerGoesOnlyWhenAllIsKnownAndNothingElseShrinks(t *testing.T) {
	for name, tc := range map[string]struct {
		change  func(*model.Observed, *model.Policy)
		fewer   bool
		heldBy  string
		smaller bool // each of them would be
	}{
		"two are enough":             {func(*model.Observed, *model.Policy) {}, true, "", false},
		"a third is no small change": {func(_ *model.Observed, p *model.Policy) { p.Tolerance = 60 }, true, "", false},
		"seats are not known now": {func(o *model.Observed, _ *model.Policy) {
			o.Pods[1].Reading.Unknown = "no answer"
		}, false, "missing-data", false},
		"each of them became smaller an hour ago": {func(o *model.Observed, p *model.Policy) { o.Shrunk = start.Add(-p.Watch - time.Minute) }, false, "", false},
		"each of them waits to be smaller": {func(o *model.Observed, _ *model.Policy) {
			o.Profile.CPU.Target, o.Turn = 60, model.QueueState{Says: "two others come first"}
			o.Idle.CPU = model.Idle{Since: start.Add(-13 * time.Hour), Seen: start.Add(-time.Minute), Highest: 60}
		}, false, "fleet-downs", true},
	} {
		t.Run(name, func(t *testing.T) {
			o, p := tooManyServers()
			tc.change(o, p)
			got := Decide(o, p)
			held := ""
			if got.Held != nil {
				held = got.Held.Guard
			}
			if fewer := got.To.Replicas == 2; fewer != tc.fewer || held != tc.heldBy {
				t.Errorf("%s, held by %q: %s", verb(&got), held, Explain(&got))
			}
			if tc.smaller && (got.Lower.Replicas != 3 || got.Lower.Requests.CPU >= 250) {
				t.Errorf("at its turn it would be %s", words(got.Lower))
			}
		})
	}
}

// As many as the policy asks for come also where another one would help nobody.
func TestLeastNumberWaitsForNoCause(t *testing.T) {
	o, p := tooManyServers()
	for i := range o.Pods {
		o.Pods[i].Reading.Over = time.Minute
		o.Pods[i].Reading.APIServer.Webhooks = []model.Webhook{{Name: "slow", Calls: 10, Latency: model.Latency{Count: 10, Mean: 2 * time.Second, P99: 3 * time.Second}}}
	}
	p.Replicas.Min = 4
	if got := Decide(o, p); len(got.Causes) == 0 || got.Causes[0].CPU != model.CannotHelp || got.To.Replicas != 4 {
		t.Errorf("%s with the causes %+v: %s", verb(&got), got.Causes, Explain(&got))
	}
}

func TestAnotherReplicaCountIsRecorded(t *testing.T) {
	o, p := tooManyServers()
	p.Up, p.Replicas.Min = model.DryRun, 5
	first := Decide(o, p)
	o.Remember(first.Decided(start))
	if again := Decide(o, p); !first.News || again.News {
		t.Errorf("four servers are news: %t, and once more: %t", first.News, again.News)
	}
	o.Size.Replicas, o.Replicas = 4, 4
	o.Pods = append(o.Pods, o.Pods[0])
	if next := Decide(o, p); next.To.Replicas != 5 || !next.News {
		t.Errorf("%s: %s; news: %t", verb(&next), Explain(&next), next.News)
	}
}

// A pod that its node cannot resize does not affect the number of replicas.
func TestSizeIsRevertedAndReplicasStay(t *testing.T) {
	o, p := tooManyServers()
	before := o.Size
	o.Size = o.Size.With(model.Memory, 2<<30, 0)
	for i := range o.Pods {
		o.Pods[i].Size, o.Pods[i].Pending, o.Pods[i].Says = o.Size.Pod(), "Infeasible", "no room"
	}
	o.Remember(model.PastDecision{Decision: model.Up, From: before, To: o.Size, At: start})
	if got := Decide(o, p); got.Decision != model.Revert || got.To != before {
		t.Errorf("%s to %s: %s", verb(&got), words(got.To), Explain(&got))
	}
}

// Memory for those that run does not wait for a pod without a node; where it would replace them, it does.
func TestMemoryWaitsForAPodWithoutNodeWhereItReplacesPods(t *testing.T) {
	for _, replaced := range []bool{false, true} {
		o, p := tooManyServers()
		o.Replaced = replaced
		uses(&o.Pods[0], 50, 1000<<20, 1000<<20)
		o.Pods[2].Placed, o.Pods[2].Running, o.Pods[2].Ready, o.Pods[2].Pending = false, false, false, "Unschedulable"
		if got := Decide(o, p); (got.To.Limits.Memory > 1<<30) == replaced || got.To.Requests.Memory != 528<<20 {
			t.Errorf("where pods are replaced (%t): %s to %s: %s", replaced, verb(&got), words(got.To), Explain(&got))
		}
	}
}

// What has run, what nobody follows any more and what somebody else has asked for since does not go for want of a node.
func TestOnlyTheAddedReplicaIsRemovedWhenUnschedulable(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*model.Observed)
		goes   bool
	}{
		"it never came":               {func(*model.Observed) {}, true},
		"it has run":                  {func(o *model.Observed) { o.Added.Had = start.Add(-20 * time.Minute) }, false},
		"nobody knows whether it has": {func(o *model.Observed) { o.Added.Checked, o.Added.Good = true, true }, false},
		"somebody asks for four": {func(o *model.Observed) {
			o.Size.Replicas, o.Replicas, o.Asked, o.Pods = 4, 4, 4, append(o.Pods, o.Pods[0])
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			o, p := tooManyServers()
			two, smaller := o.Size, o.Size.With(model.Memory, 768<<20, 0)
			two.Replicas = 2
			o.Remember(model.PastDecision{Decision: model.Up, From: two, To: o.Size, At: start.Add(-30 * time.Minute)})
			o.Remember(model.PastDecision{Decision: model.Up, From: smaller, To: o.Size, At: start.Add(-20 * time.Minute)})
			o.Pods[2].Placed, o.Pods[2].Running, o.Pods[2].Ready, o.Pods[2].Pending = false, false, false, "Unschedulable"
			tc.change(o)
			if got := Decide(o, p); (got.Decision == model.Revert && got.To.Replicas == 2) != tc.goes || acts(&got) != tc.goes {
				t.Errorf("%s to %s: %s", verb(&got), words(got.To), Explain(&got))
			}
		})
	}
}
