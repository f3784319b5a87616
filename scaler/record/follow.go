package record

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

// The checks of what came of a change.
const (
	early = "early"
	late  = "late"
	watch = "watch" // of a step down, until it is taken back
)

// NextStatus is what is to be said of a record now, and when to look again; zero for never. Unchanged, it is what was said already.
func NextStatus(r *v1alpha1.ScalingRecord, o *model.Observed, p *model.Policy) (v1alpha1.ScalingRecordStatus, time.Duration) {
	f := follower{spec: &r.Spec, status: *r.Status.DeepCopy(), o: o, p: p}
	switch f.status.Phase {
	case "", v1alpha1.PhaseDecided:
		f.carriedOut()
	case v1alpha1.PhaseFailed: // what failed may have arrived all the same
		if f.stored() && r.Spec.DecidedAt.After(o.Carried.At) {
			f.carriedOut()
		}
	case v1alpha1.PhaseApplied:
		if !f.takenBack() {
			f.effect()
		}
	case v1alpha1.PhaseEffective, v1alpha1.PhaseVerified, v1alpha1.PhaseDegraded:
		if !f.takenBack() {
			f.outcome()
		}
	default: // nothing is awaited of the others
	}
	return f.status, f.again
}

type follower struct {
	spec   *v1alpha1.ScalingRecordSpec
	status v1alpha1.ScalingRecordStatus
	o      *model.Observed
	p      *model.Policy
	again  time.Duration
}

// carriedOut: the scaler that wrote the record may have ended before it could say that it did the rest.
func (f *follower) carriedOut() {
	switch {
	case f.spec.DryRun:
		f.status.Phase, f.status.Message = v1alpha1.PhaseDryRun, "not applied because the mode is DryRun"
	case f.spec.Decision == v1alpha1.DecisionHold:
		f.status.Phase, f.status.Message = v1alpha1.PhaseHeld, f.spec.Reason
	case f.repeated():
		f.status.Phase, f.status.Message = v1alpha1.PhaseFailed, "the size was not written; a later decision repeated this one"
	case f.stored():
		f.status.Phase, f.status.Message = v1alpha1.PhaseApplied, "the size was written; waiting for the pods to be resized"
		f.effect()
	case f.o.Now.Sub(f.spec.DecidedAt.Time) > abandoned:
		f.status.Phase, f.status.Message = v1alpha1.PhaseFailed, "the decision was not applied within a minute"
	default:
		f.again = abandoned
	}
}

// repeated reports whether a later decision started from the same size, which shows that this one never changed it.
func (f *follower) repeated() bool {
	later := &f.o.Carried
	return f.spec.Decision != v1alpha1.DecisionRestart && later.At.Sub(f.spec.DecidedAt.Time) > time.Second && later.From == f.sizeOf(f.spec.From)
}

// stored: what was decided is there.
func (f *follower) stored() bool {
	if f.spec.Decision == v1alpha1.DecisionRestart {
		return !f.o.Restarted.Before(f.spec.DecidedAt.Truncate(time.Second))
	}
	return f.stands()
}

// stands: what was decided is there still. A number of pods stands whatever each of them gets, and the other way round.
func (f *follower) stands() bool {
	from, to := f.sizeOf(f.spec.From), f.sizeOf(f.spec.To)
	if from.Requests.CPU == to.Requests.CPU && f.aboutMemory() { // A later change of CPU does not undo it.
		from.Requests.CPU, to.Requests.CPU = f.o.Size.Requests.CPU, f.o.Size.Requests.CPU
	}
	counts := from.Replicas != to.Replicas
	sizes := !counts || from.Pod() != to.Pod()
	return (!counts || to.Replicas == f.o.Size.Replicas) && (!sizes || to.Pod() == f.o.Size.Pod())
}

// sizeOf is a size that the record tells, to be compared with the present one.
func (f *follower) sizeOf(s v1alpha1.Size) model.Size {
	return convert.SizeFromAPI(s).ComparableTo(f.o.Size)
}

// abandoned is how long a decision may take to be carried out.
const abandoned = time.Minute

// effect: all containers run with the size, or another size has come in between.
func (f *follower) effect() {
	if f.superseded() {
		f.status.Phase, f.status.Message = v1alpha1.PhaseSuperseded, "a newer decision replaced this one before it took effect"
		return
	}
	if why := PendingReason(f.o); why != "" {
		f.status.Message = why
		return
	}
	if f.spec.Decision == v1alpha1.DecisionRestart && f.o.Restarting {
		f.status.Message = "waiting for the rolling restart to finish"
		return
	}
	now := metav1.NewMicroTime(f.o.Now)
	f.status.Phase, f.status.EffectiveAt, f.status.Message = v1alpha1.PhaseEffective, &now, "all pods are running with the new size"
	if f.outgrown() {
		f.status.Message = "all pods are running, with the size from a later decision"
	}
	f.status.DecisionToEffectMilliseconds = new(now.Sub(f.spec.DecidedAt.Time).Milliseconds())
	if f.spec.SignalAt != nil {
		f.status.SignalToEffectMilliseconds = new(now.Sub(f.spec.SignalAt.Time).Milliseconds())
	}
	f.outcome()
}

