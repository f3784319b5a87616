package cause

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

const (
	// nearQuotaPercent is lower than the 95% of etcd-mixin's alert, which a busy writer passes too quickly.
	nearQuotaPercent = 80
	// fragmentedBelow is the percentage of the database in use below which etcd-mixin advises defragmentation.
	fragmentedBelow = 50
)

// quotaNear detects an etcd database that is about to reach its quota. Says is the finding, and Helps the remedy.
func quotaNear(d *detector) model.Cause {
	c := model.Cause{
		Memory: model.CannotHelp, Says: "the etcd database is close to its quota, at which etcd rejects writes",
		Helps: "delete objects or compact etcd, or raise the quota (--quota-backend-bytes)",
	}
	for i := range d.obs.Pods {
		pod := &d.obs.Pods[i]
		e := pod.Database(d.obs.Now)
		if e == nil || e.Quota <= 0 || !d.exceeds(float64(e.Size)*100, float64(e.Quota)*nearQuotaPercent) {
			continue
		}
		if e.Used > 0 && float64(e.Used)*100 < float64(e.Size)*fragmentedBelow {
			c.Helps = "defragment etcd (most of the database is free space), or raise the quota (--quota-backend-bytes)"
		}
		c.Confidence = highConfidence + 5
		c.Evidence = append(c.Evidence, fmt.Sprintf("%s: database size %s, quota %s%s",
			pod.Name, model.FormatAmount(model.Memory, e.Size), model.FormatAmount(model.Memory, e.Quota), inUse(e)))
	}
	return c
}

func inUse(e *model.Etcd) string {
	if e.Used <= 0 {
		return ""
	}
	return ", in use " + model.FormatAmount(model.Memory, e.Used)
}
