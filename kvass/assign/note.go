package assign

import (
	"fmt"

	"github.com/metapilot/metapilot/internal/format/units"
)

func (d *planner) note(n Note) { d.plan.Notes = append(d.plan.Notes, n) }

// noteTargets warns about isolated, oversized and unassigned targets.
func (d *planner) noteTargets() {
	waiting := 0
	for i, on := range d.plan.On {
		if on == None {
			waiting++
		} else if d.fleet.Targets[i].Isolated {
			d.note(Note{Why: Isolated, Shard: on, Target: i, Says: "target is isolated on this shard, because two " +
				"shards crashed while scraping it; reduce its metrics, or set sample_limit and body_size_limit in its job"})
		} else if d.kinds[i] == dedicated {
			load := d.fleet.Targets[i].Load
			d.note(Note{Why: Oversized, Shard: on, Target: i, Says: fmt.Sprintf(
				"target exceeds the capacity of a shard (%s series, %s samples/s, %s bytes/s) and has a dedicated shard; "+
					"drop unused metrics or raise the capacity (--cap.*)",
				units.FormatCount(load.Series), units.FormatCount(load.Samples), units.FormatCount(load.Bytes))})
		}
	}
	if waiting > 0 {
		d.note(Note{Why: Waiting, Shard: None, Target: None, Says: fmt.Sprintf(
			"%d targets are not scraped: no reachable shard has free capacity; "+
				"they wait for more shards; if none starts, raise the maximum number of shards", waiting)})
	}
}
