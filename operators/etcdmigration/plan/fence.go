package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

const (
	// maxLag is how many revisions may be left to replay when the gateway starts to pause clients, which is called
	// raising the fence. The agent then seals the copy: it replays the rest and stops writing.
	maxLag = 500
	// firstBackoff outlasts the time in which a gateway treats a write's outcome as unknown. It doubles per attempt.
	firstBackoff, maxBackoff = 10 * time.Second, 5 * time.Minute
	// attemptsBeforeStall is the number of abandoned fences after which a user should look. The attempts go on.
	attemptsBeforeStall = 3
	// quietPeriod is how long a source without a gateway must have had no write.
	quietPeriod = 10 * time.Second

	// pausedMessage is the same for all steps under the fence, so that they need no status write.
	pausedMessage = "the gateway is holding the clients' requests"
)

// cutOver pauses the clients, completes the copy and switches the gateway. It proceeds once clients have moved.
func (d *decision) cutOver() phase.Outcome {
	switch {
	case !d.hasGateway():
		return phase.First(d.runAgent, d.sealWithoutGateway)
	case d.isSwitching():
		return d.awaitOutcome()
	case d.status.Fence == nil:
		return phase.First(d.removeFence, d.runAgent, d.unseal, d.backOff, d.awaitCopy, d.awaitDestination, d.checkGateway,
			d.awaitLag, d.raiseFence)
	}
	d.plan.Urgent = true
	return phase.First(d.checkFence, d.checkAgent, d.awaitDrained, d.seal, d.commitFence)
}

// removeFence removes the gateway's fence after the attempt has been dropped from the status.
func (d *decision) removeFence() phase.Outcome {
	if d.Gateway.Fence.ID == "" {
		return phase.Proceed()
	}
	d.do(SetFence) // Setting an empty fence removes it.
	d.plan.Urgent = true
	return d.wait("removing the fence")
}

// unseal has the agent resume the replay after an abandoned attempt. That is safe, because no client has moved.
func (d *decision) unseal() phase.Outcome {
	if id := d.Agent.Seal.Fence; id != "" {
		d.add(Action{Verb: UnsealAgent, Fence: Fence{ID: id}})
		return d.wait("resuming the replay")
	}
	return phase.Proceed()
}

func (d *decision) backOff() phase.Outcome {
	last := d.status.LastAbandoned
	doublings := min(max(d.status.Attempts-1, 0), 8) // The cap prevents an overflow.
	if last == nil || d.Now.Sub(last.Time.Time) >= min(maxBackoff, firstBackoff<<doublings) {
		return phase.Proceed()
	}
	message := fmt.Sprintf("attempt %d at the cutover was given up, because %s; no client has moved, and it is tried again",
		d.status.Attempts, last.Message)
	if d.status.Attempts >= attemptsBeforeStall {
		return phase.Stall(FenceAbandonedReason, message+". Remove the cause, or raise spec.maxPause")
	}
	return phase.Wait(FenceAbandonedReason, message)
}

// awaitDestination lets clients move only to a cluster that has all its members and its backups.
func (d *decision) awaitDestination() phase.Outcome {
	c := d.destination().Object
	switch serving := d.awaitServing(c); {
	case serving != phase.Proceed():
		return serving
	case apimeta.IsStatusConditionFalse(c.Status.Conditions, v1alpha1.MembersHealthyCondition):
		return d.waitOrStall(ClusterUnavailableReason, "waiting for all members of EtcdCluster %s to be healthy", c.Name)
	case Reversed(d.Migration):
		return d.awaitGate(disruption.RollbackCutover)
	}
	return cmp.Or(d.awaitGate(disruption.Cutover), agentpod.Block(d.Backups.Pending))
}

// awaitGate waits until no other operation blocks a step, such as a rollout that would restart members in the pause.
func (d *decision) awaitGate(step disruption.Operation) phase.Outcome {
	if wait := disruption.OfMigration(d.Tenant, d.Source.Object, d.Target.Object).WaitMessage(step); wait != "" {
		return d.waitOrStall(OperationInProgressReason, "%s", wait)
	}
	return phase.Proceed()
}

func (d *decision) awaitLag() phase.Outcome {
	if d.Agent.Lag > maxLag {
		return d.waitOrStall(d.status.Phase, "waiting for the replay to catch up with the writes; see status.progress")
	}
	return phase.Proceed()
}

