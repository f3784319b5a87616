package report

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/replay"
)

// Difference is what another policy would have done in the past, beside the one that there was.
type Difference struct {
	// Wrong is what is wrong with the other policy: it comes first, for some of it may not do what was meant.
	Wrong      []string  `json:"wrong,omitempty"`
	From       time.Time `json:"from"`
	To         time.Time `json:"to"`
	Usage      string    `json:"usage"` // where it is from
	Scalers    int       `json:"clusterScalers"`
	Components int       `json:"components"` // of which enough is known
	Ruled      int       `json:"ruled"`      // of them, those that another policy holds for
	Differing  int       `json:"differing"`  // of them, those with which something else would have happened
	Old        Side      `json:"old"`
	New        Side      `json:"new"`
	// Riskiest of the differing ones come first; More are left out.
	Riskiest []ComponentDifference `json:"riskiest"`
	More     int                   `json:"more"`
	// Unplayed is what the other policy changes, and what no replay follows.
	Unplayed []string `json:"notReplayed,omitempty"`
	Unknown  []string `json:"unknown,omitempty"`
}

// Side is what one policy comes to.
type Side struct {
	CoreHours          float64         `json:"coreHours"` // requested, over all replicas
	GiBHours           float64         `json:"gibHours"`
	Kills              int             `json:"oomKills"`
	ShortMemorySeconds int64           `json:"shortOfMemorySeconds"` // for which a container was down for want of memory
	ShortCPUSeconds    int64           `json:"shortOfCPUSeconds"`    // for which more was used than requested
	Up                 int             `json:"up"`
	Down               int             `json:"down"`
	Restarts           int             `json:"restarts"`
	Regrets            int             `json:"regrets"`
	DryRuns            int             `json:"dryRuns"`
	Holds              map[string]Hold `json:"holds,omitempty"`
}

// Hold is what one guard held.
type Hold struct {
	Times   int   `json:"times"`
	Seconds int64 `json:"seconds"`
}

// SideOf totals.
func SideOf(t *replay.Totals) Side {
	s := Side{
		CoreHours: t.Requests.CoreHours(), GiBHours: t.Requests.GiBHours(), Kills: t.Kills, ShortMemorySeconds: int64(t.Short.Memory.Seconds()),
		ShortCPUSeconds: int64(t.Short.CPU.Seconds()), Up: t.Up, Down: t.Down, Restarts: t.Restarts, Regrets: t.Regrets, DryRuns: t.Would, Holds: map[string]Hold{},
	}
	for guard, h := range t.Holds {
		s.Holds[guard] = Hold{h.Times, int64(h.For.Seconds())}
	}
	return s
}

// Course of one component by one policy.
type Course struct {
	Side
	From   v1alpha1.Size `json:"from"`
	To     v1alpha1.Size `json:"to"`
	Lowest model.Amounts `json:"-"` // steered amounts that it has had
	Killed time.Time     `json:"firstKill,omitzero"`
	Held   *Standing     `json:"held,omitempty"` // at the end
	Says   string        `json:"says"`
}

// Standing is what a guard holds.
type Standing struct {
	Guard string        `json:"guard"`
	Says  string        `json:"says"`
	Wants v1alpha1.Size `json:"wants"` // the size that it would have without it
}

// ComponentDifference is one component by both.
type ComponentDifference struct {
	Namespace string   `json:"namespace"`
	Scaler    string   `json:"clusterScaler"`
	Component string   `json:"component"`
	Risks     []string `json:"risks,omitempty"`
	Old       Course   `json:"old"`
	New       Course   `json:"new"`
}

// Words fills in what both would have done, and what is worse with the new one.
func (d *ComponentDifference) Words() {
	d.Old.Says, d.New.Says = d.Old.words(), d.New.words()
	for _, one := range [...]struct {
		more int64
		what string
	}{
		{int64(d.New.Kills - d.Old.Kills), "OOM kill"}, {int64(d.New.Regrets - d.Old.Regrets), "rollback"}, {int64(d.New.Restarts - d.Old.Restarts), "restart"},
	} {
		if one.more > 0 {
			d.Risks = append(d.Risks, render.Count(one.more, "more "+one.what))
		}
	}
	if more := d.New.ShortCPUSeconds - d.Old.ShortCPUSeconds; more > 0 {
		d.Risks = append(d.Risks, formatSeconds(more)+" longer above the CPU request")
	}
}

// Differs tells whether anything else was done, and not only told or held.
func (c *Course) Differs(o *Course) bool {
	a, b := c.Side, o.Side
	a.DryRuns, a.Holds, b.DryRuns, b.Holds = 0, nil, 0, nil
	return !reflect.DeepEqual(a, b) || plan.SizeOf(c.To) != plan.SizeOf(o.To)
}

// words are the size that it came to, and how.
func (c *Course) words() string {
	text, began, ended := "", plan.SizeOf(c.From), plan.SizeOf(c.To)
	for _, r := range [...]model.Resource{model.Memory, model.MemoryRequest, model.CPU} {
		from, to := began.Steered(r), ended.Steered(r)
		if from == 0 && to == 0 || r == model.MemoryRequest && from == to {
			continue
		}
		if text != "" {
			text += ", "
		}
		if text += string(r) + " " + model.Short(r, from); from != to {
			text += " -> " + model.Short(r, to)
		}
		if least := c.Lowest.Of(r); r != model.MemoryRequest && least < min(from, to) {
			text += " (lowest " + model.Short(r, least) + ")"
		}
	}
	if c.Kills > 0 {
		text += fmt.Sprintf("; %s, first at %s", render.Count(c.Kills, "OOM kill"), formatTime(c.Killed))
	}
	return text
}

// Riskier orders differences: what kills more comes first, then what is taken back, what is short of CPU, what restarts, and then what moves most.
func Riskier(a, b *ComponentDifference) int {
	worse := func(d *ComponentDifference, of func(*Side) int64) int64 {
		return max(of(&d.New.Side)-of(&d.Old.Side), 0)
	}
	for _, of := range [...]func(*Side) int64{
		func(s *Side) int64 { return int64(s.Kills) }, func(s *Side) int64 { return s.ShortMemorySeconds }, func(s *Side) int64 { return int64(s.Regrets) },
		func(s *Side) int64 { return s.ShortCPUSeconds }, func(s *Side) int64 { return int64(s.Restarts) },
	} {
		if order := cmp.Compare(worse(b, of), worse(a, of)); order != 0 {
			return order
		}
	}
	return cmp.Or(cmp.Compare(b.moves(), a.moves()), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Scaler, b.Scaler), cmp.Compare(a.Component, b.Component))
}

// moves is how much is requested more or less, in core-hours.
func (d *ComponentDifference) moves() float64 {
	return math.Abs(d.New.CoreHours-d.Old.CoreHours) + math.Abs(d.New.GiBHours-d.Old.GiBHours)/gibPerCore
}
