package plan

import (
	"cmp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// retryAfter is how long a failed pod is kept before it is replaced.
const retryAfter = 30 * time.Second

// deletePods plans the deletion of the roles' pods, and reports whether any of them still exists.
func (d *decision) deletePods(roles ...Role) (left bool) {
	for _, role := range roles {
		task := d.Pods[role]
		if task.Exists && (!task.Terminating || task.Overdue) {
			d.add(Action{Verb: DeletePod, Role: role})
		}
		left = left || task.Exists
	}
	return left
}

// runPod proceeds while the pod runs with both clusters. It replaces one that has stopped, at once if it was killed.
func (d *decision) runPod(role Role) phase.Outcome {
	task, name := d.Pods[role], PodName(d.Migration, role)
	problem := cmp.Or(task.Refusal, task.Problem)
	switch clusters := d.checkClusters(); {
	case clusters != phase.Proceed():
		return clusters
	case task.Terminating, task.Misplaced, task.Finished && (problem.Reason == "" || d.Now.Sub(task.Since) >= retryAfter):
		d.deletePods(role)
		return d.wait("replacing pod %s", name)
	case problem.Reason != "":
		return agentpod.Block(problem)
	case task.Running:
		return phase.Proceed()
	case !task.Exists && d.SetupProblem.Reason != "":
		return agentpod.Block(d.SetupProblem)
	case !task.Exists:
		d.add(Action{Verb: CreatePod, Role: role})
	}
	return d.wait("starting pod %s", name)
}

// runAgent proceeds once the agent of the current direction has responded, and records its progress.
func (d *decision) runAgent() phase.Outcome {
	role := AgentRole(d.Migration)
	if outcome := d.runPod(role); outcome != phase.Proceed() {
		return outcome
	}
	d.do(RenewSecret)
	if d.Agent == nil {
		return agentpod.Block(agentpod.Unreachable(PodName(d.Migration, role), d.Now.Sub(d.Pods[role].Since)))
	}
	d.recordProgress()
	return phase.Proceed()
}

func (d *decision) recordProgress() {
	a, since := d.Agent, new(metav1.NewTime(d.Now.Truncate(time.Second)))
	if last := d.status.Progress; last != nil && last.SourceRevision == a.SourceRevision {
		since = cmp.Or(last.SourceRevisionTime, since)
	}
	d.status.Progress = &v1alpha1.EtcdMigrationProgress{
		Step: a.Step, ProcessedBytes: a.ProcessedBytes, SourceRevision: a.SourceRevision, SourceRevisionTime: since,
		LagRevisions: a.Lag, Notice: a.Notice,
	}
}

// checkRefusal blocks the phase with the error that the agent reports, if any. The agent itself keeps retrying.
func (d *decision) checkRefusal() phase.Outcome {
	if refusal := d.Agent.Refusal; refusal.Transient {
		return d.waitOrStall(refusal.Reason, "%s", refusal.Message)
	}
	return agentpod.Block(d.Agent.Refusal)
}
