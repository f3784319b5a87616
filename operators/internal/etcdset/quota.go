package etcdset

import (
	"fmt"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
)

// Quota returns the database quota of the deployed template in bytes, or 0 if there is no template.
func (d Deployed) Quota() int64 {
	if d.Spec != nil {
		if c := etcdContainer(&d.Spec.Template.Spec); c != nil {
			return etcdflags.Quota(c.Args)
		}
	}
	return 0
}

// CheckQuotaChange returns why the members must not get this quota, or "". The preflight pod cannot find that out,
// because it has no data. A tenth of the quota has to stay free, or the next writes would raise the NOSPACE alarm.
func CheckQuotaChange(deployed Deployed, members []v1alpha1.EtcdMember, quota int64) string {
	for _, m := range members {
		if m.DBSizeBytes > quota/10*9 && quota < deployed.Quota() {
			return fmt.Sprintf("etcd's quota is not lowered to %s, because %s has a database file of %d MiB, which is over 90%% of that",
				resource.NewQuantity(quota, resource.BinarySI), m.Name, m.DBSizeBytes>>20)
		}
	}
	return ""
}
