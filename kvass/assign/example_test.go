package assign_test

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
)

// The first plan of a new coordinator: shard 0 holds two targets that have grown, and shard 1 has none.
func Example() {
	now := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	shard := assign.Shard{Cap: assign.Load{Series: 750_000}}
	fleet := &assign.Fleet{
		Now:    now,
		Shards: []assign.Shard{shard, shard},
		Targets: []assign.Target{
			{Key: 1, Load: assign.Load{Series: 500_000}, Interval: 15 * time.Second, On: assign.None},
			{Key: 2, Load: assign.Load{Series: 300_000}, Interval: 15 * time.Second, On: assign.None},
		},
	}
	before := now.Add(-time.Hour)
	holds := []assign.ReplicaTarget{{Key: 1, Since: before, Scraped: now, Up: true}, {Key: 2, Since: before, Scraped: now, Up: true}}
	reports := [][]assign.Report{{{Heard: now, Answers: true, Holds: holds}}, {{Heard: now, Answers: true}}}
	policy := assign.Defaults()

	holdings, _ := assign.Locate(fleet, reports)
	plan := assign.Decide(fleet, &policy)
	orders := assign.Handover(&plan, holdings, assign.Dedup)

	for _, m := range plan.Moves {
		fmt.Printf("target %d: shard %d -> %d, %s\n", fleet.Targets[m.Target].Key, m.From, m.To, m.Why)
	}
	fmt.Println("shard 0 scrapes", orders[0][0], "until shard 1 has scraped", orders[1][0])
	// Output:
	// target 2: shard 0 -> 1, ShardFull
	// shard 0 scrapes [0 1] until shard 1 has scraped [1]
}
