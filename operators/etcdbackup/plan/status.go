package plan

import (
	"regexp"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// progressInterval is how often the status is written if only the revision and time of the backup have advanced.
const progressInterval = 5 * time.Minute

// variableParts matches the parts of an error that differ between attempts: ports, request IDs and times.
var variableParts = regexp.MustCompile(`\w*\d\w*`)

// health decides the conditions Ready, Reconciling and Stalled.
func health(o Observed, problem agentpod.Problem) phase.Outcome {
	switch {
	case o.Backup.Spec.Suspend: // Ready, so that a Helm release does not wait for a suspended backup.
		return phase.Succeed(SuspendedReason, "spec.suspend is set, so no backups are taken")
	case problem.Reason == "" && lacksEncryptionKeys(o):
		return phase.Succeed(BackedUpReason, "the data is current, but "+unrecoverableSecrets)
	case problem.Reason == v1alpha1.HibernatedReason:
		return phase.Succeed(problem.Reason, problem.Message)
	case problem.Reason == "":
		return phase.Succeed(BackedUpReason, "the backup is current")
	}
	stored := apimeta.FindStatusCondition(o.Backup.Status.Conditions, v1alpha1.ReadyCondition)
	if repeatsStoredError(o, stored, problem) { // Keeping the message avoids a status write.
		problem.Message = stored.Message
	}
	return agentpod.Block(problem)
}

const unrecoverableSecrets = "the tenant's Secrets cannot be recovered from this backup if the tenant's namespace is lost: they " +
	"are encrypted at rest, and keys are not backed up without encryption; set spec.storage.encryptionSecretRef"

func lacksEncryptionKeys(o Observed) bool {
	return o.EncryptedAtRest && o.Backup.Spec.Storage.EncryptionSecretRef == nil
}

// repeatsStoredError reports whether the agent's error equals the stored condition, apart from variableParts.
func repeatsStoredError(o Observed, stored *metav1.Condition, problem agentpod.Problem) bool {
	return stored != nil && stored.ObservedGeneration == o.Backup.Generation && stored.Reason == problem.Reason &&
		o.Agent.Report != nil && o.Agent.Report.Refusal.Reason == problem.Reason &&
		variableParts.ReplaceAllString(stored.Message, "") == variableParts.ReplaceAllString(problem.Message, "")
}

// otherConditions returns the conditions that do not affect Ready.
func otherConditions(o Observed, status v1alpha1.EtcdBackupStatus) (all []metav1.Condition) {
	if status.LastDrill != nil {
		all = append(all, drillCondition(status.LastDrill))
	}
	if report := o.Agent.Report; report != nil && report.LastSnapshot != nil {
		status.IncludesCredentials = report.IncludesCredentials
	}
	const credentials = v1alpha1.CredentialsIncludedCondition
	switch {
	case o.Cluster == nil || o.Cluster.Spec.Imported != nil:
		return all
	case lacksEncryptionKeys(o):
		return append(all, phase.Condition(credentials, false, KeysNotBackedUpReason, unrecoverableSecrets))
	case o.Backup.Spec.Storage.EncryptionSecretRef == nil:
		return append(all, phase.Condition(credentials, false, NotEncryptedReason, "CAs and keys are not backed up without "+
			"encryption, so a rebuilt cluster would reject the old credentials; set spec.storage.encryptionSecretRef"))
	case status.IncludesCredentials:
		return append(all, phase.Condition(credentials, true, EncryptedReason, "CAs and keys are stored, encrypted"))
	}
	return append(all, phase.Condition(credentials, false, NotStoredYetReason, "CAs and keys are not stored yet"))
}

// recordProgress copies the agent's progress to the status if that is written anyway, or has become too old.
func (p *Plan) recordProgress(o Observed) {
	p.Latest = p.Status
	report := o.Agent.Report
	if report == nil || report.LastSnapshot == nil {
		return
	}
	latest := &p.Latest
	latest.Revision = report.Revision
	if latest.OldestTime == nil && latest.HistoryLoss == nil { // The agent of an earlier release reports no history.
		latest.OldestRevision = report.OldestRevision
	}
	latest.LastSnapshot, latest.IncludesCredentials = report.LastSnapshot, report.IncludesCredentials
	latest.CredentialsDigest = report.CredentialsDigest
	if !report.BackedUpUntil.IsZero() {
		latest.BackedUpUntil = new(metav1.NewTime(report.BackedUpUntil.Truncate(time.Second)))
	}
	if p.Agent == Remove || p.hasOtherChanges(o.Backup.Status) || progressIsOld(o.Backup.Status, o.Now) {
		p.Status = p.Latest
	}
}

func progressIsOld(stored v1alpha1.EtcdBackupStatus, now time.Time) bool {
	return stored.BackedUpUntil == nil || now.Sub(stored.BackedUpUntil.Time) >= progressInterval
}

// hasOtherChanges reports whether more than the progress has changed. The first of p.Conditions is Ready.
func (p *Plan) hasOtherChanges(stored v1alpha1.EtcdBackupStatus) bool {
	ready, latest := apimeta.FindStatusCondition(stored.Conditions, v1alpha1.ReadyCondition), p.Latest
	return ready == nil || ready.Reason != p.Conditions[0].Reason ||
		stored.LastSnapshot == nil || !stored.LastSnapshot.Time.Equal(&latest.LastSnapshot.Time) ||
		stored.LastHandledReconcileAt != latest.LastHandledReconcileAt ||
		stored.OldestRevision != latest.OldestRevision || stored.IncludesCredentials != latest.IncludesCredentials ||
		stored.CredentialsDigest != latest.CredentialsDigest
}
