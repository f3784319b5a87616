package plan

import (
	"cmp"
	"fmt"
	"slices"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// LastErrorPrefix separates the message of a condition from the error of the last action.
const LastErrorPrefix = "; the last attempt failed: "

func trueCondition(conditionType, reason, message string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionTrue, Reason: reason, Message: message}
}

func falseCondition(conditionType, reason, message string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionFalse, Reason: reason, Message: message}
}

// storedCondition returns a condition of the cluster's status, or the zero value.
func (c *cluster) storedCondition(conditionType string) metav1.Condition {
	return *cmp.Or(apimeta.FindStatusCondition(c.Cluster.Status.Conditions, conditionType), &metav1.Condition{})
}

// conditions returns all conditions but WorkloadReady.
func (c *cluster) conditions(s step) []metav1.Condition {
	var lastError string
	if c.History.LastError != "" && (len(s.actions) > 0 || s.Reason == v1alpha1.NoSpaceReason) {
		lastError = LastErrorPrefix + c.History.LastError
	}
	reported := c.withWorkload(s)
	s.Message, reported.Message = s.Message+lastError, reported.Message+lastError
	all := []metav1.Condition{c.ready(s), c.available(), c.membersHealthy()}
	s = reported
	switch {
	case s.Stalled:
		all = append(all, trueCondition(v1alpha1.StalledCondition, s.Reason, s.Message), falseCondition(v1alpha1.ReadyCondition, s.Reason, s.Message))
	case s.isSet():
		all = append(all, trueCondition(v1alpha1.ReconcilingCondition, s.Reason, s.Message))
	}
	if len(c.Workload.Slots) > 0 {
		all = append(all, c.quorumSpread(), c.volumesSized())
	}
	return all
}

// withWorkload picks what to report. WorkloadReady's problem replaces an unset s and, if Stalled, an s that is not.
func (c *cluster) withWorkload(s step) step {
	workload := c.workloadProblem()
	if workload.Stalled && slices.Contains([]string{NoQuorumReason, UnreachableReason}, c.available().Reason) { // An older problem must not hide an outage.
		workload.Message = c.unavailable().Message + "; " + workload.Message
	}
	if !s.isSet() || (workload.Stalled && !s.Stalled && c.Cluster.Status.Lock == nil) {
		return workload
	}
	return s
}

func (c *cluster) isApplyingSpec() bool {
	_, joining := c.learner()
	return !c.imported() && (joining || len(c.members) != int(c.Desired) || c.workloadProblem().isSet())
}

func (c *cluster) ready(s step) metav1.Condition {
	switch workload := c.workloadProblem(); {
	case c.quorumProbe == nil || c.identity == nil || c.Workload.Bootstrapping || c.Cluster.Status.Lock != nil:
		return falseCondition(v1alpha1.ReadyCondition, s.Reason, s.Message)
	case len(c.quorumProbe.Alarms) > 0:
		return falseCondition(v1alpha1.ReadyCondition, ClearingAlarmReason,
			"etcd has raised a "+c.quorumProbe.Alarms[0].Type+" alarm and rejects writes")
	case workload.Reason == ProgressingReason && c.isNew(): // Applications have no credentials yet.
		return falseCondition(v1alpha1.ReadyCondition, workload.Reason, workload.Message)
	}
	return trueCondition(v1alpha1.ReadyCondition, ServingReason, "etcd has quorum and its data"+c.readyMessageSuffix)
}

// isNew reports whether the cluster is on its way to being ready for the first time.
func (c *cluster) isNew() bool {
	return slices.Contains([]string{"", PendingReason, BootstrappingReason, ProgressingReason}, c.storedCondition(v1alpha1.ReadyCondition).Reason)
}

// available returns the Available condition. Its reason is NoQuorum only if members should serve and could be probed.
func (c *cluster) available() metav1.Condition {
	if c.quorumProbe != nil {
		return trueCondition(v1alpha1.AvailableCondition, ServingReason, "etcd serves linearizable reads")
	}
	if s := firstOf(c.unresolved, c.notStarted, c.waking); s.isSet() {
		return falseCondition(v1alpha1.AvailableCondition, s.Reason, s.Message)
	}
	if slices.ContainsFunc(c.presumedVoters(), c.isUnreachable) {
		return falseCondition(v1alpha1.AvailableCondition, UnreachableReason, "the operator cannot reach the members whose pods are ready")
	}
	return falseCondition(v1alpha1.AvailableCondition, NoQuorumReason, "no member served a linearizable read")
}

func (c *cluster) membersHealthy() metav1.Condition {
	const conditionType = v1alpha1.MembersHealthyCondition
	count := fmt.Sprintf("%d of %d members vote and are healthy", len(c.healthyVoters()), max(len(c.voters()), c.desiredCount()))
	if len(c.voters()) > c.desiredCount() {
		count += fmt.Sprintf(", and the desired number is %d", c.desiredCount())
	}
	if c.allDesiredHealthy() {
		return trueCondition(conditionType, HealthyReason, count)
	}
	if summary := c.unhealthySummary(); summary != "" {
		return falseCondition(conditionType, MemberUnhealthyReason, count+"; "+summary)
	}
	return falseCondition(conditionType, MemberCountReason, count)
}

// workloadProblem translates the condition that the workload controller of a standalone cluster maintains.
func (c *cluster) workloadProblem() step {
	if c.Cluster.Spec.Managed == nil {
		return step{}
	}
	workload := c.storedCondition(v1alpha1.WorkloadReadyCondition)
	switch {
	case workload.Status == "" || workload.ObservedGeneration != c.Cluster.Generation:
		return progress(ProgressingReason, "waiting for the spec to be applied to the pods")
	case workload.Status == metav1.ConditionTrue || workload.Reason == etcdset.InUseReason:
		return step{}
	case workload.Reason == ProgressingReason || workload.Reason == RollingOutReason || workload.Reason == etcdset.ActFailedReason:
		return progress(workload.Reason, workload.Message)
	}
	return stall(workload.Reason, workload.Message)
}
