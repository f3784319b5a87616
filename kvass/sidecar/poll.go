package sidecar

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/metapilot/metapilot/kvass/wire"
)

// samplesInterval is how often the targets' sizes are queried. They change slowly, and the response is large.
const samplesInterval = 15 * time.Second

// serverSnapshot is the last known state of the server. After a failed poll, the old values remain.
type serverSnapshot struct {
	server  wire.Server
	targets map[targetID]activeTarget
	samples map[model.Fingerprint]sampleCounts
	sampled time.Time
}

// poll reads the state of the server and its targets.
func (s *Sidecar) poll(ctx context.Context) {
	s.lock.Lock()
	next := s.snapshot
	s.lock.Unlock()
	start := time.Now()
	err := next.refresh(ctx, s.server)
	if s.Data != "" {
		unshipped, blocksErr := hasUnshippedBlocks(s.Data)
		next.server.Unsaved = &unshipped
		if blocksErr != nil {
			next.server.Problem = blocksErr.Error()
		}
	}
	s.lock.Lock()
	defer s.lock.Unlock()
	if err != nil && ctx.Err() == nil {
		if s.snapshot.server.Problem == "" {
			s.log.Warn("Failed to read the state of Prometheus", "error", err)
		}
		next.server.Ready, next.server.Problem = false, err.Error()
	}
	if err == nil {
		s.leaving.prune(next.targets, start)
	}
	versionChanged := next.isBeforeV3() != s.snapshot.isBeforeV3()
	if !next.server.Started.Equal(s.snapshot.server.Started) && !s.snapshot.server.Started.IsZero() {
		s.log.Info("Prometheus restarted", "version", next.server.Version)
	}
	s.snapshot = next
	if versionChanged {
		s.syncTargetFiles()
	}
}

func (r *serverSnapshot) refresh(ctx context.Context, s *server) error {
	server, err := s.state(ctx)
	if err != nil {
		return err
	}
	r.server = server
	targets, err := s.targets(ctx)
	if err != nil {
		return err
	}
	r.targets = make(map[targetID]activeTarget, len(targets))
	for _, t := range targets {
		r.targets[targetID{t.Pool, t.Discovered[groupLabel], t.Discovered[model.AddressLabel]}] = t
	}
	if r.server.Kind != "prometheus" || time.Since(r.sampled) < samplesInterval {
		return nil
	}
	r.sampled = time.Now()
	if counts, err := s.samples(ctx); err == nil {
		r.samples = counts
	} else if ctx.Err() == nil { // Not fatal: the query may only be queued behind users' queries.
		r.server.Problem = cmp.Or(r.server.Problem, "failed to query target sizes: "+err.Error())
	}
	return nil
}

// isBeforeV3 reports whether the server is a Prometheus older than 3.0.
func (r *serverSnapshot) isBeforeV3() bool {
	return r.server.Kind != "vmagent" && (strings.HasPrefix(r.server.Version, "2.") || strings.HasPrefix(r.server.Version, "1."))
}

// statuses returns the status of each assigned target.
func (r *serverSnapshot) statuses(a *assignment, keys map[targetID]wire.Key) []wire.Status {
	found := make(map[wire.Key]activeTarget, len(r.targets))
	for id, t := range r.targets {
		if key, ours := keys[id]; ours {
			found[key] = t
		}
	}
	statuses := make([]wire.Status, 0, len(a.Targets))
	for _, key := range a.sortedKeys() {
		assigned := a.Targets[key]
		status := assigned.status(key)
		status.Since = assigned.Since
		if t, ok := found[key]; ok && t.scraped() {
			status.Health, status.Error, status.Scraped = t.Health, t.Error, t.Scraped
			status.Samples, status.Kept = r.sizes(t)
		}
		statuses = append(statuses, status)
	}
	return statuses
}

// sizes returns the samples of a target's last scrape before and after metric relabeling, or -1 if unknown.
func (r *serverSnapshot) sizes(t activeTarget) (scraped, kept int64) {
	if counts, known := r.samples[t.Labels.Fingerprint()]; known {
		return counts.scraped, counts.kept
	}
	if t.Samples != nil {
		return *t.Samples, -1
	}
	return -1, -1
}