// raiseFence records a new attempt in the status. The gateway gets the fence with the next decision, once it is stored.
func (d *decision) raiseFence() phase.Outcome {
	d.status.Attempts++
	now := d.Now.Truncate(time.Microsecond)
	d.status.Fence = &v1alpha1.EtcdMigrationFence{
		ID: d.fenceID(), StartTime: metav1.NewMicroTime(now), Deadline: metav1.NewMicroTime(now.Add(maxPause(d.spec))),
		Replicas: d.replicaNames(),
	}
	d.plan.Urgent = true
	return d.wait(pausedMessage)
}

func (d *decision) fenceID() string {
	return fmt.Sprintf("%s%s-%d", FencePrefix(d.Migration), AgentRole(d.Migration), d.status.Attempts)
}

func (d *decision) replicaNames() (names []string) {
	for _, r := range d.Gateway.Replicas {
		names = append(names, r.Name)
	}
	return names
}

func (d *decision) abandon(format string, args ...any) phase.Outcome {
	message := fmt.Sprintf(format, args...)
	d.status.Fence, d.plan.Urgent = nil, true
	d.status.LastAbandoned = &v1alpha1.EtcdMigrationAbandonedFence{Time: metav1.NewTime(d.Now.Truncate(time.Second)), Message: message}
	return phase.Wait(FenceAbandonedReason, "giving up the fence, because "+message)
}

// checkFence proceeds only if every replica that has served since the fence went up is known to hold it. After the
// deadline, a replica may have lifted the fence and vanished, so even a fence that all others have committed is given up.
func (d *decision) checkFence() phase.Outcome {
	fence := d.status.Fence
	if !d.Now.Before(fence.Deadline.Time) {
		return d.abandon("it took longer than spec.maxPause of %s", fence.Deadline.Sub(fence.StartTime.Time))
	}
	if !d.Gateway.Exists || !slices.Equal(d.replicaNames(), fence.Replicas) {
		return d.abandon("the gateway's pods have changed")
	}
	for _, r := range d.Gateway.Replicas {
		if r.Problem != "" {
			return d.abandon("gateway pod %s has failed: %s", r.Name, r.Problem)
		}
		if r.Lifted {
			return d.abandon("gateway pod %s has lifted the fence; check its node's clock", r.Name)
		}
	}
	return phase.Proceed()
}

func (d *decision) checkAgent() phase.Outcome {
	switch a, id := d.Agent, d.status.Fence.ID; {
	case d.SealProblem != "":
		return d.abandon("the agent could not copy the last changes: %s", d.SealProblem)
	case a == nil || a.Step != StepReady && a.Seal.Fence != id:
		return d.abandon("the agent is not ready")
	case a.Seal.Fence == id && (d.Gateway.Fence.ID != id || !d.Gateway.Fence.PauseReads):
		return d.abandon("the fence was removed from the gateway")
	}
	return phase.Proceed()
}

// setFence plans to send f to the gateway, with the ID and the deadline of the current attempt.
func (d *decision) setFence(f Fence) phase.Outcome {
	f.ID, f.Deadline = d.status.Fence.ID, d.status.Fence.Deadline.Time
	d.add(Action{Verb: SetFence, Fence: f})
	return d.wait(pausedMessage)
}

func (d *decision) anyReplica(holds func(Replica) bool) bool {
	return slices.ContainsFunc(d.Gateway.Replicas, holds)
}

func (d *decision) awaitDrained() phase.Outcome {
	if d.Gateway.Fence.ID != d.status.Fence.ID {
		return d.setFence(Fence{}) // A fence without options pauses only writes.
	}
	if d.anyReplica(func(r Replica) bool { return !r.Drained }) {
		return d.wait(pausedMessage)
	}
	return phase.Proceed()
}

// seal pauses reads too, and then has the agent seal the copy, so no client sees a revision that the destination lacks.
func (d *decision) seal() phase.Outcome {
	switch id := d.status.Fence.ID; {
	case d.anyReplica(func(r Replica) bool { return r.Unreachable != "" }):
		return d.wait(pausedMessage)
	case !d.Gateway.Fence.PauseReads:
		return d.setFence(Fence{PauseReads: true})
	case d.Agent.Seal.Fence != id:
		d.add(Action{Verb: SealAgent, Fence: Fence{ID: id}})
		return d.wait(pausedMessage)
	}
	return phase.Proceed()
}

