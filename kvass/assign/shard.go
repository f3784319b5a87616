package assign

// brink is the share of its cap up to which a shard is filled when there is no room, until others have come. kvass 0.3 plans 750,000 series for a shard whose
// limit is a million; beyond that one Prometheus after the other would run out of memory, and nothing be scraped.
const brink = 4.0 / 3

// kind of targets that a shard has, or that a target belongs to.
type kind uint8

const (
	common     kind = iota
	quarantine      // what tenants have beyond their budgets
	own             // more than a shard can bear with others
	anything        // when there is no choice
)

// shard is what the plan makes of one.
type shard struct {
	per   Load    // one by its cap; 0 is no cap
	has   Load    // of the targets that it has by the plan
	extra Load    // of these, what it has only until there are more shards
	stale float64 // series in its memory of targets that it has no longer
	held  float64 // share of its cap that these and its targets are
	zone  int32   // number of its zone; None if that does not matter
	count int     // targets
	kind  kind
	owner int  // of an own shard: its target
	open  bool // for more targets
	// reserve shards are empty, and get something only if others have no room for it.
	reserve  bool
	isolated bool // It has isolated targets.
}

func newShard(s *Shard) shard {
	per := func(limit float64) float64 {
		if limit <= 0 {
			return 0
		}
		return 1 / limit
	}
	one := shard{
		per:   Load{Series: per(s.Cap.Series), Samples: per(s.Cap.Samples), Bytes: per(s.Cap.Bytes)},
		stale: max(s.StaleSeries, s.Debt), zone: None, owner: None, open: s.State == Answers,
	}
	one.weigh()
	return one
}

// share of its cap that a load is.
func (s *shard) share(l Load) float64 {
	return max(l.Series*s.per.Series, l.Samples*s.per.Samples, l.Bytes*s.per.Bytes)
}

// load is what its targets are of its cap.
func (s *shard) load() float64 { return s.share(s.has) }

// lasting is the same without what it has only until there are more shards.
func (s *shard) lasting() float64 { return s.share(s.has.minus(s.extra)) }

// with is what its targets and one more were of its cap.
func (s *shard) with(l Load) float64 { return s.share(s.has.plus(l)) }

// tightest is how loads weigh in what the shard has least room for.
func (s *shard) tightest() func(Load) float64 {
	per, series, samples := s.per, s.has.Series*s.per.Series, s.has.Samples*s.per.Samples
	switch load := s.load(); load {
	case series:
		return func(l Load) float64 { return l.Series * per.Series }
	case samples:
		return func(l Load) float64 { return l.Samples * per.Samples }
	}
	return func(l Load) float64 { return l.Bytes * per.Bytes }
}

func (s *shard) take(l Load) {
	s.has, s.count = s.has.plus(l), s.count+1
	s.weigh()
}

// drop a target. Its series stay in memory until that is truncated.
func (s *shard) drop(l Load) {
	s.has, s.count, s.stale = s.has.minus(l), s.count-1, s.stale+l.Series
	s.weigh()
}

func (s *shard) weigh() { s.held = max(s.load(), (s.has.Series+s.stale)*s.per.Series) }

// takes says whether a target of the kind may be put beside what the shard has.
func (s *shard) takes(k kind) bool {
	switch {
	case !s.open:
		return false
	case k == anything:
		return true
	case k == own:
		return s.count == 0 && s.kind != quarantine
	}
	return s.kind == k || s.count == 0 && s.kind == common
}

func (l Load) plus(m Load) Load {
	return Load{l.Series + m.Series, l.Samples + m.Samples, l.Bytes + m.Bytes}
}
func (l Load) minus(m Load) Load {
	return Load{l.Series - m.Series, l.Samples - m.Samples, l.Bytes - m.Bytes}
}
