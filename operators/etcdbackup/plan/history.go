package plan

import (
	"cmp"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// Reasons of HistoryIntact.
const (
	IntactReason         = "Intact"
	KeyMissingReason     = "KeyMissing"
	ObjectsMissingReason = "ObjectsMissing"
)

// lossReportPeriod is how long a loss that is not repaired stays in the status.
const lossReportPeriod = 24 * time.Hour

// History is the part of a backup that can be restored.
type History struct {
	// OldestRevision and OldestTime start the restorable range. They are zero if the latest snapshot is unreadable.
	OldestRevision int64     `json:"oldestRevision"`
	OldestTime     time.Time `json:"oldestTime"`
	// RetainedSince is the time before which retention has deleted the snapshots and their deltas.
	RetainedSince time.Time `json:"retainedSince"`
	// LostArchives is the number of daily and weekly snapshots that are missing or unreadable.
	LostArchives int `json:"lostArchives"`
	// KeyMissing is true if a stored snapshot needs a key that the Secret does not list.
	KeyMissing        bool `json:"keyMissing"`
	PreviousKeyNeeded bool `json:"previousKeyNeeded"`
}

// lost reports whether the backup can no longer be restored from start on, for a cause other than retention.
func (h *History) lost(start *metav1.Time) bool {
	return start != nil && (h.OldestTime.IsZero() || h.OldestTime.After(start.Time) && h.OldestTime.After(h.RetainedSince))
}

// foundNoBackup reports whether the agent has read the storage, and found no current chain. The report may be nil.
func (r *Report) foundNoBackup() bool {
	return r != nil && r.LastSnapshot == nil && r.History != nil && r.History.OldestTime.IsZero()
}

// recordHistory detects lost history by comparing the restorable range with the status, which survives such a loss.
func (p *Plan) recordHistory(o Observed) {
	if o.Agent.Report == nil || o.Agent.Report.History == nil {
		return
	}
	h, status := o.Agent.Report.History, &p.Status
	status.HistoryLoss = h.nextLoss(status, o.Now)
	status.OldestRevision, status.OldestTime, status.PreviousKeyNeeded = h.OldestRevision, nil, h.PreviousKeyNeeded
	if !h.OldestTime.IsZero() {
		status.OldestTime = new(metav1.NewTime(h.OldestTime))
	}
	switch {
	case status.HistoryLoss != nil:
		p.Conditions = append(p.Conditions, h.lossCondition(status.HistoryLoss))
	case status.OldestTime != nil:
		p.Conditions = append(p.Conditions, phase.Condition(v1alpha1.HistoryIntactCondition, true, IntactReason,
			"the backup can be restored from status.oldestTime on"))
	}
}

func (h *History) nextLoss(stored *v1alpha1.EtcdBackupStatus, now time.Time) *v1alpha1.BackupHistoryLoss {
	known, detected := stored.HistoryLoss, &v1alpha1.BackupHistoryLoss{DetectedTime: metav1.NewTime(now.Truncate(time.Second))}
	switch {
	case h.lost(stored.OldestTime):
		first := cmp.Or(known, detected) // A further loss keeps the start of the range from before the first one.
		detected.PreviousOldestTime = cmp.Or(first.PreviousOldestTime, stored.OldestTime)
		return detected
	case h.LostArchives > 0:
		return cmp.Or(known, detected)
	case known != nil && h.lost(known.PreviousOldestTime) && (h.OldestTime.IsZero() || now.Sub(known.DetectedTime.Time) < lossReportPeriod):
		return known
	}
	return nil
}

func (h *History) lossCondition(loss *v1alpha1.BackupHistoryLoss) metav1.Condition {
	effect := fmt.Sprintf("%d of the daily and weekly snapshots cannot be restored", h.LostArchives)
	switch {
	case h.OldestTime.IsZero():
		effect = "the latest data cannot be restored until the next snapshot is stored"
	case h.lost(loss.PreviousOldestTime):
		effect = fmt.Sprintf("the range that can be restored starts at %s instead of %s",
			h.OldestTime.UTC().Format(time.RFC3339), loss.PreviousOldestTime.UTC().Format(time.RFC3339))
	}
	if h.KeyMissing {
		return phase.Condition(v1alpha1.HistoryIntactCondition, false, KeyMissingReason, effect+
			", because the encryption Secret no longer lists a key; add the previous key on a line after the current one")
	}
	return phase.Condition(v1alpha1.HistoryIntactCondition, false, ObjectsMissingReason, effect+
		", because objects are missing that retention has not removed; unless spec.storage was changed, check the bucket's "+
		"lifecycle rules and who may delete from it; metapilot etcd export --list shows what is left")
}
