package assign

// maxOverload is the highest utilization that is accepted while waiting for more shards. The ratio follows
// tkestack/kvass 0.3, which plans 750,000 series for a shard that runs out of memory at a million.
const maxOverload = 4.0 / 3

// kind classifies targets and shards. Targets of different kinds do not share a shard.
type kind uint8

const (
	shared     kind = iota
	quarantine      // targets over their tenant's budget
	dedicated       // one oversized or isolated target
	anyKind         // matches every shard, as a last resort
)

// shard is the planner's state of a Shard. Utilization is load divided by capacity.
type shard struct {
	inverseCapacity Load    // 1/capacity; 0 is unlimited
	assigned        Load    // load of its planned targets
	temporary       Load    // the part of assigned that will move when more shards exist
	stale           float64 // series of targets that have left
	withStale       float64 // utilization including stale series
	zone            int32   // zone ID, or None
	count           int     // targets
	kind            kind
	dedicatedTo     int  // the target of a dedicated shard
	schedulable     bool // accepts more targets
	// A reserved shard is empty, and gets targets only if they fit nowhere else.
	reserved bool
	isolated bool // It has isolated targets.
}

func newShard(s *Shard) shard {
	inverse := func(limit float64) float64 {
		if limit <= 0 {
			return 0
		}
		return 1 / limit
	}
	result := shard{
		inverseCapacity: Load{Series: inverse(s.Cap.Series), Samples: inverse(s.Cap.Samples), Bytes: inverse(s.Cap.Bytes)},
		stale:           max(s.StaleSeries, s.Debt), zone: None, dedicatedTo: None, schedulable: s.State == Responding,
	}
	result.updateWithStale()
	return result
}

// share returns the fraction of the shard's capacity that a load takes, in its worst dimension.
func (s *shard) share(l Load) float64 {
	return max(l.Series*s.inverseCapacity.Series, l.Samples*s.inverseCapacity.Samples, l.Bytes*s.inverseCapacity.Bytes)
}

func (s *shard) utilization() float64 { return s.share(s.assigned) }

// steadyUtilization excludes the targets that only stay until more shards exist.
func (s *shard) steadyUtilization() float64 { return s.share(s.assigned.minus(s.temporary)) }

func (s *shard) utilizationWith(l Load) float64 { return s.share(s.assigned.plus(l)) }

// bottleneckShare returns a function that measures loads in the shard's most utilized dimension.
func (s *shard) bottleneckShare() func(Load) float64 {
	inverse, series, samples := s.inverseCapacity, s.assigned.Series*s.inverseCapacity.Series, s.assigned.Samples*s.inverseCapacity.Samples
	switch load := s.utilization(); load {
	case series:
		return func(l Load) float64 { return l.Series * inverse.Series }
	case samples:
		return func(l Load) float64 { return l.Samples * inverse.Samples }
	}
	return func(l Load) float64 { return l.Bytes * inverse.Bytes }
}

func (s *shard) add(l Load) {
	s.assigned, s.count = s.assigned.plus(l), s.count+1
	s.updateWithStale()
}

// remove takes a target off the shard. Its series become stale.
func (s *shard) remove(l Load) {
	s.assigned, s.count = s.assigned.minus(l), s.count-1
	s.stale += l.Series
	s.updateWithStale()
}

func (s *shard) updateWithStale() {
	s.withStale = max(s.utilization(), (s.assigned.Series+s.stale)*s.inverseCapacity.Series)
}

// accepts reports whether a target of the kind may join the shard.
func (s *shard) accepts(k kind) bool {
	switch {
	case !s.schedulable:
		return false
	case k == anyKind:
		return true
	case k == dedicated:
		return s.count == 0 && s.kind != quarantine
	}
	return s.kind == k || s.count == 0 && s.kind == shared
}

func (l Load) plus(m Load) Load {
	return Load{l.Series + m.Series, l.Samples + m.Samples, l.Bytes + m.Bytes}
}
func (l Load) minus(m Load) Load {
	return Load{l.Series - m.Series, l.Samples - m.Samples, l.Bytes - m.Bytes}
}
