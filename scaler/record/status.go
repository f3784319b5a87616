package record

import (
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

// Values of Outcome.Check.
const (
	earlyCheck    = "early"
	lateCheck     = "late"
	rollbackCheck = "watch"
)

// NextStatus returns the record's status given the current state of its component, and when to call it again. Zero
// means that only a change of that state matters.
func NextStatus(r *v1alpha1.ScalingRecord, o *model.Observed, p *model.Policy) (v1alpha1.ScalingRecordStatus, time.Duration) {
	t := tracker{spec: &r.Spec, status: *r.Status.DeepCopy(), obs: o, policy: p}
	t.from = convert.SizeFromAPI(r.Spec.From).ComparableTo(o.Size)
	t.to = convert.SizeFromAPI(r.Spec.To).ComparableTo(o.Size)
	switch t.status.Phase {
	case "", v1alpha1.PhaseDecided:
		t.checkApplied()
	case v1alpha1.PhaseFailed: // a write that timed out may have succeeded
		if t.isApplied() && r.Spec.DecidedAt.After(o.LastChange().At) {
			t.checkApplied()
		}
	case v1alpha1.PhaseApplied:
		t.unlessRolledBack(t.checkEffective)
	case v1alpha1.PhaseEffective, v1alpha1.PhaseVerified, v1alpha1.PhaseDegraded:
		t.unlessRolledBack(t.checkOutcome)
	default: // the other phases are final
	}
	return t.status, t.recheck
}

// tracker computes the next status of one ScalingRecord from the current state of its component.
type tracker struct {
	spec     *v1alpha1.ScalingRecordSpec
	status   v1alpha1.ScalingRecordStatus
	from, to model.Size
	obs      *model.Observed
	policy   *model.Policy
	recheck  time.Duration
}

// checkApplied sets the phase of a record that has none yet, because the scaler stopped before it wrote the status.
func (t *tracker) checkApplied() {
	switch {
	case t.spec.DryRun:
		t.status.Phase, t.status.Message = v1alpha1.PhaseDryRun, "not applied because the mode is DryRun"
	case t.spec.Decision == v1alpha1.DecisionHold: // a change that a guard blocked
		t.status.Phase, t.status.Message = v1alpha1.PhaseHeld, t.spec.Reason
	case t.repeated():
		t.status.Phase, t.status.Message = v1alpha1.PhaseFailed, "the size was not written; a later decision repeated this one"
	case t.isApplied():
		t.status.Phase, t.status.Message = v1alpha1.PhaseApplied, "the size was written; waiting for the pods to be resized"
		t.checkEffective()
	case t.obs.Now.Sub(t.spec.DecidedAt.Time) > applyTimeout:
		t.status.Phase, t.status.Message = v1alpha1.PhaseFailed, "the decision was not applied within a minute"
	default:
		t.recheck = applyTimeout
	}
}

// repeated reports whether a later decision started from the same size, so this decision was never applied.
func (t *tracker) repeated() bool {
	later := t.obs.LastChange()
	return t.spec.Decision != v1alpha1.DecisionRestart && later.At.Sub(t.spec.DecidedAt.Time) > time.Second && later.From == t.from
}

func (t *tracker) isApplied() bool {
	if t.spec.Decision == v1alpha1.DecisionRestart {
		return !t.obs.Restarted.Before(t.spec.DecidedAt.Truncate(time.Second))
	}
	return t.isCurrent()
}

// isCurrent reports whether the decided size still applies. Replica count and resources are judged separately.
func (t *tracker) isCurrent() bool {
	from, to := t.from, t.to
	if from.Requests.CPU == to.Requests.CPU && t.changesMemoryLimit() { // Ignore a later change of CPU.
		from.Requests.CPU, to.Requests.CPU = t.obs.Size.Requests.CPU, t.obs.Size.Requests.CPU
	}
	changesReplicas := from.Replicas != to.Replicas
	changesResources := !changesReplicas || from.Pod() != to.Pod()
	return (!changesReplicas || to.Replicas == t.obs.Size.Replicas) && (!changesResources || to.Pod() == t.obs.Size.Pod())
}

// applyTimeout is how long a recorded decision may take to be applied.
const applyTimeout = time.Minute

// checkEffective moves to the phase Effective once all pods have the size.
func (t *tracker) checkEffective() {
	if t.superseded() {
		t.status.Phase, t.status.Message = v1alpha1.PhaseSuperseded, "a newer decision replaced this one before it took effect"
		return
	}
	if why := PendingReason(t.obs); why != "" {
		t.status.Message = why
		return
	}
	if t.spec.Decision == v1alpha1.DecisionRestart && t.obs.Restarting {
		t.status.Message = "waiting for the rolling restart to finish"
		return
	}
	now := metav1.NewMicroTime(t.obs.Now)
	t.status.Phase, t.status.EffectiveAt, t.status.Message = v1alpha1.PhaseEffective, &now, "all pods are running with the new size"
	if t.resizedSinceAdded() {
		t.status.Message = "all pods are running, with the size from a later decision"
	}
	t.status.DecisionToEffectMilliseconds = new(now.Sub(t.spec.DecidedAt.Time).Milliseconds())
	if t.spec.SignalAt != nil {
		t.status.SignalToEffectMilliseconds = new(now.Sub(t.spec.SignalAt.Time).Milliseconds())
	}
	t.checkOutcome()
}

// superseded reports whether a later decision has replaced the size. An added replica is still tracked.
func (t *tracker) superseded() bool {
	return t.spec.Decision != v1alpha1.DecisionRestart && !t.isCurrent() && !t.resizedSinceAdded()
}

// resizedSinceAdded reports whether the decision added a replica that still exists, but has been resized since.
func (t *tracker) resizedSinceAdded() bool {
	return t.spec.Decision == v1alpha1.DecisionUp && t.addsPod() && t.to.Replicas == t.obs.Size.Replicas && !t.isCurrent()
}

// unlessRolledBack calls next, unless the change was rolled back. In that case it sets the final phase, Regretted.
func (t *tracker) unlessRolledBack(next func()) {
	if !t.isRolledBack() {
		next()
		return
	}
	message := "rolled back at " + t.obs.LastChange().At.UTC().Format(time.TimeOnly) +
		"; the rollback's ScalingRecord has the reason"
	outcome := v1alpha1.Outcome{Check: rollbackCheck, At: metav1.NewTime(t.obs.Now), Says: message}
	for _, k := range t.obs.Kills {
		if !k.At.Before(t.spec.DecidedAt.Truncate(time.Second)) {
			outcome.OOMKills++
		}
	}
	t.status.Phase, t.status.Message = v1alpha1.PhaseRegretted, message
	t.status.Outcomes = append(t.status.Outcomes, outcome)
}

// isRolledBack reports whether the last change undid this scale-down within its observation period.
func (t *tracker) isRolledBack() bool {
	lastChange := t.obs.LastChange()
	decision := model.PastDecision{Decision: model.Decision(t.spec.Decision), From: t.from, To: t.to}
	if !lastChange.Undoes(&decision) || lastChange.To != t.obs.Size || lastChange.At.Before(t.spec.DecidedAt.Time) {
		return false
	}
	if t.status.EffectiveAt == nil {
		return true
	}
	period := t.policy.Watch
	if t.killsAtLimit() > 0 { // the load that needs the memory may come only the next day
		period = max(period, t.policy.LateCheck)
	}
	return !lastChange.At.After(t.status.EffectiveAt.Add(period))
}

// PendingReason returns which pod does not run with the desired size yet and why, or "" if all do.
func PendingReason(o *model.Observed) string {
	live, desired := int64(0), o.Size.Pod()
	for i := range o.Pods {
		pod := &o.Pods[i]
		if pod.Terminating {
			continue
		}
		if needsReplacement(o, pod) {
			return pod.Name + replacementReason
		}
		if why := podPendingReason(pod, desired); why != "" {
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

const replacementReason = " cannot be resized in place, because its first request would change its QoS class; " +
	"its replacement gets the new size"

// AwaitsReplacement reports whether a result of PendingReason means that only a new pod can get the size.
func AwaitsReplacement(reason string) bool { return strings.HasSuffix(reason, replacementReason) }

// needsReplacement reports whether a pod of another operator should get requests but has none in any scaled container.
// Such a BestEffort pod cannot be resized in place, because that would change its QoS class.
func needsReplacement(o *model.Observed, pod *model.Pod) bool {
	var none model.Size
	if !o.PodsOnly || !pod.Placed || pod.Size != none || o.Size.Pod() == none {
		return false
	}
	for _, pods := range o.Beside { // the same pods, with the sizes of their other scaled containers
		for i := range pods {
			if pods[i].Name == pod.Name && pods[i].Size != none {
				return false
			}
		}
	}
	return true
}

func podPendingReason(pod *model.Pod, desired model.Size) string {
	switch {
	case !pod.Placed && pod.Pending != "":
		return fmt.Sprintf("%s is unschedulable: %s", pod.Name, pod.Says)
	case pod.Pending != "":
		return pendingResize(pod)
	case pod.Actual != desired:
		return pod.Name + " still has " + describeDifference(pod.Actual, desired)
	case pod.Size != desired:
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

// describeDifference names the first resource in which two sizes differ.
func describeDifference(have, want model.Size) string {
	for _, r := range [...]model.Resource{model.Memory, model.CPU, model.MemoryRequest} {
		if a, b := have.Amount(r), want.Amount(r); a != b && (r != model.MemoryRequest || a > 0 && b > 0) {
			return fmt.Sprintf("%s of %s, not %s", model.FormatAmount(r, a), r, model.FormatAmount(r, b))
		}
	}
	return "its previous size"
}

func (t *tracker) changesMemoryLimit() bool { return t.to.Limits.Memory != t.from.Limits.Memory }
