package feed

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/promclient"
)

// maxClockSkew is how far a sample's time may lie after the time of the query.
const maxClockSkew = time.Second

// snapshotKey is one step of a range query for one instance of a target.
type snapshotKey struct {
	id   string // the container's cgroup
	step int64
}

// candidates are the unchecked snapshots of one target.
type candidates map[snapshotKey]*Snapshot

func targetOf(labels map[string]string) Target {
	return Target{labels["namespace"], labels["pod"], labels["container"]}
}

// group splits the result of a snapshot query by target.
func group(result []promclient.Series) map[Target]candidates {
	all := map[Target]candidates{}
	for _, series := range result {
		target, family := targetOf(series.Labels), series.Labels[familyLabel]
		if all[target] == nil {
			all[target] = candidates{}
		}
		for _, point := range series.Points {
			key := snapshotKey{series.Labels["id"], point.At.UnixMilli()}
			snapshot := all[target][key]
			if snapshot == nil {
				snapshot = &Snapshot{}
				all[target][key] = snapshot
			}
			if family == timestampFamily {
				snapshot.At = time.UnixMilli(int64(math.Round(point.Value * 1000))).UTC()
			} else {
				snapshot.Samples = append(snapshot.Samples, Sample{family, series.Labels, point.Value})
			}
		}
	}
	return all
}

// usable returns the complete snapshots that were scraped since the target started, oldest first. It returns none if
// the newest is stale.
func (s *Spec) usable(all candidates, started, now time.Time) []Snapshot {
	maps.DeleteFunc(all, func(_ snapshotKey, c *Snapshot) bool {
		return !c.At.After(started) || c.At.After(now.Add(maxClockSkew)) || !s.isComplete(c)
	})
	var snapshots []Snapshot
	for _, c := range all {
		snapshots = append(snapshots, *c)
	}
	slices.SortFunc(snapshots, func(a, b Snapshot) int { return a.At.Compare(b.At) })
	snapshots = slices.CompactFunc(snapshots, func(a, b Snapshot) bool { return a.At.Equal(b.At) })
	if len(snapshots) == 0 || now.Sub(snapshots[len(snapshots)-1].At) > s.MaxAge {
		return nil
	}
	return snapshots[max(len(snapshots)-2, 0):]
}

func (s *Spec) isComplete(snapshot *Snapshot) bool {
	if len(snapshot.Samples) >= maxSeries { // with the timestamp series, the query's limit was reached
		return false
	}
	return !slices.ContainsFunc(s.Families, func(f Family) bool { return f.Required && !snapshot.Has(f.Name) })
}

// Has reports whether the snapshot has a sample of the family.
func (s *Snapshot) Has(family string) bool {
	return slices.ContainsFunc(s.Samples, func(sample Sample) bool { return sample.Family == family })
}