// superseded: another size was decided since. A pod that was added is awaited all the same.
func (f *follower) superseded() bool {
	return f.spec.Decision != v1alpha1.DecisionRestart && !f.stands() && !f.outgrown()
}

// outgrown: it added a pod, which is there still, and what each of them was to get is another size by now.
func (f *follower) outgrown() bool {
	from, to := f.sizeOf(f.spec.From), f.sizeOf(f.spec.To)
	return f.spec.Decision == v1alpha1.DecisionUp && from.Replicas < to.Replicas && to.Replicas == f.o.Size.Replicas && !f.stands()
}

// takenBack: while the step down was in doubt, another decision has undone it.
func (f *follower) takenBack() bool {
	back := &f.o.Carried
	down := model.Decided{Decision: model.Decision(f.spec.Decision), From: f.sizeOf(f.spec.From), To: f.sizeOf(f.spec.To)}
	had := f.status.EffectiveAt
	if !back.Undoes(&down) || back.To != f.o.Size || back.At.Before(f.spec.DecidedAt.Time) || had != nil && back.At.After(had.Add(f.doubt())) {
		return false
	}
	says := fmt.Sprintf("rolled back at %s; the rollback's "+
		"ScalingRecord has the reason", back.At.UTC().Format(time.TimeOnly))
	f.status.Phase, f.status.Message = v1alpha1.PhaseRegretted, says
	f.status.Outcomes = append(f.status.Outcomes, v1alpha1.Outcome{Check: watch, At: metav1.NewTime(f.o.Now), OOMKills: f.killed(), Says: says})
	return true
}

// doubt is for how long growth shows that the step down was wrong: as long as it is watched, and until the late check if something was killed at the smaller size,
// for the load that needs more may come only on the next morning.
func (f *follower) doubt() time.Duration {
	if f.kills() > 0 {
		return max(f.p.Watch, f.p.LateCheck)
	}
	return f.p.Watch
}

// killed counts all kills since the decision.
func (f *follower) killed() (n int32) {
	for _, k := range f.o.Kills {
		if !k.At.Before(f.spec.DecidedAt.Truncate(time.Second)) {
			n++
		}
	}
	return n
}

// PendingReason says which pod does not run with the decided size yet, and why; empty if all do.
func PendingReason(o *model.Observed) string {
	live, each := int64(0), o.Size.Pod()
	for i := range o.Pods {
		pod := &o.Pods[i]
		if pod.Terminating {
			continue
		}
		if why := lacking(pod, each); why != "" {
			return why
		}
		live++
	}
	switch n := o.Size.Replicas; {
	case live == 0:
		return "the component has no pods"
	case n > live:
		return fmt.Sprintf("only %d of %d pods exist", live, n)
	case n > 0 && n < live:
		return fmt.Sprintf("%d pods exist; waiting for the scale-down to %d", live, n)
	}
	return ""
}

// lacking says why a pod does not run with its size; empty if it does.
func lacking(pod *model.Pod, each model.Size) string {
	switch {
	case !pod.Placed && pod.Pending != "":
		return fmt.Sprintf("%s is unschedulable: %s", pod.Name, pod.Says)
	case pod.Pending != "":
		return pendingResize(pod)
	case pod.Actual != each:
		return pod.Name + " still has " + differing(pod.Actual, each)
	case pod.Size != each:
		return pod.Name + " has not been resized yet"
	case !pod.Running:
		return pod.Name + " is not running"
	}
	return ""
}

// pendingResize explains why a scheduled pod has not been resized.
func pendingResize(pod *model.Pod) string {
	switch {
	case pod.Refused:
		return fmt.Sprintf("admission rejected the resize of %s: %s", pod.Name, pod.Says)
	case pod.Pending == corev1.PodReasonInfeasible:
		return fmt.Sprintf("%s cannot be resized on its node (Infeasible): %s", pod.Name, pod.Says)
	case pod.Pending == corev1.PodReasonDeferred:
		return fmt.Sprintf("the resize of %s is waiting for free capacity on its node (Deferred): %s", pod.Name, pod.Says)
	}
	return fmt.Sprintf("the kubelet cannot apply the resize of %s: %s", pod.Name, pod.Says)
}

