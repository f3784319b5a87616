package plan

import (
	"cmp"
	"fmt"

	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
	"github.com/metapilot/metapilot/operators/internal/restorefit"
)

// Preflight is the pod in which a dry run tries the image, flags and placement of members that have not run yet. A real
// restore needs none: no client is served yet, and the members start with the data once their spec is corrected.
type Preflight struct {
	Task   `json:",inline"`
	Needed bool `json:"needed"`
	// TenantImage is not tried, because the tenant's author chose it, and the tenant has no namespace to confine it yet.
	TenantImage string `json:"tenantImage"`
}

func (d *decision) checkPreflight() phase.Outcome {
	if !d.Preflight.Needed {
		return phase.Proceed()
	}
	return d.runCheck(d.Preflight.Task, CreatePreflight, DeletePreflight, "trying the members' image, flags and placement in a preflight pod")
}

// checkDryRunAdmission fails a dry run if admission or the cluster's spec would block a step of the real restore.
func (d *decision) checkDryRunAdmission() phase.Outcome {
	switch {
	case !d.spec.DryRun || d.SeedRefused.Reason == "":
		return phase.Proceed()
	case d.SeedRefused.Transient:
		return agentpod.Block(d.SeedRefused)
	}
	return d.fail(d.SeedRefused.Reason, "the restore would be blocked: %s", d.SeedRefused.Message)
}

// trySurvivor recovers a copy of the survivor's data, in a pod beside the member.
func (d *decision) trySurvivor() phase.Outcome {
	switch task := d.Seed; {
	case !d.spec.DryRun:
		return phase.Proceed()
	case task.Result != nil:
		d.status.Revision = task.Result.Revision
		return phase.Proceed()
	case task.Refusal.Reason != "":
		return d.fail(task.Refusal.Reason, "%s: %s. The cluster was not changed", d.status.Member, task.Refusal.Message)
	case task.Finished:
		return d.replaceFinished(task, DeleteSeed)
	case task.Stale:
		d.do(DeleteSeed)
	case task.Problem.Reason != "":
		return agentpod.Block(task.Problem)
	case !d.Workload.Exists:
		return d.awaitWorkload()
	case !task.Exists && d.status.Member == d.Restore.Status.Member: // The choice is stored first.
		d.doFor(CreateSeed, d.ordinal())
	}
	d.status.Namespace = d.Names.Namespace
	return d.wait("recovering a copy of the data of %s", d.status.Member)
}

// blockerReport says why the restore would be refused now. A backup can still be verified then.
func (d *decision) blockerReport() string {
	if other := cmp.Or(d.Writer, d.otherRestore()); other != "" {
		return "; the restore is refused until " + other + " has ended"
	}
	if d.endangersRetainedData() {
		return "; this request would be refused, because " + d.retainedDataAdvice()
	}
	if earlier := d.earlierRestore(); earlier != nil {
		return "; the restore would wait, because EtcdRestore " + earlier.Name + " comes first"
	}
	if d.TenantPaused {
		return "; the restore would wait, because the tenant is paused"
	}
	if why := d.whyVolumeIsPinned(); why != "" {
		return "; the restore would wait, because " + why
	}
	return ""
}

func (d *decision) reportDryRun() phase.Outcome {
	if !d.spec.DryRun {
		return phase.Proceed()
	}
	var report string
	switch backup := d.spec.Backup; {
	case d.spec.Survivor != nil:
		return phase.Succeed(DryRunSucceededReason, "dry run: "+d.survivorReport()+d.blockerReport())
	case backup != nil && backup.CredentialsOnly:
		return phase.Succeed(DryRunSucceededReason, "dry run: the backup has CAs and keys; missing ones would be restored")
	case backup != nil:
		report = fmt.Sprintf("the backup is intact, and revision %d would be restored", d.status.Revision)
	case d.spec.Agent != nil:
		report = fmt.Sprintf("revision %d of the agent would be restored", d.status.Revision)
	default:
		report = "all data would be discarded"
	}
	report += d.preflightReport()
	if known := d.knownRevision(); known > d.status.Revision {
		report += fmt.Sprintf("; the cluster had reached revision %d", known)
	}
	if d.needsConfirmation() && d.Cluster.Spec.Imported == nil {
		report += fmt.Sprintf("; the restore needs spec.replaceClusterID: %q", d.confirmation())
	}
	if d.spec.Backup != nil {
		report += d.credentialsReport()
	}
	return phase.Succeed(DryRunSucceededReason, "dry run: "+report+d.blockerReport())
}

func (d *decision) preflightReport() string {
	notTried := "; the tenant's own image " + d.Preflight.TenantImage + " was not tried, because it may run only in the tenant's namespace"
	switch {
	case d.Preflight.Needed:
		return "; etcd's image, flags and placement have passed a preflight"
	case d.Preflight.TenantImage == "":
		return ""
	case d.spec.Backup != nil && !d.foreign():
		return notTried + ": to try it, restore with credentialsOnly and repeat the dry run"
	}
	return notTried + ", which the restore creates"
}

// credentialsReport says whose CAs and keys a tenant has after the restore of a backup.
func (d *decision) credentialsReport() string {
	isMainEtcd, isTarget := d.isTenant() && d.Cluster.Spec.Tenant.Resource == "", d.Cluster.Status.Serves != ""
	if !isMainEtcd && !isTarget {
		return ""
	}
	source := d.Prepare.Result
	return "; " + restorefit.Credentials{
		TenantExists: d.Workload.Exists || isTarget, Stored: source.HasCredentials, Foreign: d.foreign(), Owner: source.OwnerName,
		UseSource: d.spec.Backup.UseSourceCredentials,
	}.String()
}
