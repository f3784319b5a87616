package agentrun

import (
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/operators/internal/restorefit"
)

// RestoredData describes the database that a prepare agent has restored.
func RestoredData(r agentapi.Result) restorefit.Data {
	return restorefit.Data{
		EtcdVersion: r.EtcdVersion, SizeBytes: r.SizeBytes, KubernetesVersion: r.KubernetesVersion, ServiceCIDRs: r.ServiceCIDRs,
	}
}
