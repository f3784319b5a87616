package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

const (
	// settleTime is how long a phase waits for other controllers and for an unreachable cluster before it is Stalled.
	settleTime = 10 * time.Minute
	// recheckSoaking is the time between reconciles during the soak, in which a rollback is still possible.
	recheckSoaking = 30 * time.Second
)

// decision collects the plan of one reconcile.
type decision struct {
	Observed
	plan Plan

	spec   v1alpha1.EtcdMigrationSpec
	status *v1alpha1.EtcdMigrationStatus // points into plan
}

// Decide returns the next step.
func Decide(o Observed) Plan {
	d := &decision{Observed: o, spec: o.Migration.Spec}
	d.plan.Status = *o.Migration.Status.DeepCopy()
	d.status = &d.plan.Status
	if o.Migration.Finished() {
		d.finalize()
		return d.plan
	}
	result := d.advance()
	now := metav1.NewTime(o.Now.Truncate(time.Second))
	if phase.Finished(result.Phase) {
		d.status.CompletionTime, d.status.Progress = &now, nil
		d.releaseEarly()
	}
	if result.Conditions[0].Reason == RolledBackReason {
		result.Phase = v1alpha1.MigrationRolledBack
	}
	if result.Phase != d.status.Phase {
		d.status.PhaseStartTime = &now
	} else if result.Phase == v1alpha1.MigrationSoaking && len(d.Pods) == 0 {
		result.Recheck = min(recheckSoaking, max(result.Recheck, d.soakEnd().Sub(o.Now)))
	}
	d.status.Phase, d.plan.Conditions, d.plan.Recheck = result.Phase, result.Conditions, result.Recheck
	d.status.StartTime = cmp.Or(d.status.StartTime, &now)
	return d.plan
}

func (d *decision) advance() phase.Result {
	if !d.deleted() && !d.hasFinalizer() {
		d.do(AddFinalizer)
	}
	switch {
	case !d.isSwitching():
		return d.followSpec()
	case Reversed(d.Migration):
		return d.backward().Run(v1alpha1.MigrationRollbackFencing)
	}
	return d.forward().Run(v1alpha1.MigrationFencing)
}

// followSpec runs the stored phase, or aborts or reverses the migration after spec.rollback is set or it is deleted.
func (d *decision) followSpec() phase.Result {
	stored := d.status.Phase
	switch {
	case stored == v1alpha1.MigrationAborting:
		return d.aborting().Run(stored)
	case d.status.Cutover == nil && (d.deleted() || d.spec.Rollback):
		d.status.Fence, d.plan.Urgent = nil, d.Gateway.Fence.ID != ""
		return d.aborting().Run("") // The empty phase makes the state machine enter its first phase.
	case d.deleted() && d.mayCancel():
		return d.cancelAfterCutover().Result(stored)
	}
	d.keepClaims()
	switch {
	case Reversed(d.Migration):
		return d.backward().Run(stored)
	case d.spec.Rollback && d.inPhase(v1alpha1.MigrationVerifying, v1alpha1.MigrationSoaking):
		return d.startRollback()
	}
	return d.forward().Run(stored)
}

func (d *decision) forward() phase.Machine {
	return phase.Machine{
		{Phase: v1alpha1.MigrationPreflight, Message: "checking the request", Run: d.preflight},
		{Phase: v1alpha1.MigrationPreparing, Message: "preparing the gateway", Run: d.prepare},
		{Phase: v1alpha1.MigrationCopying, Message: "copying the data", Run: d.copyForward},
		{Phase: v1alpha1.MigrationFencing, Message: "starting the cutover", Run: d.cutOver},
		{Phase: v1alpha1.MigrationSwitching, Message: "routing the clients to the target", Run: d.switchClients},
		{Phase: v1alpha1.MigrationVerifying, Message: "verifying the target", Run: d.verify},
		{Phase: v1alpha1.MigrationSoaking, Message: "the target has the data; " + d.clientHint(), Run: d.soak},
		{Phase: v1alpha1.MigrationCleaningUp, Message: "the soak has ended", Run: d.cleanUp},
	}
}

