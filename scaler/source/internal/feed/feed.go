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
	// expiry is the age at which the sources stop using a reading. A target whose turn takes longer is scraped directly.
	expiry = 5 * time.Minute
	// retention is how long a target is read after the last call of Want.
	retention = 10 * time.Minute
)

// path is where the metrics of a target come from.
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
	lastErr string // of the last round

	mu       sync.Mutex
	targets  map[Target]*state
	failing  bool // the last round had an error
	pressing map[types.NamespacedName]struct{}
}

// state is what the feed knows about a target.
type state struct {
	started   time.Time // of its container
	wantedAt  time.Time
	queriedAt time.Time // zero if never
	scrapedAt time.Time // of the newest snapshot; zero if the last query had none
	urgent    bool
	alarmed   bool
}

// New returns a Feed without targets.
func New(spec Spec, polling promclient.Polling, clock clock.WithTicker) *Feed {
	return &Feed{
		spec: spec, polling: polling, clock: clock,
		targets: map[Target]*state{}, pressing: map[types.NamespacedName]struct{}{},
	}
}

// Want has a target read for the next minutes, in every round if it is urgent. Samples from before its container
// started are ignored. It returns false if the caller must scrape the target directly, as it does for a nil Feed.
func (f *Feed) Want(t Target, started time.Time, urgent bool) bool {
	if f == nil {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	s := f.targets[t]
	if s == nil {
		s = &state{}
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

func (f *Feed) pathOf(s *state, now time.Time) path {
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
	pods = slices.Collect(maps.Keys(f.pressing))
	clear(f.pressing)
	return pods
}
