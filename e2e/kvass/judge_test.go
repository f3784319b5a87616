package kvass

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/metapilot/metapilot/e2e/load/exporter"
	"github.com/metapilot/metapilot/kvass/assign"
)

// interval at which the tests' targets are scraped.
const interval = 2 * time.Second

// tally is what the targets' own log says of how they were scraped.
type tally struct {
	moves  int // of targets from one shard to another
	both   int // of these, where the next one scraped before the last one had ended
	gaps   int // and those where a scrape was missed in between
	missed int // scrapes in all that nobody did
}

func (t tally) String() string {
	return fmt.Sprintf("%d moves, %d of them with both shards at once and %d with a gap; %d missed scrapes in all", t.moves, t.both, t.gaps, t.missed)
}

// handed says whether at least so many targets moved, all as the view demands.
func (t tally) handed(view assign.StorageMode, least int) error {
	switch {
	case t.moves < least:
		return fmt.Errorf("%v; want at least %d moves", t, least)
	case view == assign.Dedup && t.gaps > 0:
		return fmt.Errorf("%v; want no gap", t)
	case view == assign.Single && t.both > 0:
		return fmt.Errorf("%v; want none with both", t)
	}
	return nil
}

// judge how n targets were scraped since a moment.
func judge(s *exporter.Server, n int, since time.Time) tally {
	var t tally
	for i := range n {
		scrapes := s.Scrapes(i)
		for at := 1; at < len(scrapes); at++ {
			if scrapes[at].At.After(since) {
				t.missed += missed(scrapes[at-1].At, scrapes[at].At)
			}
		}
		t.hand(spans(scrapes), since)
	}
	return t
}

// missed scrapes between two.
func missed(from, to time.Time) int {
	return max(0, int(math.Round(float64(to.Sub(from))/float64(interval)))-1)
}

// span is for how long a shard scraped a target without a pause.
type span struct {
	by       string
	from, to time.Time
}

// pause after which a shard has a target anew.
const pause = 5 * interval

// spans in which a target was scraped, by their beginnings.
func spans(scrapes []exporter.Scrape) []span {
	var all []span
	last := map[string]int{} // place in all, by shard
	for _, one := range scrapes {
		at, known := last[one.By]
		if known && one.At.Sub(all[at].to) < pause {
			all[at].to = one.At
			continue
		}
		last[one.By] = len(all)
		all = append(all, span{one.By, one.At, one.At})
	}
	return all
}

func (t *tally) hand(all []span, since time.Time) {
	for n, next := range all {
		if n == 0 || next.from.Before(since) {
			continue
		}
		before := slices.MaxFunc(all[:n], func(a, b span) int { return a.to.Compare(b.to) })
		if before.by == next.by {
			continue // it paused, as one that was started again
		}
		t.moves++
		if before.to.After(next.from) {
			t.both++
		} else if missed(before.to, next.from) > 0 {
			t.gaps++
		}
	}
}
