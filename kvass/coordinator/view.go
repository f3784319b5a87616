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

// View is an immutable snapshot of the coordinator's state, for the API and the status page.
type View struct {
	At time.Time
	// Waits is the reason why there is no plan yet, or empty.
	Waits string
	Leads bool  // this coordinator is the leader
	Epoch int64 // the leader's fencing token; 0 on a standby
	Set   *discovery.Set
	Loads []estimate.Load // by index in Set.Targets
	On    []int           // planned shard or assign.None, by index in Set.Targets
	// Shards are the existing shards, and Wanted is their desired number.
	Shards     []Shard
	Wanted     int
	Notes      []string      // warnings for the user
	Incomplete bool          // Set lacks targets, because a job has an unsupported service discovery.
	Blind      bool          // the former name of Incomplete
	Moves      []Move        // the latest, oldest first
	Took       time.Duration // duration of the planning pass
}

// Shard combines the plan for a shard with its reported state.
type Shard struct {
	shards.Shard
	Targets     int   // planned
	Given       []int // indexes in Set.Targets that its first replica must scrape now
	Load        assign.Load
	Cap         assign.Load // capacity
	StaleSeries float64     // of targets that have left
	Debt        float64     // the former name of StaleSeries
	Lost        bool        // unreachable for so long that its targets are reassigned
	Replicas    []Replica
	assumed     Replica // stands in for Replicas if the shard has no sidecar
}

// Full returns the shard's utilization in its most utilized dimension.
func (s *Shard) Full() float64 {
	share := func(load, limit float64) float64 {
		if limit <= 0 {
			return 0
		}
		return load / limit
	}
	return max(share(s.Load.Series+s.StaleSeries, s.Cap.Series), share(s.Load.Samples, s.Cap.Samples), share(s.Load.Bytes, s.Cap.Bytes))
}

// Replica is the last reported state of a replica.
type Replica struct {
	URL     string
	State   *wire.State // nil if it has never responded
	Heard   time.Time   // when it was last seen ready
	Problem string      // the last request error, or a problem that it reports
}

// Status returns the replica's status of a target, or nil if it does not have the target.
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

// Move records the reassignment of a target.
type Move struct {
	At       time.Time
	Key      wire.Key
	Target   string // its URL
	From, To string // names of shards
	Why      string // an assign.Reason
}

// Stage is the progress of a target's assignment.
type Stage string

// Stages.
const (
	Uncovered Stage = "uncovered" // there is no shard for it
	Planned   Stage = "planned"   // its shard has not accepted it yet
	Ordered   Stage = "ordered"   // assigned to a shard, but not scraped yet
	Confirmed Stage = "confirmed" // its shard has scraped it
)

// Place is the location and scrape status of a target.
type Place struct {
	Shard  *Shard // nil if there is none
	Stage  Stage
	Status *wire.Status // from that shard, or from one that still scrapes the target; may be nil
}

// Place returns the location of Set.Targets[i].
func (v *View) Place(i int) Place {
	key, plannedShard := v.Set.Targets[i].Key, v.On[i]
	p := v.planned(i)
	if p.Stage == Confirmed {
		return p
	}
	for s := range v.Shards {
		if other := v.Shards[s].status(key); s != plannedShard && other != nil && !v.Shards[s].Lost {
			p.Status = other
		}
	}
	return p
}

// Stage returns the stage of Set.Targets[i].
func (v *View) Stage(i int) Stage { return v.planned(i).Stage }

// planned is like Place, but ignores all shards except the planned one.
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
		if status := s.Replicas[r].Status(key); status != nil && (found == nil || status.Scraped.After(found.Scraped)) {
			found = status
		}
	}
	return found
}

// Search returns the index of the target whose key or URL is text, or else up to limit targets that contain text.
func (v *View) Search(text string, limit int) []int {
	var found []int
	for i := range v.Set.Targets {
		t := &v.Set.Targets[i]
		url := t.URL()
		if t.Key.String() == text || url == text {
			return []int{i}
		}
		if len(found) < limit && (strings.Contains(t.Labels.String(), text) || strings.Contains(url, text)) {
			found = append(found, i)
		}
	}
	return found
}

// MovesOf returns the recent moves of a target.
func (v *View) MovesOf(key wire.Key) []Move {
	return slices.DeleteFunc(slices.Clone(v.Moves), func(m Move) bool { return m.Key != key })
}
