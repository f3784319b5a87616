package forecast

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	scalerreport "github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/simulate"
)

// transientGuards are the cluster-scaler's safety checks that only delay a resize, so they are not reported.
var transientGuards = []string{"tolerance", "cooldown", "step", "under-way", "watch", "missing-data"}

// toleratedCPUShortage is the extra time above the CPU request that is not reported, in seconds: 1% of a week.
const toleratedCPUShortage = 6000

// scalerEffects returns the effects on a ClusterScaler's components, from simulations of both Git revisions.
func scalerEffects(replayed *simulate.ScalerDifference, sizes map[string]componentSize) (effects []report.Effect) {
	for i := range replayed.Ruled { // the components whose settings change
		d := &replayed.Ruled[i]
		blocked := ""
		if !replayed.Abandoned { // The new revision still has the ClusterScaler.
			blocked = newlyBlocked(d)
		}
		if e, affected := componentEffect(d, sizes[d.Component].pods, blocked); affected {
			effects = append(effects, e)
		}
	}
	if len(effects) == 0 && len(replayed.Ruled) > len(replayed.Unknown) && !replayed.Abandoned {
		effects = append(effects, report.Effect{Kind: report.Unaffected})
	}
	for i := range effects {
		effects[i].Replayed = true
	}
	return effects
}

// componentEffect returns the riskiest effect on a component. blocked describes its newly blocked change, if any.
func componentEffect(d *scalerreport.ComponentDifference, pods int, blocked string) (e report.Effect, affected bool) {
	old, next := plan.SizeOf(d.Old.To), plan.SizeOf(d.New.To) // the sizes at the end of each simulation
	perPod := report.Amounts{MilliCPU: next.Requests.CPU - old.Requests.CPU, Bytes: next.Requests.Memory - old.Requests.Memory}
	reasons := slices.Clone(d.Risks)
	if blocked != "" {
		reasons = append(reasons, blocked)
	}
	e = report.Effect{
		Component: d.Component, Old: formatSize(old, next), New: formatSize(next, old),
		Adds: perPod.Times(int64(pods)), Says: strings.Join(reasons, "; "),
	}
	switch {
	case d.New.Restarts > d.Old.Restarts:
		e.Kind, e.Pods = report.Restarted, pods
	case underProvisioned(d):
		e.Kind = report.Starved
	case blocked != "":
		e.Kind = report.Held
	case old == next:
		return e, false
	case isScaleUp(old, next):
		e.Kind = report.Grown
	default:
		e.Kind = report.Shrunk
	}
	return e, true
}

// underProvisioned reports whether the new revision causes more OOM kills, rollbacks (Regrets) or CPU shortage.
func underProvisioned(d *scalerreport.ComponentDifference) bool {
	return d.New.Kills > d.Old.Kills || d.New.Regrets > d.Old.Regrets ||
		!d.Packed && d.New.ShortCPUSeconds-d.Old.ShortCPUSeconds > toleratedCPUShortage
}

// newlyBlocked describes a change that a guard blocks at the end of the replay, but only under the new revision.
func newlyBlocked(d *scalerreport.ComponentDifference) string {
	blocked := d.New.Held // the blocked resize: Wants is the desired size, and Says the guard's message
	if blocked == nil || slices.Contains(transientGuards, blocked.Guard) || d.Old.Held != nil && d.Old.Held.Guard == blocked.Guard {
		return ""
	}
	message := fmt.Sprintf("%s (guard %s)", blocked.Says, blocked.Guard)
	desiredSize, actualSize := plan.SizeOf(blocked.Wants), plan.SizeOf(d.New.To)
	desired := formatSize(desiredSize, actualSize)
	if blocked.Wants != (v1alpha1.Size{}) && desired != formatSize(actualSize, desiredSize) {
		return "desired " + desired + ": " + message
	}
	return message
}

// isScaleUp reports whether a size grows on balance, counting one core as 4 GiB. The memory limit counts only if the
// request is unchanged.
func isScaleUp(old, next model.Size) bool {
	millicores := next.Amount(model.CPU) - old.Amount(model.CPU)
	memory := cmp.Or(next.Requests.Memory-old.Requests.Memory, next.Limits.Memory-old.Limits.Memory)
	return millicores+memory>>22 > 0 // The shift divides by 4 MiB, the equivalent of a millicore.
}

// formatSize prints the amounts that the cluster-scaler controls. It adds the memory request if other's differs.
func formatSize(s, other model.Size) string {
	var parts []string
	for _, r := range [...]model.Resource{model.CPU, model.Memory, model.MemoryRequest} {
		if amount := s.Amount(r); amount > 0 && (r != model.MemoryRequest || amount != other.Requests.Memory) {
			name := strings.ReplaceAll(string(r), "-", " ")
			if r == model.Memory && s.Limits.Memory > 0 {
				name = "memory limit"
			}
			parts = append(parts, name+" "+model.FormatAmount(r, amount))
		}
	}
	return strings.Join(parts, ", ")
}
