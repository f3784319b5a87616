package record

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// lookback of decisions: to what was refused, and to the fleet's disruptive moves.
const lookback = time.Hour

// tomorrow is for how long a step down is looked back to, and a rescue, and what a kubelet refused.
const tomorrow = 24 * time.Hour

// Retention says which records of a component are kept.
type Retention struct {
	Keep   int // of each sort
	Share  int // of all sorts together: the component's part of what the whole fleet may have
	MaxAge time.Duration
}

// Limit is for how many records of one sort there is room among those up to an age, where the component has so many sorts. For a day the fleet has room for
// two: a hold and a dry run are of one sort, and each would be written again as soon as the other had pushed it out.
func (k Retention) Limit(sorts int, age time.Duration) int {
	least := 1
	if age <= tomorrow {
		least = 2
	}
	return min(k.Keep, max(least, k.Share/sorts))
}

// kind of records that are counted together.
type kind struct {
	component string
	sort      Category
}

// Expired are the records that need not be kept: without room, or too old. The newest of each sort always stays, and what decisions look back to.
func (k Retention) Expired(newestFirst []*v1alpha1.ScalingRecord, now time.Time) (expired []*v1alpha1.ScalingRecord) {
	seen, sorts, added := map[kind]int{}, sortsOf(newestFirst), map[string]*servers{}
	unsure := map[kind]bool{} // a newer one may still fail, and is of another sort then
	for _, r := range newestFirst {
		of, age := kind{r.Spec.Component, CategoryOf(r)}, now.Sub(r.Spec.DecidedAt.Time)
		if seen[of]++; added[of.component] == nil {
			added[of.component] = &servers{}
		}
		needed := added[of.component].need(r) || lookedBackTo(r, age)
		room := k.Limit(sorts[of.component], age)
		switch {
		case rescue(r, age):
			room = k.Keep
		case unsure[of] || matters(r, age):
			room = k.Limit(sorts[of.component], 0)
		}
		unsure[of] = r.Status.Phase == "" || r.Status.Phase == v1alpha1.PhaseDecided
		if n := seen[of]; n > 1 && !needed && (n > room || age > k.MaxAge) {
			expired = append(expired, r)
		}
	}
	return expired
}

// sortsOf is how many sorts of records each component has.
func sortsOf(all []*v1alpha1.ScalingRecord) map[string]int {
	seen, sorts := map[kind]bool{}, map[string]int{}
	for _, r := range all {
		if of := (kind{r.Spec.Component, CategoryOf(r)}); !seen[of] {
			seen[of] = true
			sorts[of.component]++
		}
	}
	return sorts
}

// Lingers tells whether a record of that age may stay while newer ones of its sort go.
func Lingers(r *v1alpha1.ScalingRecord, age time.Duration) bool {
	return lookedBackTo(r, age) || rescue(r, age)
}

func lookedBackTo(r *v1alpha1.ScalingRecord, age time.Duration) bool {
	return age < lookback && r.Spec.Disruptive || age < tomorrow && CategoryOf(r) != Nothing && downward(r.Spec.Decision)
}

// rescue of the last day: people ask for it the next morning, so that a fleet of any size has room for it.
func rescue(r *v1alpha1.ScalingRecord, age time.Duration) bool {
	return age < tomorrow && CategoryOf(r) == Resize && model.IsRescue(r.Spec.Source)
}

// regretCounts is the day in which a regret may come, and the week in which it makes the next step down riskier (package fleet).
const regretCounts = 8 * tomorrow

// matters still, so that it counts as one of today: its late check is to come, it was regretted lately, or it added an API server, which may be taken back at any time.
func matters(r *v1alpha1.ScalingRecord, age time.Duration) bool {
	switch r.Status.Phase {
	case v1alpha1.PhaseApplied, v1alpha1.PhaseEffective, v1alpha1.PhaseVerified, v1alpha1.PhaseDegraded:
		return !checkedLate(r) || more(r) > 0
	default:
		return r.Status.Phase == v1alpha1.PhaseRegretted && age < regretCounts
	}
}

func checkedLate(r *v1alpha1.ScalingRecord) bool {
	return slices.ContainsFunc(r.Status.Outcomes, func(o v1alpha1.Outcome) bool { return o.Check == late })
}

func downward(d v1alpha1.Decision) bool {
	return d == v1alpha1.DecisionDown || d == v1alpha1.DecisionRevert
}

// servers is what has to be known for long of the API servers that one component got.
type servers struct {
	awaited bool // nobody knows yet whether the last one helps
	useless int  // records of one that did not, and was taken back: the next one waits for that
}

func (s *servers) need(r *v1alpha1.ScalingRecord) (needed bool) {
	if !s.awaited && awaited(r) {
		s.awaited, needed = true, true
	}
	if n := more(r); s.useless == 0 && n < 0 || s.useless == 1 && n > 0 {
		s.useless, needed = s.useless+1, true
	}
	return needed
}

// more is how many API servers a change added; less than 0 if it took some back.
func more(r *v1alpha1.ScalingRecord) int32 {
	if CategoryOf(r) != Resize {
		return 0
	}
	return r.Spec.To.Replicas - r.Spec.From.Replicas
}

// awaited: it added an API server that has not had its late check. Without the record nobody would take it back, or wait with the next one.
func awaited(r *v1alpha1.ScalingRecord) bool {
	return more(r) > 0 && r.Status.Phase != v1alpha1.PhaseSuperseded && !checkedLate(r)
}

// Category is what was carried out. Records of each are counted by themselves, so that holds by the hour do not push out why a component has its size.
type Category uint8

// The sorts of records: nothing, another size but a smaller one, a step down, or a restart.
const (
	Nothing Category = iota
	Resize
	StepDown
	Restart
	Categories // how many there are
)

// CategoryOf a record.
func CategoryOf(r *v1alpha1.ScalingRecord) Category {
	switch {
	case r.Spec.DryRun, r.Spec.Decision == v1alpha1.DecisionHold, r.Status.Phase == v1alpha1.PhaseFailed:
		return Nothing
	case r.Spec.Decision == v1alpha1.DecisionRestart:
		return Restart
	case r.Spec.Decision == v1alpha1.DecisionDown:
		return StepDown
	}
	return Resize
}
