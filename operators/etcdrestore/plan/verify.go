package plan

import (
	"cmp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// verify checks the request and its source while the cluster keeps running.
func (d *decision) verify() phase.Outcome {
	return phase.First(d.checkRequest, d.checkNotPaused, d.checkDryRunAdmission, d.verifySource, d.checkPreflight, d.checkKMS,
		d.reportDryRun, d.restoreCredentials, d.awaitWorkload, d.commit)
}

func (d *decision) verifySource() phase.Outcome {
	switch { // The volume comes first, so that a restore that has waited for it gets the latest backup.
	case d.spec.Backup != nil:
		return phase.First(d.checkVolume, d.runPrepare, d.checkOwner, d.checkEnd, d.checkFit, d.checkCredentials, d.recordBackup)
	case d.spec.Survivor != nil:
		return phase.First(d.chooseSurvivor, d.checkVolume, d.trySurvivor)
	case d.spec.Agent != nil:
		return phase.First(d.checkVolume, d.awaitAgent, d.checkCredentials)
	}
	return phase.First(d.checkVolume, d.checkCredentials)
}

// awaitAgent proceeds while the agent of spec.agent serves a database. One that was restarted may serve a later one.
func (d *decision) awaitAgent() phase.Outcome {
	if d.Prepare.Result == nil {
		return d.waitOrStall(agentpod.AgentUnreachableReason, "waiting for pod "+d.spec.Agent.PodName+" to serve a database")
	}
	d.status.Revision, d.status.Hash = d.Prepare.Result.Revision, d.Prepare.Result.Hash
	return phase.Proceed()
}

// runPrepare proceeds while a prepare pod serves the verified data, or has verified it in a dry run.
func (d *decision) runPrepare() phase.Outcome {
	task, verifying := d.Prepare, d.status.Phase == v1alpha1.RestoreVerifying
	switch {
	case task.Terminating || task.Foreign || task.Stale:
		d.do(DeletePrepare)
		return d.wait("waiting for the previous prepare pod to terminate")
	case task.Result != nil:
		return phase.Proceed()
	case task.Refusal.Reason != "" && verifying:
		return d.fail(task.Refusal.Reason, "%s. The cluster was not changed", task.Refusal.Message)
	case task.Finished || task.Refusal.Reason != "":
		return d.replaceFinished(task, DeletePrepare)
	}
	if problem := cmp.Or(d.SourceProblem, task.Problem); problem.Reason != "" {
		return agentpod.Block(problem)
	}
	if !task.Exists {
		d.do(CreatePrepare)
	}
	if d.spec.Backup.Upload {
		return d.wait("waiting for metapilot adopt to upload the snapshot to pod %s; if it has ended, run it again", PrepareName(d.Restore))
	}
	return d.wait("downloading and verifying the backup in pod %s", PrepareName(d.Restore))
}

// ExpectedOwner returns the identity that the backup must have. It is empty for a cluster that has none yet, which
// accepts the backups of an EtcdCluster with its own namespace and name.
func ExpectedOwner(o Observed) string {
	if id := o.Cluster.Status.Identity; id != nil {
		return id.ID
	}
	if o.Cluster.Spec.Tenant != nil && o.Workload.Exists {
		return o.Names.ClusterToken()
	}
	return ""
}

func (d *decision) foreign() bool {
	source := d.Prepare.Result
	if expected := ExpectedOwner(d.Observed); expected != "" {
		return source.OwnerID != expected
	}
	return source.OwnerName != d.Cluster.Namespace+"/"+d.Cluster.Name
}

func (d *decision) checkOwner() phase.Outcome {
	if source := d.Prepare.Result; d.foreign() && !d.spec.Backup.AllowForeign {
		return d.fail(ForeignBackupReason, "the backup belongs to another cluster, %s with identity %s; check the "+
			"storage prefix, or set spec.backup.allowForeign", source.OwnerName, source.OwnerID)
	}
	return phase.Proceed()
}

// missingDeltaReason is also what the agent reports for a gap within a backup.
const missingDeltaReason = "MissingDelta"

// checkEnd notices that the last objects of a backup were deleted, which the remaining ones cannot show.
func (d *decision) checkEnd() phase.Outcome {
	if found := d.Prepare.Result.Revision; found < d.ExpectedRevision {
		return d.fail(missingDeltaReason, "the backup ends at revision %d, but EtcdBackup %s has stored revision %d, "+
			"so objects were deleted; to accept the older data, restore revision %[1]d", found, d.spec.Backup.Name, d.ExpectedRevision)
	}
	return phase.Proceed()
}

func (d *decision) checkCredentials() phase.Outcome {
	const absent = "the backup has no CAs and keys, because it was taken without encryption"
	backup := d.spec.Backup
	tenantNeedsThem := d.isTenant() && d.Cluster.Spec.Tenant.Resource == "" && !d.Workload.Exists && d.awaitsRestore()
	switch {
	case backup != nil && d.Prepare.Result.HasCredentials: // The backup has the CAs and keys.
	case backup != nil && backup.CredentialsOnly:
		return d.fail(CredentialsMissingReason, absent+"; recover the Secrets from elsewhere")
	case backup != nil && tenantNeedsThem:
		return d.fail(CredentialsMissingReason, absent+"; create the tenant with initialData: Empty and restore with "+
			"allowForeign, which invalidates its old credentials")
	case tenantNeedsThem:
		return d.fail(CredentialsMissingReason, "the tenant has no CAs and waits for those of a backup; to start "+
			"without data, create it with initialData: Empty")
	}
	return phase.Proceed()
}

func (d *decision) recordBackup() phase.Outcome {
	source := d.Prepare.Result
	d.status.Revision, d.status.Hash = source.Revision, source.Hash
	if !source.Time.IsZero() {
		d.status.DataTime = new(metav1.NewTime(source.Time.Truncate(time.Second)))
	}
	if !d.foreign() {
		d.status.SourceID = source.OwnerID
	}
	return phase.Proceed()
}

// knownRevision is the highest revision that the cluster is known to have reached.
func (d *decision) knownRevision() int64 {
	known := max(d.status.Previous.Revision, d.identity().Revision, d.BackedUpRevision, d.spec.MinRevision)
	for _, m := range d.Members {
		known = max(known, m.Revision)
	}
	if d.Prepare.Result != nil && !d.foreign() {
		known = max(known, d.Prepare.Result.LatestRevision)
	}
	return known
}

// restoreCredentials installs missing CAs and keys. It never replaces existing ones.
func (d *decision) restoreCredentials() phase.Outcome {
	if verbs := d.credentialsVerbs(); len(verbs) > 0 && !d.status.CredentialsRestored {
		for _, verb := range verbs {
			d.do(verb)
		}
		d.status.CredentialsRestored = true
		return d.wait("restoring missing CAs and keys")
	}
	switch {
	case ReplacesData(d.Restore):
		return phase.Proceed()
	case d.CredentialsPending:
		return d.awaitOwner(CredentialsMissingReason, "waiting for the tenant controller to install the CAs and keys")
	}
	return phase.Succeed(CredentialsRestoredReason, "missing CAs and keys were restored; etcd was not changed")
}

func (d *decision) credentialsVerbs() (verbs []Verb) {
	isNew := !d.Workload.Exists && d.Cluster.Status.Identity == nil && (d.NoVolumes || d.awaitsRestore())
	switch {
	case d.hasCredentials(d.needsForeignCredentials(isNew)):
		verbs = []Verb{RestoreCredentials}
	case isNew && !d.isTenant():
		verbs = []Verb{GenerateCAs}
	}
	if d.Cluster.Status.Serves != "" && d.hasCredentials(ReplacesData(d.Restore)) {
		verbs = append(verbs, RestoreTenantCredentials)
	}
	return verbs
}

// hasCredentials reports whether the source is a backup with CAs and keys. Another cluster's count only if accepted.
func (d *decision) hasCredentials(acceptForeign bool) bool {
	return d.spec.Backup != nil && d.Prepare.Result.HasCredentials && (acceptForeign || !d.foreign())
}

// needsForeignCredentials is true for a new tenant, which has no other source of CAs, and for an existing one, which
// takes only the encryption keys.
func (d *decision) needsForeignCredentials(isNew bool) bool {
	return d.isTenant() && (isNew || d.Workload.Exists && ReplacesData(d.Restore))
}

// checkNotPaused holds back all but a dry run, which needs nothing from the tenant's controller.
func (d *decision) checkNotPaused() phase.Outcome {
	if d.TenantPaused && !d.spec.DryRun {
		return phase.Stall(TenantPausedReason, "the restore waits, because the tenant is paused; resume its Cluster, or "+
			"remove its annotation cluster.x-k8s.io/paused")
	}
	return phase.Proceed()
}

// awaitOwner waits for the controller of the tenant or the standalone workload, and quotes what stalls it.
func (d *decision) awaitOwner(reason, message string) phase.Outcome {
	return phase.First(d.checkNotPaused, func() phase.Outcome {
		if d.OwnerProblem == "" {
			return d.wait("%s", message)
		}
		return d.waitOrStall(reason, message+": "+d.OwnerProblem)
	})
}

func (d *decision) awaitWorkload() phase.Outcome {
	if !d.Workload.Exists {
		return d.awaitOwner(WorkloadMissingReason, "waiting for the members' StatefulSet")
	}
	return agentpod.Block(d.SeedRefused)
}

// commit records what the later phases need, because the members no longer respond then.
func (d *decision) commit() phase.Outcome {
	d.status.Namespace = d.Names.Namespace
	d.status.Previous.Revision = d.knownRevision()
	d.status.KeepLock = d.Cluster.Status.Lock != nil
	d.status.Member = d.Names.PodName(d.chooseVolume())
	return phase.Proceed()
}

// RevisionFloor returns a revision that the restored cluster must exceed. Without a recorded identity, an earlier
// restore may have raised the revision above everything in the backup; after an abandoned restore, the members could
// not be asked for theirs. The time in microseconds then takes the place of the missing record, since no cluster makes
// a million writes a second.
func RevisionFloor(status v1alpha1.EtcdRestoreStatus) int64 {
	floor := max(status.Previous.Revision, status.Revision)
	if status.Previous.ClusterID == "" || status.KeepLock {
		floor = max(floor, status.StartTime.UnixMicro())
	}
	return floor
}

// checkFit refuses a backup with which the cluster would not work.
func (d *decision) checkFit() phase.Outcome {
	if problem := d.Workload.Check(d.Prepare.Result.Data); problem.Reason != "" && !d.spec.Backup.CredentialsOnly {
		if d.Cluster.Status.Hibernated {
			problem.Message += ". A new version or quota takes effect only once the tenant is awake"
		}
		return d.fail(problem.Reason, "%s. The cluster was not changed", problem.Message)
	}
	return phase.Proceed()
}
