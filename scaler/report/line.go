package report

import (
	"cmp"
	"math"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// line is one row of a summary table. It sums up the components of one namespace, component name or label value.
type line struct {
	name                                          string
	seen                                          map[*tenant]bool
	components                                    int
	requested                                     model.Size
	applied, pending, blocked                     change
	rollbacks, escalated, degraded, failed, kills int
	dryRunRescues                                 int
}

func newLine(name string) *line { return &line{name: name, seen: map[*tenant]bool{}} }

func (l *line) count(comp *component) {
	l.seen[comp.tenant] = true
	if comp.name != "" {
		l.components++
	}
}

func (l *line) toAPI() v1alpha1.ReportLine {
	return v1alpha1.ReportLine{
		Name: truncate(l.name), Tenants: int32(len(l.seen)), Components: int32(l.components), Requested: plan.SizeToAPI(l.requested),
		Done: l.applied.toAPI(), Would: l.pending.toAPI(), Held: l.blocked.toAPI(),
		Regrets: int32(l.rollbacks), Escalated: int32(l.escalated), Degraded: int32(l.degraded),
		Failed: int32(l.failed), OOMKills: int32(l.kills), DryRunRescues: int32(l.dryRunRescues),
	}
}

// byMagnitude sorts lines with the largest changes first, and then by name.
func byMagnitude(a, b *line) int {
	return cmp.Or(cmp.Compare(b.magnitude(), a.magnitude()), cmp.Compare(a.name, b.name))
}

// magnitude returns the sum of all additions and savings, in cores.
func (l *line) magnitude() float64 {
	sum := 0.0
	for _, c := range [...]*change{&l.applied, &l.pending, &l.blocked} {
		sum += coreEquivalent(c.added) + coreEquivalent(c.saved)
	}
	return sum
}

// gibPerCore converts memory to cores for ranking. It is the ratio of common general-purpose machines.
const gibPerCore = 4

// coreEquivalent converts a size's requests to cores. Limits only break ties.
func coreEquivalent(s model.Size) float64 {
	inCores := func(a model.Amounts) float64 { return float64(a.CPU)/1000 + float64(a.Memory)/(gibPerCore<<30) }
	return inCores(s.Requests) + inCores(s.Limits)/1e6
}

// change counts resizes and restarts, and sums the resources that they add and save.
type change struct {
	up, down, restarts int
	added, saved       model.Size
}

func (c *change) add(o change) {
	c.up, c.down, c.restarts = c.up+o.up, c.down+o.down, c.restarts+o.restarts
	c.added, c.saved = addPods(c.added, o.added, 1), addPods(c.saved, o.saved, 1)
}

// setResize sets what a resize of all pods adds and saves. A request that was unset before counts in full. A limit that
// was unset before is ignored, as is any amount that is unset afterwards.
func (c *change) setResize(from, to model.Size, pods int64) {
	before, after := amounts(&from), amounts(&to)
	added, saved := amounts(&c.added), amounts(&c.saved)
	for i := range before {
		isLimit := before[i] == &from.Limits.CPU || before[i] == &from.Limits.Memory
		switch {
		case *before[i] == 0 && isLimit || *after[i] == 0: // ignored
		case *after[i] > *before[i]:
			*added[i] = saturatingMul(*after[i]-*before[i], pods)
		default:
			*saved[i] = saturatingMul(*before[i]-*after[i], pods)
		}
	}
}

// addReplicaChange records added or removed pods, if both sizes have a replica count.
func (c *change) addReplicaChange(from, to model.Size) {
	if from.Replicas == 0 || to.Replicas == 0 {
		return
	}
	c.added = addPods(c.added, to, max(to.Replicas-from.Replicas, 0))
	c.saved = addPods(c.saved, from, max(from.Replicas-to.Replicas, 0))
}

func (c *change) toAPI() v1alpha1.ReportChange {
	return v1alpha1.ReportChange{
		Changes: int32(c.up + c.down + c.restarts), Up: int32(c.up), Down: int32(c.down), Restarts: int32(c.restarts),
		Added: plan.SizeToAPI(c.added), Saved: plan.SizeToAPI(c.saved),
	}
}

func grows(from, to model.Size) bool {
	return to.Amount(model.CPU) > from.Amount(model.CPU) || to.Amount(model.Memory) > from.Amount(model.Memory) ||
		to.Requests.Memory > from.Requests.Memory || to.ComparableTo(from).Replicas > from.Replicas
}

func amounts(s *model.Size) [4]*int64 {
	return [...]*int64{&s.Requests.CPU, &s.Requests.Memory, &s.Limits.CPU, &s.Limits.Memory}
}

// addPods returns sum plus size times pods, without overflowing.
func addPods(sum, size model.Size, pods int64) model.Size {
	into, more := amounts(&sum), amounts(&size)
	for i := range into {
		if add := saturatingMul(*more[i], pods); *into[i] > math.MaxInt64-add {
			*into[i] = math.MaxInt64
		} else {
			*into[i] += add
		}
	}
	return sum
}

// saturatingMul does not overflow, even for an absurd size in a manifest.
func saturatingMul(amount, n int64) int64 {
	if n > 0 && amount > math.MaxInt64/n {
		return math.MaxInt64
	}
	return amount * n
}

// maxTextBytes limits text that is copied from objects, so that any fleet's report fits in a FleetReport.
const maxTextBytes = 200

func truncate(text string) string {
	if len(text) <= maxTextBytes {
		return text
	}
	end := maxTextBytes
	for end > 0 && text[end]&0xC0 == 0x80 { // UTF-8 continuation byte
		end--
	}
	return text[:end] + "..."
}
