package report

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/replay"
)

// Difference compares the old and the new policy on recorded usage.
type Difference struct {
	// Wrong lists the problems of the new policy.
	Wrong      []string  `json:"wrong,omitempty"`
	From       time.Time `json:"from"`
	To         time.Time `json:"to"`
	Usage      string    `json:"usage"` // the source of the usage data
	Scalers    int       `json:"clusterScalers"`
	Components int       `json:"components"` // those with usage data
	Ruled      int       `json:"ruled"`      // components whose settings change
	Differing  int       `json:"differing"`  // components whose outcome changes
	Old        Totals    `json:"old"`
	New        Totals    `json:"new"`
	// Riskiest lists the differing components by risk. More counts those that are omitted.
	Riskiest []ComponentDifference `json:"riskiest"`
	More     int                   `json:"more"`
	// Unplayed lists the changed settings that are not simulated.
	Unplayed []string `json:"notReplayed,omitempty"`
	Unknown  []string `json:"unknown,omitempty"` // warnings about missing data and unmatched objects
}

// Totals sums up a simulation under one policy, the old or the new.
type Totals struct {
	CoreHours          float64         `json:"coreHours"` // requested, over all replicas
	GiBHours           float64         `json:"gibHours"`
	Kills              int             `json:"oomKills"`
	ShortMemorySeconds int64           `json:"shortOfMemorySeconds"` // downtime after OOM kills
	ShortCPUSeconds    int64           `json:"shortOfCPUSeconds"`    // time above the CPU request
	Up                 int             `json:"up"`
	Down               int             `json:"down"`
	Restarts           int             `json:"restarts"`
	Regrets            int             `json:"regrets"` // rollbacks of a scale-down
	DryRuns            int             `json:"dryRuns"`
	Holds              map[string]Hold `json:"holds,omitempty"` // blocked changes, by guard
}

// Hold is how often and how long one guard blocked a change.
type Hold struct {
	Times   int   `json:"times"`
	Seconds int64 `json:"seconds"`
}

// TotalsOf converts the totals of a replay.
func TotalsOf(t *replay.Totals) Totals {
	s := Totals{
		CoreHours: t.Requests.CoreHours(), GiBHours: t.Requests.GiBHours(), Kills: t.Kills,
		ShortMemorySeconds: int64(t.Short.Memory.Seconds()), ShortCPUSeconds: int64(t.Short.CPU.Seconds()),
		Up: t.Up, Down: t.Down, Restarts: t.Restarts, Regrets: t.Regrets, DryRuns: t.Would, Holds: map[string]Hold{},
	}
	for guard, h := range t.Holds {
		s.Holds[guard] = Hold{h.Times, int64(h.For.Seconds())}
	}
	return s
}

// Outcome is the result for one component under one policy.
type Outcome struct {
	Side                  // its totals; Side is an alias of Totals
	From   v1alpha1.Size  `json:"from"`
	To     v1alpha1.Size  `json:"to"`
	Lowest model.Amounts  `json:"-"`                  // the smallest size during the replay
	Killed time.Time      `json:"firstKill,omitzero"` // time of the first OOM kill
	Held   *BlockedChange `json:"held,omitempty"`     // the change that is blocked at the end
	Says   string         `json:"says"`               // a summary for users
}

// BlockedChange is a change that a guard blocks. Says is the guard's message.
type BlockedChange struct {
	Guard string        `json:"guard"`
	Says  string        `json:"says"`
	Wants v1alpha1.Size `json:"wants"` // the desired size
}

// ComponentDifference compares one component under both policies.
type ComponentDifference struct {
	Namespace string   `json:"namespace"`
	Scaler    string   `json:"clusterScaler"`
	Component string   `json:"component"`
	Packed    bool     `json:"packed,omitempty"` // it is meant to use more CPU than it requests
	Risks     []string `json:"risks,omitempty"`
	Old       Outcome  `json:"old"`
	New       Outcome  `json:"new"`
}

// Describe fills in the description of both outcomes, and the regressions of the new one.
func (d *ComponentDifference) Describe() {
	d.Old.Says, d.New.Says = d.Old.description(), d.New.description()
	for _, regression := range [...]struct {
		more int64
		noun string
	}{
		{int64(d.New.Kills - d.Old.Kills), "OOM kill"},
		{int64(d.New.Regrets - d.Old.Regrets), "rollback"}, {int64(d.New.Restarts - d.Old.Restarts), "restart"},
	} {
		if regression.more > 0 {
			d.Risks = append(d.Risks, render.Count(regression.more, "more "+regression.noun))
		}
	}
	if more := d.New.ShortCPUSeconds - d.Old.ShortCPUSeconds; more > 0 && !d.Packed {
		d.Risks = append(d.Risks, formatSeconds(more)+" longer above the CPU request")
	}
}

// Differs compares two outcomes, ignoring dry runs and blocked changes.
func (c *Outcome) Differs(o *Outcome) bool {
	a, b := c.Side, o.Side
	a.DryRuns, a.Holds, b.DryRuns, b.Holds = 0, nil, 0, nil
	return !reflect.DeepEqual(a, b) || plan.SizeOf(c.To) != plan.SizeOf(o.To)
}

// description summarizes the sizes and the OOM kills.
func (c *Outcome) description() string {
	text, initial, final := "", plan.SizeOf(c.From), plan.SizeOf(c.To)
	for _, r := range [...]model.Resource{model.Memory, model.MemoryRequest, model.CPU} {
		from, to := initial.Amount(r), final.Amount(r)
		if from == 0 && to == 0 || r == model.MemoryRequest && from == to {
			continue
		}
		if text != "" {
			text += ", "
		}
		text += string(r) + " " + model.FormatAmount(r, from)
		if from != to {
			text += " -> " + model.FormatAmount(r, to)
		}
		if lowest := c.Lowest.Of(r); r != model.MemoryRequest && lowest < min(from, to) {
			text += " (lowest " + model.FormatAmount(r, lowest) + ")"
		}
	}
	if c.Kills > 0 {
		text += fmt.Sprintf("; %s, first at %s", render.Count(c.Kills, "OOM kill"), formatTime(c.Killed))
	}
	return text
}

// Riskier sorts by added OOM kills, downtime, rollbacks, CPU shortage and restarts, then by the change in requests.
func Riskier(a, b *ComponentDifference) int {
	return cmp.Or(slices.Compare(b.regressions(), a.regressions()), cmp.Compare(b.magnitude(), a.magnitude()),
		cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Scaler, b.Scaler), cmp.Compare(a.Component, b.Component))
}

// regressions returns by how much each measure of harm has grown, the most serious first.
func (d *ComponentDifference) regressions() []int64 {
	cpuShortage := d.New.ShortCPUSeconds - d.Old.ShortCPUSeconds
	if d.Packed {
		cpuShortage = 0
	}
	return []int64{
		max(0, int64(d.New.Kills-d.Old.Kills)), max(0, d.New.ShortMemorySeconds-d.Old.ShortMemorySeconds),
		max(0, int64(d.New.Regrets-d.Old.Regrets)), max(0, cpuShortage), max(0, int64(d.New.Restarts-d.Old.Restarts)),
	}
}

// magnitude returns the absolute change in requests, in core-hours.
func (d *ComponentDifference) magnitude() float64 {
	return math.Abs(d.New.CoreHours-d.Old.CoreHours) + math.Abs(d.New.GiBHours-d.Old.GiBHours)/gibPerCore
}
