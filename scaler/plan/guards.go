package plan

import "github.com/metapilot/metapilot/scaler/model"

// guard holds a drafted decision, trims it, or lets it pass.
//
// How to add one: write guard_<name>.go with a function that looks at a draft, and nothing else; add its line to guards, and its name where
// TestGuardsAskInThisOrder has it; show in testdata/scenarios a decision that it holds, and one that it lets pass; add its row to
// docs/reference/clusterscaler.md. Its words say what is held, and until when if that is known. What is urgent passes unless acting would be wrong.
type guard struct {
	name  string
	judge func(*draft) model.Verdict
}

// guards in their order: first what people said, then what is known, then what would be worth it, then what is allowed, then what is possible, and
// at the very end whose turn it is: so whoever waits for a turn can use it.
var guards = []guard{
	{"mode", unlessManual(guardMode)},
	{"pause", unlessManual(guardPause)},
	{"freeze", unlessManual(guardFreeze)},
	{"owner", guardOwner},
	{"hpa", unlessManual(guardHPA)},
	{"probe", guardProbe},
	{"missing-data", guardMissingData},
	{"fleet-health", guardFleetHealth},
	{"cause", guardCause},
	{"tolerance", guardTolerance},
	{"cooldown", guardCooldown},
	{"step", unlessManual(guardStep)},
	{Bounds, unlessManual(guardBounds)},
	{"health", guardHealth},
	{underWay, guardUnderWay},
	{"watch", guardWatch},
	{"maintenance", guardMaintenance},
	{fleetBudget, guardFleetBudget},
	{"node-capacity", guardNodeCapacity},
	{admission, guardAdmission},
	{fleetDowns, guardFleetDowns},
}

// pass asks the guards until one holds, and adds what they say to what was said before.
func (d *draft) pass(said []model.Verdict) []model.Verdict {
	if said == nil {
		said = make([]model.Verdict, 0, len(guards))
	}
	for _, g := range guards {
		v := g.judge(d)
		v.Guard, v.Resource = g.name, d.resource
		said = append(said, v)
		if v.Held {
			break
		}
	}
	return said
}

var passed = model.Verdict{}

func hold(says string) model.Verdict { return model.Verdict{Held: true, Says: says} }
