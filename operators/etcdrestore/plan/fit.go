package plan

import (
	"github.com/metapilot/metapilot/operators/internal/phase"
	"github.com/metapilot/metapilot/operators/internal/restorefit"
)

// checkFit refuses a backup with which the cluster would not work.
func (d *decision) checkFit() phase.Outcome {
	if problem := d.Workload.Check(d.Prepare.Result.Data); problem.Reason != "" && !d.spec.Backup.CredentialsOnly {
		return d.fail(problem.Reason, "%s. The cluster was not changed", problem.Message)
	}
	return phase.Proceed()
}

// credentialsReport says whose CAs and keys a tenant has after the restore of a backup.
func (d *decision) credentialsReport() string {
	if !d.isTenant() || d.Cluster.Spec.Tenant.Resource != "" {
		return ""
	}
	source := d.Prepare.Result
	return "; " + restorefit.Credentials{
		TenantExists: d.Workload.Exists, Stored: source.HasCredentials, Foreign: d.foreign(), Owner: source.OwnerName,
		UseSource: d.spec.Backup.UseSourceCredentials,
	}.String()
}
