package assign

import (
	"fmt"

	"github.com/metapilot/metapilot/internal/format/units"
)

const (
	isolatedMessage = "target is isolated on this shard, because two shards crashed while scraping it; " +
		"reduce its metrics, or set sample_limit and body_size_limit in its job"
	oversizedFormat = "target exceeds the capacity of a shard (%s series, %s samples/s, %s bytes/s) and has a dedicated shard; " +
		"drop unused metrics or raise the capacity (--cap.*)"
	unassignedFormat = "%d targets are not scraped: no reachable shard has free capacity; " +
		"they wait for more shards; if none starts, raise the maximum number of shards"
)

func (d *planner) note(n Note) { d.plan.Notes = append(d.plan.Notes, n) }

// noteTargets warns about each isolated or oversized target, and once about all unassigned ones.
func (d *planner) noteTargets() {
	unassigned := 0
	for i, shard := range d.plan.On {
		switch {
		case shard == None:
			unassigned++
		case d.fleet.Targets[i].Isolated:
			d.note(Note{Why: Isolated, Shard: shard, Target: i, Says: isolatedMessage})
		case d.kinds[i] == dedicated:
			load := d.fleet.Targets[i].Load
			message := fmt.Sprintf(oversizedFormat,
				units.FormatCount(load.Series), units.FormatCount(load.Samples), units.FormatCount(load.Bytes))
			d.note(Note{Why: Oversized, Shard: shard, Target: i, Says: message})
		}
	}
	if unassigned > 0 {
		d.note(Note{Why: Waiting, Shard: None, Target: None, Says: fmt.Sprintf(unassignedFormat, unassigned)})
	}
}
