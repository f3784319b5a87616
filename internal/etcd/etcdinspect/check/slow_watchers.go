package check

import "github.com/metapilot/metapilot/internal/format/render"

// checkSlowWatchers uses the lower of two scrapes, because every watch from an old revision is briefly slow.
func checkSlowWatchers(d *Data, o *outcome) {
	for _, m := range d.scraped(o) {
		if _, ok := m.value(o, SlowWatchersMetric); ok && m.SlowWatchers > 0 {
			o.addFinding(warning, m.Name, "the member has "+render.Count(int64(m.SlowWatchers), "slow watcher")+
				", whose clients see stale data and must list again after a compaction",
				"check the CPU and network of etcd's clients, such as the API servers, and reduce the write rate")
		}
	}
	o.summary = "no slow watchers"
}
