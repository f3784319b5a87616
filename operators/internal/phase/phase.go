// Package phase is the state machine of operations that run once and pass through ordered phases, such as a restore.
//
// It does no I/O. The caller stores Result.Phase in the object's status before it calls Run again. Run makes at most
// one transition, so the step of a phase never acts before that phase is stored, and an operation resumes correctly
// after a crash as long as each step is idempotent.
package phase

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// The final phases of every operation.
const (
	Succeeded = "Succeeded"
	Failed    = "Failed"
)

// UnknownPhaseReason means that the stored phase is not one of the machine's.
const UnknownPhaseReason = "UnknownPhase"

// How long the caller waits before it runs the machine again.
const (
	recheckAdvanced = 10 * time.Millisecond
	recheckWaiting  = time.Second
	recheckStalled  = 5 * time.Second
)

// Finished reports whether a phase is final.
func Finished(phase string) bool { return phase == Succeeded || phase == Failed }

// CompareAge orders operations by creation, the oldest first, and by name within a second.
func CompareAge(a, b metav1.Object) int {
	return cmp.Or(a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time), cmp.Compare(a.GetName(), b.GetName()))
}

type verdict int

const (
	proceed verdict = iota
	wait
	stall
	succeed
	fail
)

// Outcome is what a step has concluded. The zero value means that the phase is complete, so cmp.Or picks the first
// outcome that is not Proceed.
type Outcome struct {
	verdict         verdict
	reason, message string
}

// Proceed completes the phase. After the last phase the operation has succeeded.
func Proceed() Outcome { return Outcome{} }

// Wait stays in the phase while the operation makes progress by itself.
func Wait(reason, message string) Outcome { return Outcome{wait, reason, message} }

// Stall stays in the phase until a user has acted. The message names the cause and the remedy.
func Stall(reason, message string) Outcome { return Outcome{stall, reason, message} }

// Succeed ends the operation, and skips any remaining phases.
func Succeed(reason, message string) Outcome { return Outcome{succeed, reason, message} }

// Fail ends the operation for good.
func Fail(reason, message string) Outcome { return Outcome{fail, reason, message} }

// First runs the checks in order, and returns the first outcome that is not Proceed.
func First(checks ...func() Outcome) Outcome {
	for _, check := range checks {
		if outcome := check(); outcome.verdict != proceed {
			return outcome
		}
	}
	return Proceed()
}

// Step is one phase.
type Step struct {
	// Phase is the name of the phase. It must be valid as a condition reason.
	Phase string
	// Message describes the phase when it is entered.
	Message string
	// Run decides what to do in the phase.
	Run func() Outcome
}

// Machine lists the phases of an operation in order.
type Machine []Step

// Result is the state of an operation after one step.
type Result struct {
	Phase string
	// Conditions follow kstatus. They are empty if the operation had already finished.
	Conditions []metav1.Condition
	Recheck    time.Duration
}

// Run runs the step of the stored phase. An operation without a phase enters the first one, and runs no step yet.
func (m Machine) Run(stored string) Result {
	if Finished(stored) {
		return Result{Phase: stored}
	}
	if stored == "" {
		return m.enter(0)
	}
	i := slices.IndexFunc(m, func(s Step) bool { return s.Phase == stored })
	if i < 0 {
		message := fmt.Sprintf("phase %q is unknown to this version of the controller; upgrade the controller", stored)
		return Stall(UnknownPhaseReason, message).Result(stored)
	}
	if outcome := m[i].Run(); outcome.verdict != proceed {
		return outcome.Result(stored)
	}
	return m.enter(i + 1)
}

func (m Machine) enter(i int) Result {
	if i == len(m) {
		return Succeed(Succeeded, "the operation has succeeded").Result("")
	}
	result := Wait(m[i].Phase, m[i].Message).Result(m[i].Phase)
	result.Recheck = recheckAdvanced
	return result
}

// Result is the state of an operation whose step in the given phase had this outcome.
func (o Outcome) Result(phase string) Result {
	ready := Condition(v1alpha1.ReadyCondition, o.verdict == succeed, o.reason, o.message)
	stalled := Condition(v1alpha1.StalledCondition, true, o.reason, o.message)
	switch o.verdict {
	case succeed:
		return Result{Succeeded, []metav1.Condition{ready}, recheckAdvanced}
	case fail:
		return Result{Failed, []metav1.Condition{ready, stalled}, recheckAdvanced}
	case stall:
		return Result{phase, []metav1.Condition{ready, stalled}, recheckStalled}
	default:
		reconciling := Condition(v1alpha1.ReconcilingCondition, true, o.reason, o.message)
		return Result{phase, []metav1.Condition{ready, reconciling}, recheckWaiting}
	}
}

// Conditions returns the conditions of an outcome, for an object that has no phases.
func (o Outcome) Conditions() []metav1.Condition { return o.Result("").Conditions }

// Condition returns a condition that is True or False.
func Condition(conditionType string, isTrue bool, reason, message string) metav1.Condition {
	c := metav1.Condition{Type: conditionType, Status: metav1.ConditionFalse, Reason: reason, Message: message}
	if isTrue {
		c.Status = metav1.ConditionTrue
	}
	return c
}
