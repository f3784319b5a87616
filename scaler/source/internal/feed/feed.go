package feed

import (
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"

	"github.com/metapilot/metapilot/internal/promclient"
)

const (
	// expiry is the age at which the sources stop using a reading. A target with older data is scraped directly.
	expiry = 5 * time.Minute
	// retention is how long a target is read after the last call of Want.
	retention = 10 * time.Minute
)

// path is the route by which a target's metrics arrive: from Prometheus, by a direct scrape, or not decided yet.
type path string

const (
	pathPending    path = "pending"
	pathPrometheus path = "prometheus"
	pathDirect     path = "direct"
)

// Feed reads the targets of one Spec. Its methods are safe for concurrent use, but rounds must not overlap.
type Feed struct {
	spec    Spec
	polling promclient.Polling
	clock   clock.WithTicker

	partial bool   // the last snapshot query had a partial response
	lastErr string // error of the last round, to log only changes

	mu            sync.Mutex
	targets       map[Target]*targetState
	failing       bool                              // the last round had an error
	underPressure map[types.NamespacedName]struct{} // pods for the next call of Pressing
}

// targetState is what the feed knows about a target.
type targetState struct {
	started   time.Time // when the target's container started
	wantedAt  time.Time
	queriedAt time.Time // zero if never
	scrapedAt time.Time // time of the newest snapshot; zero if the last query returned none
	urgent    bool      // set by the caller of Want
	alarmed   bool      // returned by the last alarm query
}

// New returns a Feed without targets.
func New(spec Spec, polling promclient.Polling, clock clock.WithTicker) *Feed {
	return &Feed{
		spec: spec, polling: polling, clock: clock,
		targets: map[Target]*targetState{}, underPressure: map[types.NamespacedName]struct{}{},
	}
}

// Want registers a target for the next ten minutes. An urgent target is read in every round. Samples from before
// started are ignored. Want returns false if the caller must scrape the target directly, or if the Feed is nil.
func (f *Feed) Want(t Target, started time.Time, urgent bool) bool {
	if f == nil {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	s := f.targets[t]
	if s == nil {
		s = &targetState{}
		f.targets[t] = s
	}
	if s.scrapedAt.Before(started) {
		s.scrapedAt = time.Time{}
	}
	s.started, s.wantedAt, s.urgent = started, f.clock.Now(), urgent
	return f.pathOf(s, s.wantedAt) != pathDirect
}

// Covers reports whether Prometheus has current metrics of a target. A nil Feed covers none.
func (f *Feed) Covers(t Target) bool {
	if f == nil {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	s := f.targets[t]
	return s != nil && f.pathOf(s, f.clock.Now()) == pathPrometheus
}

func (f *Feed) pathOf(s *targetState, now time.Time) path {
	switch {
	case f.failing:
		return pathDirect
	case s.queriedAt.IsZero():
		return pathPending
	case now.Sub(s.scrapedAt) > expiry:
		return pathDirect
	}
	return pathPrometheus
}

// Pressing returns the pods under pressure that have a new snapshot since the last call.
func (f *Feed) Pressing() (pods []types.NamespacedName) {
	f.mu.Lock()
	defer f.mu.Unlock()
	pods = slices.Collect(maps.Keys(f.underPressure))
	clear(f.underPressure)
	return pods
}
