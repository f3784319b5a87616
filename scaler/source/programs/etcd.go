package programs

import (
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source/exposition"
)

// etcdOf converts an etcd member's metrics. If r is nil, it returns only the database sizes.
func etcdOf(scrape *exposition.Scrape, r *exposition.Rates) *model.Etcd {
	e := &model.Etcd{Size: int64(scrape.Total(size)), Used: int64(scrape.Total(used)), Quota: int64(scrape.Total(quota))}
	if r == nil {
		return e
	}
	e.Fsync, e.Commit = r.Latencies(fsync, false)[""], r.Latencies(commit, false)[""] // Without labels, the key is "".
	e.LeaderChanges = r.Total(leaderChanges) * 3600                                   // per hour
	e.ProposalsFailed = r.Total(proposalsFailed)
	return e
}