func (d *decision) backward() phase.Machine {
	return phase.Machine{
		{Phase: v1alpha1.MigrationRollbackCopying, Message: "copying the target's changes to the source", Run: d.copyBack},
		{Phase: v1alpha1.MigrationRollbackFencing, Message: "starting the cutover to the source", Run: d.cutOver},
		{Phase: v1alpha1.MigrationRollbackSwitching, Message: "routing the clients to the source", Run: d.switchClients},
		{Phase: v1alpha1.MigrationRollbackVerifying, Message: "verifying the source", Run: d.finishRollback},
	}
}

func (d *decision) aborting() phase.Machine {
	return phase.Machine{{Phase: v1alpha1.MigrationAborting, Message: "ending the migration", Run: d.abort}}
}

// keepClaims records the migration in the EtcdClusters' status.operations again if one of them has lost its status.
func (d *decision) keepClaims() {
	lost := func(c Cluster) bool { return c.Object != nil && !c.Claimed && c.Conflict == "" }
	if !d.inPhase("", v1alpha1.MigrationPreflight) && (lost(d.Source) || lost(d.Target)) {
		d.do(Claim)
	}
}

// releaseEarly releases both clusters with the final phase, so the next operation can start, unless an agent may write.
func (d *decision) releaseEarly() {
	copying := d.Pods[MigrateRole].Exists || d.Pods[RollbackRole].Exists && d.status.RollbackCutover == nil
	if !copying && !d.Pods[DiscardRole].Running && !d.Pods[CleanupRole].Running {
		d.do(Release)
	}
}

// finalize runs after the final phase is stored. The clusters stay claimed while an agent may still write.
func (d *decision) finalize() {
	if !d.hasFinalizer() {
		return
	}
	if d.deletePods(Roles()...) {
		d.plan.Recheck = time.Second
		return
	}
	if d.Restore != nil {
		d.do(DeleteRestore)
	}
	d.do(DeleteSecrets, Release, RemoveFinalizer)
}

func (d *decision) do(verbs ...Verb) {
	for _, verb := range verbs {
		d.plan.Actions = append(d.plan.Actions, Action{Verb: verb})
	}
}

func (d *decision) add(action Action) { d.plan.Actions = append(d.plan.Actions, action) }

func (d *decision) deleted() bool { return d.Migration.DeletionTimestamp != nil }

func (d *decision) hasFinalizer() bool { return slices.Contains(d.Migration.Finalizers, Finalizer) }

func (d *decision) inPhase(phases ...string) bool { return slices.Contains(phases, d.status.Phase) }

// isSplit reports whether the migration moves a single resource to its dedicated etcd, and not all keys.
func (d *decision) isSplit() bool { return d.spec.Resource != "" }

func (d *decision) hasGateway() bool { return d.status.Gateway != "" }

// destination is the cluster that the data moves to.
func (d *decision) destination() Cluster {
	if Reversed(d.Migration) {
		return d.Source
	}
	return d.Target
}

func (d *decision) phaseAge() time.Duration {
	return d.Now.Sub(cmp.Or(d.status.PhaseStartTime, &metav1.Time{Time: d.Now}).Time)
}

func (d *decision) wait(format string, args ...any) phase.Outcome {
	return phase.Wait(d.status.Phase, fmt.Sprintf(format, args...))
}

// waitOrStall waits for something that usually ends by itself, and stalls if that takes too long. The pause of a
// Cold copy has its own deadline.
func (d *decision) waitOrStall(reason, format string, args ...any) phase.Outcome {
	transient := d.phaseAge() < settleTime || d.inPhase(v1alpha1.MigrationCopying) && d.status.Fence != nil
	return agentpod.Block(agentpod.Problem{Reason: reason, Message: fmt.Sprintf(format, args...), Transient: transient})
}
