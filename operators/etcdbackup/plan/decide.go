package plan

import (
	"cmp"
	"fmt"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

const (
	// How often the agent is polled.
	recheckIdle    = 30 * time.Second
	recheckStalled = 10 * time.Second
	recheckBusy    = 2 * time.Second

	// creationGrace is how long the objects that are applied together with an EtcdBackup may be missing.
	creationGrace = time.Minute
	// refusalGrace is how long a transient error of the agent may last before the backup is Stalled.
	refusalGrace = time.Minute
	// lagGrace is how far the backup may be behind, in addition to two delta intervals.
	lagGrace = 30 * time.Second
	// snapshotGrace is how late a snapshot may be. Agents delay theirs by up to half of it, to spread the load.
	snapshotGrace = time.Hour
)

// Decide returns what to run and what to report.
func Decide(o Observed) Plan {
	p := Plan{Status: *o.Backup.Status.DeepCopy()}
	problem := Pause(o)
	if o.Backup.Spec.Suspend || problem.Reason != "" {
		p.Agent = Remove
		if o.Drill.Exists {
			p.Drill = Remove
		}
	} else {
		problem = p.run(o)
	}
	if o.Agent.Report.foundNoBackup() {
		p.Status.IncludesCredentials, p.Status.CredentialsDigest = false, ""
	}
	p.Conditions = append(health(o, problem).Conditions(), otherConditions(o, p.Status)...)
	p.Recheck = p.recheck(o, problem)
	p.recordHistory(o)
	p.recordProgress(o)
	return p
}

// Pause returns why the cluster must not be backed up now. No pod touches the storage meanwhile.
func Pause(o Observed) agentpod.Problem {
	name := o.Backup.Spec.ClusterRef.Name
	if o.Cluster == nil {
		return agentpod.Problem{
			Reason: ClusterUnavailableReason, Transient: isNew(o),
			Message: fmt.Sprintf("EtcdCluster %s does not exist; create it or its TenantCluster; if a failed or reverted change has left "+
				"this EtcdBackup behind, delete it, which keeps the stored backups", name),
		}
	}
	status := o.Cluster.Status
	stalled := apimeta.FindStatusCondition(status.Conditions, v1alpha1.StalledCondition)
	switch {
	case status.Lock != nil:
		return waiting(ClusterLockedReason, "paused because %s %s has locked the cluster", status.Lock.Kind, status.Lock.Name)
	case status.DataLoss != nil, stalled != nil && stalled.Reason == v1alpha1.DataLostReason:
		return agentpod.Problem{Reason: ClusterDataLostReason, Message: fmt.Sprintf(
			"EtcdCluster %s has lost its data, so backups are paused to keep the stored ones; see its condition Stalled, "+
				"or run \"metapilot etcd restore %[1]s --namespace %s --dry-run\"", name, o.Backup.Namespace)}
	case status.Hibernated:
		return waiting(v1alpha1.HibernatedReason, "paused while the tenant of EtcdCluster %s hibernates", name)
	case status.Identity == nil:
		return waiting(WaitingForClusterReason, "waiting for EtcdCluster %s to serve for the first time, or to be restored", name)
	}
	return agentpod.Problem{}
}

func waiting(reason, format string, args ...any) agentpod.Problem {
	return agentpod.Problem{Reason: reason, Message: fmt.Sprintf(format, args...), Transient: true}
}

func isNew(o Observed) bool { return o.Now.Sub(o.Backup.CreationTimestamp.Time) < creationGrace }

// run plans for a cluster that may be backed up, and returns why the backup is not current.
func (p *Plan) run(o Observed) agentpod.Problem {
	if problem := o.SetupProblem; problem.Reason != "" { // A running agent goes on with its previous settings.
		problem.Transient = problem.Transient || problem.Reason != InvalidScheduleReason && isNew(o)
		return problem
	}
	p.Agent = Run
	p.planDrill(o)
	if report := o.Agent.Report; report != nil && !o.Agent.Outdated && o.Request != p.Status.LastHandledReconcileAt {
		if o.Request == "" || o.Request == report.HandledRequest {
			p.Status.LastHandledReconcileAt = o.Request
		} else {
			p.RequestSnapshot = true
		}
	}
	return cmp.Or(o.Drill.InvalidSchedule, o.CreateProblem, agentProblem(o))
}

func agentProblem(o Observed) agentpod.Problem {
	agent := o.Agent
	switch {
	case agent.Problem.Reason != "" && !agent.Outdated:
		return agent.Problem
	case agent.Outdated || !agent.Running:
		return waiting(StartingReason, "starting the agent")
	case agent.Report == nil:
		return agentpod.Unreachable(agent.Name, failingFor(o))
	}
	return reportProblem(o, agent.Report)
}

func reportProblem(o Observed, report *Report) agentpod.Problem {
	if refusal := report.Refusal; refusal.Reason != "" {
		refusal.Transient = report.EtcdUnreachable || refusal.Transient && failingFor(o) < refusalGrace
		return refusal
	}
	if report.LastSnapshot == nil || report.ClusterID != o.Cluster.Status.Identity.ClusterID {
		return waiting(WaitingForSnapshotReason, "taking the first snapshot of the cluster")
	}
	interval := DeltaInterval(o.Backup)
	if interval > 0 && o.Now.Sub(report.BackedUpUntil) > lagGrace+2*interval {
		return waiting(BehindReason, "recent changes are not stored yet; if this persists, check the agent's log")
	}
	if !o.SnapshotDue.IsZero() && o.Now.Sub(o.SnapshotDue) > snapshotGrace {
		return waiting(BehindReason, "the scheduled snapshot is overdue; check the agent's log")
	}
	return agentpod.Problem{}
}

// DeltaInterval returns how often changes are uploaded; zero means never.
func DeltaInterval(b *v1alpha1.EtcdBackup) time.Duration {
	return cmp.Or(b.Spec.DeltaInterval, &metav1.Duration{}).Duration // The API server sets the default.
}

// failingFor is how long the running agent has not been Ready.
func failingFor(o Observed) time.Duration {
	ready := apimeta.FindStatusCondition(o.Backup.Status.Conditions, v1alpha1.ReadyCondition)
	if ready == nil || ready.Status == metav1.ConditionTrue {
		return 0
	}
	return min(o.Now.Sub(ready.LastTransitionTime.Time), o.Now.Sub(o.Agent.Since))
}

func (p *Plan) recheck(o Observed, problem agentpod.Problem) time.Duration {
	switch {
	case p.Agent == Remove:
		return recheckIdle // A change of the EtcdCluster triggers a reconcile.
	case problem.Reason != "" && !problem.Transient:
		return recheckStalled
	case problem.Reason != "" || p.RequestSnapshot:
		return recheckBusy
	case o.Drill.Due.After(o.Now):
		return min(recheckIdle, o.Drill.Due.Sub(o.Now)+time.Second)
	}
	return recheckIdle
}