// commitFence first commits the fence, so that no replica can lift it alone, and then tells all replicas to switch.
func (d *decision) commitFence() phase.Outcome {
	seal, committed := d.Agent.Seal, d.Gateway.Fence.Committed
	if committed && d.anyReplica(func(r Replica) bool { return !r.Committed }) {
		return d.wait(pausedMessage)
	}
	return d.setFence(Fence{
		PauseReads: true, Committed: true, Switch: committed, FromRevision: seal.FromRevision, MinRevision: seal.MinRevision,
	})
}

// isSwitching reports whether clients may have moved although the status has no cutover. Nothing may then remove the fence.
func (d *decision) isSwitching() bool {
	return d.Gateway.Fence.Switch && d.cutover() == nil && !d.anyReplica(func(r Replica) bool { return r.Aborted }) &&
		!d.givesUpLostDestination()
}

// givesUpLostDestination reports whether a user has ended a switch whose outcome cannot be read. That takes their
// consent even if no replica reports a switch, because one that had moved its clients may have been replaced since.
func (d *decision) givesUpLostDestination() bool {
	fence := d.Gateway.Fence
	accepted := d.deleted() && d.Migration.Annotations[v1alpha1.AcceptDataLossAnnotation] == fence.ID
	return accepted && !d.Now.Before(fence.Deadline) && len(d.Gateway.Replicas) > 0 &&
		!d.anyReplica(func(r Replica) bool { return r.Switched || r.Problem != "" })
}

// awaitOutcome waits for the replicas to report the switch. It needs no agent, which may have been lost meanwhile.
func (d *decision) awaitOutcome() phase.Outcome {
	fence := d.Gateway.Fence
	if d.anyReplica(func(r Replica) bool { return r.Switched }) {
		d.plan.Urgent = true
		// Sealing an exact copy writes one revision to the destination, hence FromRevision+1.
		return d.commit(Seal{
			FromRevision: fence.FromRevision, ToRevision: max(fence.MinRevision, fence.FromRevision+1), MinRevision: fence.MinRevision,
		})
	}
	d.plan.Urgent = d.Now.Before(fence.Deadline)
	if d.plan.Urgent {
		return d.wait(pausedMessage)
	}
	from, to := Ends(d.Migration)
	return d.waitOrStall(GatewayUnavailableReason, "waiting for the gateway to record the outcome of the cutover in "+
		"EtcdCluster %s; check that cluster and the gateway's log. If it is lost for good, annotate this "+
		"EtcdMigration with %s=%s and delete it: once all gateway pods respond, the clients continue with %s, without any "+
		"write that has reached %[1]s", to, v1alpha1.AcceptDataLossAnnotation, fence.ID, from)
}

func (d *decision) commit(seal Seal) phase.Outcome {
	cutover := &v1alpha1.EtcdMigrationCutover{
		Time:         metav1.NewTime(d.Now.Truncate(time.Second)),
		FromRevision: seal.FromRevision, ToRevision: seal.ToRevision, MinRevision: seal.MinRevision,
	}
	if d.Agent != nil {
		cutover.Hash = d.Agent.Hash
	}
	if Reversed(d.Migration) {
		d.status.RollbackCutover = cutover
	} else {
		d.status.Cutover = cutover
	}
	return phase.Proceed()
}

// sealWithoutGateway relies on the user to have stopped the clients, and waits while the source shows that they have not.
func (d *decision) sealWithoutGateway() phase.Outcome {
	if d.Agent.Seal.Fence != "" {
		return d.commit(d.Agent.Seal)
	}
	return phase.First(d.awaitCopy, d.awaitDestination, func() phase.Outcome {
		if from, _ := Ends(d.Migration); d.Now.Sub(d.status.Progress.SourceRevisionTime.Time) < quietPeriod {
			return d.waitOrStall(SourceInUseReason, "waiting until EtcdCluster %s has had no write for %s; stop its clients",
				from, quietPeriod)
		}
		d.add(Action{Verb: SealAgent, Fence: Fence{ID: d.fenceID()}})
		return d.wait("copying the last changes")
	})
}
