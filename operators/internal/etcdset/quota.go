package etcdset

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// defaultQuota is what etcd uses if the flag is missing or 0.
const defaultQuota = 2 << 30

// quotaOf returns the database quota that a member's arguments set. A negative value turns it off. So does an invalid one
// here, because the preflight pod reports that.
func quotaOf(args []string) int64 {
	value := "0"
	for _, arg := range args {
		if v, found := strings.CutPrefix(arg, "--quota-backend-bytes="); found {
			value = v
		}
	}
	quota, err := strconv.ParseInt(value, 0, 64)
	if err != nil || quota < 0 {
		return math.MaxInt64
	}
	return cmp.Or(quota, defaultQuota)
}

// CheckQuotaChange returns why the members must not get the quota in args, or "". The preflight pod cannot find that out,
// because it has no data. A tenth of the quota has to stay free, or the next writes would raise the NOSPACE alarm.
func CheckQuotaChange(deployed Deployed, members []v1alpha1.EtcdMember, args []string) string {
	if deployed.Spec == nil {
		return ""
	}
	quota, current := quotaOf(args), etcdContainer(&deployed.Spec.Template.Spec)
	for _, m := range members {
		if current != nil && m.DBSizeBytes > quota/10*9 && quota < quotaOf(current.Args) {
			return fmt.Sprintf("etcd's quota is not lowered to %s, because %s has a database file of %d MiB, which is over 90%% of that",
				resource.NewQuantity(quota, resource.BinarySI), m.Name, m.DBSizeBytes>>20)
		}
	}
	return ""
}
