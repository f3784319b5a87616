package plan

import (
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
	"github.com/metapilot/metapilot/operators/internal/restorefit"
)

// KMSCheck is the pod in which a tenant's KMS plugins decrypt samples of the backup.
type KMSCheck struct {
	Task `json:",inline"`
	// Needed is true if the backup is encrypted with KMS, and the tenant has API servers. A rebuild stops nothing.
	Needed bool `json:"needed"`
	// Undeployed is a plugin that the backup needs, and the API servers' pod template lacks.
	Undeployed string `json:"undeployed"`
}

// checkKMS proceeds once the plugins have shown that the API servers will be able to read the restored objects.
func (d *decision) checkKMS() phase.Outcome {
	switch check := d.KMSCheck; {
	case !check.Needed || check.Result != nil:
		return phase.Proceed()
	case check.Refusal.Reason != "":
		return d.fail(check.Refusal.Reason, "%s. The cluster was not changed", check.Refusal.Message)
	case check.Finished:
		return d.replaceFinished(check.Task, DeleteKMSCheck)
	case check.Problem.Reason != "":
		return agentpod.Block(check.Problem)
	case check.Exists:
	case check.Undeployed != "":
		return d.awaitOthers(restorefit.KMSPluginMissingReason, "waiting for the API servers to get the KMS plugin "+
			check.Undeployed+", which needs a tenant that is awake and has it in spec.extraComponents")
	default:
		d.do(CreateKMSCheck)
	}
	return d.wait("checking that the tenant's KMS plugins can decrypt the backup")
}