// differing is what a size has where it is not the wanted one, in words.
func differing(have, want model.Size) string {
	for _, r := range [...]model.Resource{model.Memory, model.CPU, model.MemoryRequest} {
		if a, b := have.Amount(r), want.Amount(r); a != b && (r != model.MemoryRequest || a > 0 && b > 0) {
			return fmt.Sprintf("%s of %s, not %s", model.Short(r, a), r, model.Short(r, b))
		}
	}
	return "its previous size"
}

// outcome looks twice: whether the component was killed again at this size, and whether it is ready.
func (f *follower) outcome() {
	kills := f.kills()
	if kills > 0 && f.spec.Decision == v1alpha1.DecisionUp {
		check := early
		if f.looked(early) {
			check = late
		}
		f.say(check, kills)
		f.status.Phase, f.status.Message = v1alpha1.PhaseEscalated, "the scale-up was insufficient: OOM-killed again "+
			"at the new size"
		return
	}
	if !f.raisedAgain() {
		f.check(kills)
	}
}

// check makes the early and the late check when they are due.
func (f *follower) check(kills int32) {
	effect := f.status.EffectiveAt.Time
	for _, check := range []struct {
		name string
		at   time.Time
	}{{early, effect.Add(f.p.EarlyCheck)}, {late, effect.Add(f.p.LateCheck)}} {
		switch {
		case f.looked(check.name):
		case f.o.Now.Before(check.at):
			f.again = check.at.Sub(f.o.Now)
			return
		case check.name == early && (f.unread() || f.unmeasured()) && f.o.Now.Before(effect.Add(f.p.LateCheck)):
			return // until the symptom can be measured
		case f.probeFailedBefore(check.at):
			f.again = probeRecheck
			return
		default:
			f.status.Phase = v1alpha1.PhaseVerified
			if !f.say(check.name, kills) {
				f.status.Phase = v1alpha1.PhaseDegraded
			}
		}
	}
}

func (f *follower) looked(check string) bool {
	return slices.ContainsFunc(f.status.Outcomes, func(o v1alpha1.Outcome) bool { return o.Check == check })
}

// kills at the decided limit since it took effect; their times are in whole seconds. Those at another limit say nothing about this decision, and
// no kill does about CPU.
func (f *follower) kills() (n int32) {
	if !f.aboutMemory() {
		return 0
	}
	limit := convert.SizeFromAPI(f.spec.To).Limits.Memory
	for _, k := range f.o.Kills {
		if !k.At.Before(f.status.EffectiveAt.Truncate(time.Second)) && k.Limit == limit && k.AtLimit() {
			n++
		}
	}
	return n
}

// aboutMemory: the decision changed the memory limit.
func (f *follower) aboutMemory() bool {
	return convert.SizeFromAPI(f.spec.To).Limits.Memory != convert.SizeFromAPI(f.spec.From).Limits.Memory
}

// say notes what a check has found, and whether that is good.
func (f *follower) say(check string, kills int32) (good bool) {
	var says []string
	switch {
	case kills > 0:
		says = append(says, fmt.Sprintf("%d OOM kills at this size", kills))
	case f.aboutMemory() && !f.outgrown():
		says = append(says, "no OOM kill at this size")
	}
	good = kills == 0
	if why := f.vain(); why != "" && check == early {
		good, says = false, append(says, why)
	}
	if symptoms := append(f.unready(), f.symptoms(check)...); len(symptoms) > 0 {
		good, says = false, append(says, symptoms...)
	}
	if len(says) == 0 {
		says = append(says, "all pods are ready")
	}
	o := v1alpha1.Outcome{Check: check, At: metav1.NewTime(f.o.Now), OOMKills: kills, Good: good, Says: strings.Join(says, "; ")}
	if !f.looked(check) {
		f.status.Outcomes, f.status.Message = append(f.status.Outcomes, o), o.Says
	}
	return good
}

// unread: it was for requests that found no seat, and nobody knows whether they do now.
func (f *follower) unread() bool {
	_, known := f.o.Unserved()
	return f.spec.Unserved != nil && !known
}

// vain: another API server was added for requests that found no seat, and about as many still do.
func (f *follower) vain() string {
	if f.spec.Unserved == nil || !f.o.StillUnserved(f.spec.Unserved.MilliValue()) {
		return ""
	}
	now, _ := f.o.Unserved()
	before := f.spec.Unserved.MilliValue()
	return fmt.Sprintf("the added API server did not help: %.1f requests per second are queued or rejected with 429, "+
		"compared with %.1f before; set goaway-chance in spec.apiServer.extraArgs to rebalance "+
		"client connections", float64(now)/1000, float64(before)/1000)
}
