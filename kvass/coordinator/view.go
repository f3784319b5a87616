package coordinator

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/estimate"
	"github.com/metapilot/metapilot/kvass/coordinator/shards"
	"github.com/metapilot/metapilot/kvass/wire"
)

// View is what a coordinator knows at one moment, for those who ask. It is never changed.
type View struct {
	At time.Time
	// Waits is why nothing is planned yet; empty if it is.
	Waits string
	Leads bool
	Epoch int64
	Set   *discovery.Set
	Loads []estimate.Load // by place in Set.Targets
	On    []int           // number of the shard that each is planned for, by place in Set.Targets; assign.None if there is none
	// Shards that there are, and how many there should be.
	Shards     []Shard
	Wanted     int
	Notes      []string
	Incomplete bool   // Set lacks targets, because a job has an unsupported service discovery.
	Blind      bool   // the former name of Incomplete
	Moves      []Move // the latest, oldest first
	Took       time.Duration
}

// Shard as it is planned and as it says that it is.
type Shard struct {
	shards.Shard
	Targets     int   // planned
	Given       []int // what its first replica has to scrape now, by place in Set.Targets
	Load        assign.Load
	Cap         assign.Load
	StaleSeries float64 // of targets that have left
	Debt        float64 // the former name of StaleSeries
	Lost        bool
	Replicas    []Replica
	assumed     Replica // in the place of those of a shard without a sidecar
}

// Full is the largest share of a cap that is used.
func (s *Shard) Full() float64 {
	share := func(load, limit float64) float64 {
		if limit <= 0 {
			return 0
		}
		return load / limit
	}
	return max(share(s.Load.Series+s.StaleSeries, s.Cap.Series), share(s.Load.Samples, s.Cap.Samples), share(s.Load.Bytes, s.Cap.Bytes))
}

// Replica of a shard, as it was heard last.
type Replica struct {
	URL     string
	State   *wire.State // nil if it was never heard
	Heard   time.Time
	Problem string // why it was not heard since, or what is wrong with it
}

// Status that the replica tells of a target; nil if it does not have it.
func (r *Replica) Status(key wire.Key) *wire.Status {
	if r.State == nil {
		return nil
	}
	i, ok := slices.BinarySearchFunc(r.State.Targets, key, func(s wire.Status, key wire.Key) int { return cmp.Compare(s.Key, key) })
	if !ok {
		return nil
	}
	return &r.State.Targets[i]
}

// Move of a target to another shard.
type Move struct {
	At       time.Time
	Key      wire.Key
	Target   string // its URL
	From, To string // names of shards
	Why      string
}

// Stage of a target on its way to a shard.
type Stage string

// Stages.
const (
	Uncovered Stage = "uncovered" // there is no shard for it
	Planned   Stage = "planned"   // its shard has not taken the order yet
	Ordered   Stage = "ordered"   // its shard has it, and has not scraped it yet
	Confirmed Stage = "confirmed"
)

// Place of a target: where it is scraped, and what is known of it there.
type Place struct {
	Shard  *Shard // nil if there is none
	Stage  Stage
	Status *wire.Status // by the shard, or by another one that still scrapes it; nil if nobody has
}

// Place of the target at a place in Set.Targets.
func (v *View) Place(i int) Place {
	key, on := v.Set.Targets[i].Key, v.On[i]
	p := v.planned(i)
	if p.Stage == Confirmed {
		return p
	}
	for s := range v.Shards {
		if other := v.Shards[s].status(key); s != on && other != nil && !v.Shards[s].Lost {
			p.Status = other
		}
	}
	return p
}

// Stage of the target at a place in Set.Targets.
func (v *View) Stage(i int) Stage { return v.planned(i).Stage }

// planned is Place without a look at other shards than the one that it is planned for.
func (v *View) planned(i int) Place {
	if v.On[i] == assign.None {
		return Place{Stage: Uncovered}
	}
	p := Place{Shard: &v.Shards[v.On[i]], Stage: Planned}
	p.Status = p.Shard.status(v.Set.Targets[i].Key)
	switch {
	case p.Status == nil:
	case p.Status.Scraped.IsZero():
		p.Stage = Ordered
	default:
		p.Stage = Confirmed
	}
	return p
}

func (s *Shard) status(key wire.Key) *wire.Status {
	found := s.assumed.Status(key)
	for r := range s.Replicas {
		if told := s.Replicas[r].Status(key); told != nil && (found == nil || told.Scraped.After(found.Scraped)) {
			found = told
		}
	}
	return found
}

// Search targets whose key or URL is the text, or else those that have it in their URL, their job or the value of a label. It gives places in Set.Targets.
func (v *View) Search(text string, most int) []int {
	var found []int
	for i := range v.Set.Targets {
		t := &v.Set.Targets[i]
		if t.Key.String() == text || strings.Contains(t.Labels.String(), text) || strings.Contains(t.URL(), text) {
			if t.Key.String() == text || t.URL() == text {
				return []int{i}
			}
			if len(found) < most {
				found = append(found, i)
			}
		}
	}
	return found
}

// MovesOf a target that are remembered.
func (v *View) MovesOf(key wire.Key) []Move {
	return slices.DeleteFunc(slices.Clone(v.Moves), func(m Move) bool { return m.Key != key })
}
