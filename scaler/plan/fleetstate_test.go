package plan

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

func TestNeedsFleetState(t *testing.T) {
	size := model.Size{Requests: model.Amounts{CPU: 100, Memory: 100}, Limits: model.Amounts{Memory: 200}}
	proposed := func(r model.Resource, value int64) model.Plan {
		return model.Plan{Decision: model.Hold, Proposals: []model.Proposal{{Resource: r, Value: value}}}
	}
	for name, tc := range map[string]struct {
		plan model.Plan
		want bool
	}{
		"no change":            {model.Plan{Decision: model.NoChange}, false},
		"scale-down":           {model.Plan{Decision: model.Down}, false},
		"blocked scale-down":   {proposed(model.Memory, 150), false},
		"scale-up":             {model.Plan{Decision: model.Up, To: size}, true},
		"blocked scale-up":     {proposed(model.CPU, 101), true},
		"current CPU proposed": {proposed(model.CPU, 100), false},
		"another replica":      {model.Plan{Decision: model.Up, To: model.Size{Replicas: 3}}, false},
		"rollback":             {model.Plan{Decision: model.Revert}, true},
		"restart":              {model.Plan{Decision: model.Restart}, true},
		"restart is due":       {model.Plan{Debt: "GOMEMLIMIT"}, true},
	} {
		if got := NeedsFleetState(&model.Observed{Size: size}, &tc.plan); got != tc.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
	if !NeedsFleetState(&model.Observed{Replaced: true}, &model.Plan{}) {
		t.Error("got false for a workload whose pods are replaced")
	}
}

// Wherever NeedsFleetState is false, neither full nodes nor an exhausted disruption budget may change the plan.
func TestFleetStateChangesNoOtherPlan(t *testing.T) {
	const cases = 5000
	skipped, changed := 0, 0
	for seed := range uint64(cases) {
		o, p := randomCase(seed)
		d := dice{rand.New(rand.NewPCG(seed, 28))}
		if d.one(5) {
			o.Override.Amounts = model.Amounts{CPU: d.Int64N(4000), Memory: d.Int64N(4 << 30)}
		}
		o.Nodes, o.Moves, o.GroupMoves = nil, nil, nil
		loaded := withFleetState(d, o, p)
		without, with := Decide(o, p), Decide(loaded, p)
		same := reflect.DeepEqual(without, with)
		switch needed := NeedsFleetState(o, &without); {
		case !needed && !same:
			t.Fatalf("seed %d: NeedsFleetState is false, but the plan changes\nfrom %+v\nto   %+v", seed, without, with)
		case !needed:
			skipped++
		case !same:
			changed++
		}
	}
	if skipped < cases/20 || changed < cases/20 {
		t.Errorf("the cases are one-sided: %d need no fleet state, and it changes %d", skipped, changed)
	}
}

// withFleetState puts the pods on nodes and returns a copy of o that knows those nodes and many recent disruptions.
func withFleetState(d dice, o *model.Observed, p *model.Policy) *model.Observed {
	nodes := d.nodes(o.Size)
	for i := range nodes {
		if d.one(2) {
			nodes[i].Free = model.Amounts{}
		}
	}
	for i := range o.Pods {
		o.Pods[i].Node = nodes[i%len(nodes)].Name
	}
	p.GroupMoves, p.GroupWithin = 1, time.Hour
	loaded := *o
	loaded.Nodes = nodes
	loaded.Moves = slices.Repeat([]time.Time{o.Now}, d.IntN(2*p.FleetMoves+1))
	loaded.GroupMoves = slices.Repeat([]time.Time{o.Now}, d.IntN(2))
	return &loaded
}
