package cause

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

const (
	// nearQuota is ours: etcd's own alert (etcd-mixin, etcdDatabaseQuotaLowSpace) comes at 95 %, from which a client that writes much is at 100 % at once.
	nearQuota = 80 // percent
	// loose is the share of the database in use, in percent, below which most of it is given back by a defragmentation (etcd-mixin,
	// etcdDatabaseHighFragmentationRatio).
	loose = 50
)

// quotaNear: the database of etcd is about to reach its quota, at which etcd takes no changes any more.
func quotaNear(s *sight) model.Cause {
	c := model.Cause{
		Memory: model.CannotHelp, Says: "the etcd database is close to its quota, at which etcd rejects writes",
		Helps: "delete objects or compact etcd, or raise the quota (--quota-backend-bytes)",
	}
	for i := range s.o.Pods {
		pod := &s.o.Pods[i]
		e := pod.Database(s.o.Now)
		if e == nil || e.Quota <= 0 || !s.over(float64(e.Size)*100, float64(e.Quota)*nearQuota) {
			continue
		}
		if e.Used > 0 && float64(e.Used)*100 < float64(e.Size)*loose {
			c.Helps = "defragment etcd (most of the database is free space), or raise the quota (--quota-backend-bytes)"
		}
		c.Confidence = sure + 5
		c.Evidence = append(c.Evidence, fmt.Sprintf("%s: database size %s, quota %s%s",
			pod.Name, model.Short(model.Memory, e.Size), model.Short(model.Memory, e.Quota), inUse(e)))
	}
	if c.Confidence == 0 {
		return none
	}
	return c
}

func inUse(e *model.Etcd) string {
	if e.Used <= 0 {
		return ""
	}
	return ", in use " + model.Short(model.Memory, e.Used)
}
