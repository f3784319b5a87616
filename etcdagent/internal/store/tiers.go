package store

import (
	"slices"
	"time"
)

const day = 24 * time.Hour

// archiveIDs selects the snapshots to keep without their deltas: the first of each recent day and week. Days start at
// midnight UTC, and weeks on Monday. snapshots must be ordered from oldest to newest.
func (r Retention) archiveIDs(snapshots []Snapshot, now time.Time) (ids []string) {
	for period, count := range map[time.Duration]int{day: r.Daily, 7 * day: r.Weekly} {
		var last time.Time
		for _, snapshot := range snapshots {
			start := snapshot.Time.Truncate(period)
			expired := r.MaxAge > 0 && now.Sub(snapshot.Time) > r.MaxAge
			if count == 0 || expired || snapshot.StoredBytes != snapshot.SizeBytes || start.Equal(last) {
				continue
			}
			last = start
			if now.Truncate(period).Sub(start)/period <= time.Duration(count) {
				ids = append(ids, snapshot.ID)
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// Archived reports whether retention has kept a snapshot, but not the deltas that followed it.
func (c *Catalog) Archived(snapshot Snapshot) bool { return snapshot.ID < c.Head.FirstChain }

// Chains returns the readable snapshots that are not archived.
func (c *Catalog) Chains() []Snapshot { return slices.DeleteFunc(c.Readable(), c.Archived) }
