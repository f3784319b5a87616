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
	steadyRecheck    = 10 * time.Second
	promotionRecheck = 250 * time.Millisecond
	defaultMaxLag    = 30 * time.Second
	// removalTimeout is how long a deleted EtcdMirror tries to take its learner out of the source.
	removalTimeout = 2 * time.Minute
)

// decision collects the plan of one reconcile.
type decision struct {
	Observed
	plan   Plan
	spec   v1alpha1.EtcdMirrorSpec
	status *v1alpha1.EtcdMirrorStatus // points into plan
	// agent is the agent whose report counts, as bestInformed picks it. Its Report is nil if none has responded.
	agent Agent
	// inSync makes the mirror Ready while it stays in its phase. steady selects the slow polling interval.
	inSync, steady bool
}

// Decide returns the next step.
func Decide(o Observed) Plan {
	d := &decision{Observed: o, spec: o.Mirror.Spec, agent: bestInformed(o.Agents)}
	d.plan.Status = *o.Mirror.Status.DeepCopy()
	d.status = &d.plan.Status
	if d.status.Phase == v1alpha1.MirrorPromoted || o.Mirror.DeletionTimestamp != nil {
		return d.cleanUp()
	}
	d.record()
	result := phase.Machine{
		{Phase: v1alpha1.MirrorPreflight, Message: "checking the source and the target", Run: d.preflight},
		{Phase: v1alpha1.MirrorMirroring, Message: "copying the data", Run: d.mirror},
		{Phase: v1alpha1.MirrorCatchingUp, Message: "replaying the last changes", Run: d.catchUp},
		{Phase: v1alpha1.MirrorPromoting, Message: "handing the target over", Run: d.promote},
	}.Run(d.status.Phase)
	if result.Phase == phase.Succeeded {
		result.Phase = v1alpha1.MirrorPromoted
	}
	d.plan.Conditions, d.plan.Recheck = append(result.Conditions, d.dataConditions()...), d.recheck(result)
	if d.inSync {
		d.plan.Conditions = append(d.dataConditions(), phase.Condition(v1alpha1.ReadyCondition, true, InSyncReason,
			fmt.Sprintf("the standby is less than %s behind the source", MaxLag(o.Mirror))))
	}
	if result.Phase != d.status.Phase {
		d.status.Phase, d.status.PhaseStartTime = result.Phase, new(metav1.NewTime(o.Now.Truncate(time.Second)))
	}
	return d.plan
}

func (d *decision) recheck(result phase.Result) time.Duration {
	switch {
	case d.steady:
		return steadyRecheck
	case d.plan.Promote != "" && result.Recheck <= time.Second, result.Phase == v1alpha1.MirrorCatchingUp:
		return min(result.Recheck, promotionRecheck)
	}
	return result.Recheck
}

// bestInformed prefers an agent that has seen the promotion, then the leader, then one that reaches the source.
func bestInformed(agents []Agent) Agent {
	rank := func(a Agent) int {
		if a.Report == nil {
			return 0
		}
		r := a.Report
		bestFirst := []bool{r.Promoted, r.Leader, r.Started && r.SourceReachable, r.Started, r.NoCopy, true}
		return len(bestFirst) - slices.Index(bestFirst, true) // The first criterion that holds sets the rank.
	}
	if len(agents) == 0 {
		return Agent{}
	}
	return slices.MaxFunc(agents, func(a, b Agent) int { return cmp.Compare(rank(a), rank(b)) })
}

// MaxLag returns the lag above which a mirror is not ready.
func MaxLag(m *v1alpha1.EtcdMirror) time.Duration {
	return cmp.Or(m.Spec.MaxLag, &metav1.Duration{Duration: defaultMaxLag}).Duration
}

// cleanUp runs after the promotion is stored, and after the deletion.
func (d *decision) cleanUp() Plan {
	d.plan.Workload, d.status.LastHandledReconcileAt = Remove, d.Request
	deleted := d.Mirror.DeletionTimestamp
	if deleted == nil {
		d.plan.Conditions = d.completePromotion().Result("").Conditions
	}
	if !slices.Contains(d.Mirror.Finalizers, Finalizer) {
		return d.plan
	}
	d.plan.GiveUp = deleted != nil && d.Now.Sub(deleted.Time) >= removalTimeout
	// An agent that is still running could add the learner again.
	d.plan.RemoveLearner, d.plan.Recheck = len(d.Agents) == 0 || d.plan.GiveUp, 3*steadyRecheck
	return d.plan
}

// runAgents plans to keep the agent pods running, and proceeds if one has responded.
func (d *decision) runAgents(workload Workload) phase.Outcome {
	if d.SetupProblem.Reason == "" {
		d.plan.Workload = workload
	}
	if d.agent.Report != nil {
		return phase.Proceed()
	}
	problem := d.SetupProblem
	for _, agent := range d.Agents {
		problem = cmp.Or(problem, agent.Problem)
	}
	if d.agent.Running {
		problem = cmp.Or(problem, agentpod.Unreachable(d.agent.Name, d.Now.Sub(d.agent.Since)))
	}
	return agentpod.Block(cmp.Or(problem, agentpod.Problem{Reason: StartingReason, Message: "waiting for an agent to start", Transient: true}))
}

func (d *decision) wait(format string, args ...any) phase.Outcome {
	if d.spec.Promote == nil && (d.status.Phase == v1alpha1.MirrorCatchingUp || d.status.Phase == v1alpha1.MirrorPromoting) {
		format += "; spec.promote was removed, but a promotion that has begun cannot be canceled"
	}
	return phase.Wait(d.status.Phase, fmt.Sprintf(format, args...))
}

func stall(reason, format string, args ...any) phase.Outcome {
	return phase.Stall(reason, fmt.Sprintf(format, args...))
}
