package plan

import (
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
	"github.com/metapilot/metapilot/operators/internal/restorefit"
)

// KMSCheck is the pod in which the KMS plugins of a tenant's spec decrypt samples of the backup.
type KMSCheck struct {
	Task `json:",inline"`
	// Needed is true if the cluster holds a tenant's objects, and the backup is encrypted with KMS.
	Needed bool `json:"needed"`
	// Invalid is the error in the tenant's spec that keeps the plugins from running, such as a missing plugin or file.
	Invalid agentpod.Problem `json:"invalid"`
}

// checkKMS proceeds once the plugins have shown that the API servers will be able to read the restored objects.
func (d *decision) checkKMS() phase.Outcome {
	switch invalid := d.KMSCheck.Invalid; {
	case !d.KMSCheck.Needed:
		return phase.Proceed()
	case invalid.Reason == restorefit.KMSPluginMissingReason:
		return d.fail(invalid.Reason, "%s. The cluster was not changed", invalid.Message)
	case invalid.Reason != "":
		return agentpod.Block(invalid)
	case d.Workload.Exists: // Then the tenant's namespace and its NetworkPolicies exist too.
		return d.runCheck(d.KMSCheck.Task, CreateKMSCheck, DeleteKMSCheck, "checking that the tenant's KMS plugins can decrypt the backup")
	case d.spec.DryRun:
		return d.fail(KMSNotCheckedReason, "the backup is intact, but the tenant has no namespace with etcd yet, in which its KMS "+
			"plugins could show that they can decrypt it; start the restore, which checks that before it writes any data, or "+
			"restore with credentialsOnly and repeat the dry run")
	}
	// The tenant is being rebuilt and has no etcd StatefulSet yet. Later steps restore its credentials and wait for the
	// StatefulSet. The plugins are checked in a reconcile after that, before any data is written.
	return phase.Proceed()
}
