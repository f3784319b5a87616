package check

import (
	"cmp"
	"fmt"
)

const (
	defaultQuotaPercent  = 80
	criticalQuotaPercent = 95
	// A database is fragmented if both this share and this amount of it are unused.
	fragmentedPercent = 50
	fragmentedBytes   = 16 << 20
)

func checkQuota(d *Data, o *outcome) {
	var highest int64
	for _, m := range d.responding(o) {
		checkFragmentation(d, o, m)
		if m.Quota == 0 { // Before etcd 3.6, only the metrics report the quota.
			o.addMissingData("the quota of " + m.Name + " is unknown: " + cmp.Or(m.MetricsError, "it does not export "+QuotaMetric))
		}
		if m.Quota > 0 { // A negative quota disables it.
			highest = max(highest, m.DBSize*100/m.Quota)
			checkMemberQuota(d, o, m)
		}
	}
	o.summary = fmt.Sprintf("at most %d%% of the quota is used", highest)
}

func checkMemberQuota(d *Data, o *outcome, m Member) {
	threshold := int64(cmp.Or(d.Thresholds.QuotaPercent, defaultQuotaPercent))
	percent := m.DBSize * 100 / m.Quota
	if percent < threshold {
		return
	}
	severity := warning
	if percent >= criticalQuotaPercent {
		severity = critical
	}
	remedy := "delete data (the resources check lists the largest), make sure that history is compacted, or raise " +
		"--quota-backend-bytes"
	if m.DBSizeInUse*100/m.Quota < threshold {
		remedy = defragmentRemedy(d)
	}
	o.addFinding(severity, m.Name, fmt.Sprintf("the database has %s (%s in use), %d%% of its quota of %s; at 100%% writes fail",
		FormatBytes(m.DBSize), FormatBytes(m.DBSizeInUse), percent, FormatBytes(m.Quota)), remedy)
}

func checkFragmentation(d *Data, o *outcome, m Member) {
	if unused := m.DBSize - m.DBSizeInUse; unused >= fragmentedBytes && unused*100 >= m.DBSize*fragmentedPercent {
		o.addFinding(info, m.Name+" fragmentation", fmt.Sprintf("%s of the database's %s are unused",
			FormatBytes(unused), FormatBytes(m.DBSize)), defragmentRemedy(d))
	}
}

func defragmentRemedy(d *Data) string {
	return d.remedy("defragment the member: the operator does so above spec.maintenance.defragmentAbovePercent, unless "+
		"maintenance is paused", "run etcdctl defrag on one member at a time, or set spec.imported.allowMaintenance")
}
