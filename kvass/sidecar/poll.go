package sidecar

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/metapilot/metapilot/kvass/wire"
)

// samplesInterval is how often the samples of targets are asked for: they change slowly, and the answer is long.
const samplesInterval = 15 * time.Second

// reading of the server. What cannot be read stays as it was, and ages.
type reading struct {
	server  wire.Server
	targets map[place]active
	samples map[model.Fingerprint]samples
	sampled time.Time
}

// poll reads the state of the server and its targets.
func (s *Sidecar) poll(ctx context.Context) {
	s.lock.Lock()
	next := s.seen
	s.lock.Unlock()
	begun := time.Now()
	err := next.read(ctx, s.server)
	if s.Data != "" {
		waits, problem := unsaved(s.Data)
		if next.server.Unsaved = &waits; problem != nil {
			next.server.Problem = problem.Error()
		}
	}
	s.lock.Lock()
	defer s.lock.Unlock()
	if err != nil && ctx.Err() == nil {
		if s.seen.server.Problem == "" {
			s.log.Warn("Failed to read the state of Prometheus", "error", err)
		}
		next.server.Ready, next.server.Problem = false, err.Error()
	}
	if err == nil {
		s.left.forget(next.targets, begun)
	}
	other := next.old() != s.seen.old()
	if !next.server.Started.Equal(s.seen.server.Started) && !s.seen.server.Started.IsZero() {
		s.log.Info("Prometheus restarted", "version", next.server.Version)
	}
	s.seen = next
	if other {
		s.place()
	}
}

// read the server anew.
func (r *reading) read(ctx context.Context, s *server) error {
	server, err := s.state(ctx)
	if err != nil {
		return err
	}
	r.server = server
	targets, err := s.targets(ctx)
	if err != nil {
		return err
	}
	r.targets = make(map[place]active, len(targets))
	for _, t := range targets {
		r.targets[place{t.Pool, t.Discovered[groupLabel], t.Discovered[model.AddressLabel]}] = t
	}
	if r.server.Kind != "prometheus" || time.Since(r.sampled) < samplesInterval {
		return nil
	}
	r.sampled = time.Now()
	if now, err := s.samples(ctx); err == nil {
		r.samples = now
	} else if ctx.Err() == nil { // it scrapes on: queries wait behind those of people
		r.server.Problem = cmp.Or(r.server.Problem, "failed to query target sizes: "+err.Error())
	}
	return nil
}

// old says that the server is a Prometheus older than 3.0.
func (r *reading) old() bool {
	return r.server.Kind != "vmagent" && (strings.HasPrefix(r.server.Version, "2.") || strings.HasPrefix(r.server.Version, "1."))
}

// statuses of the targets that are held.
func (r *reading) statuses(h *assignment, places map[place]wire.Key) []wire.Status {
	found := make(map[wire.Key]active, len(r.targets))
	for at, t := range r.targets {
		if key, ours := places[at]; ours {
			found[key] = t
		}
	}
	statuses := make([]wire.Status, 0, len(h.Targets))
	for _, key := range h.keys() {
		ordered := h.Targets[key]
		status := ordered.status(key)
		status.Since = ordered.Since
		if t, there := found[key]; there && t.scraped() {
			status.Health, status.Error, status.Scraped = t.Health, t.Error, t.Scraped
			status.Samples, status.Kept = r.sizes(t)
		}
		statuses = append(statuses, status)
	}
	return statuses
}

// sizes of a target's last scrape, before and after metric_relabel_configs; negative if they are not known.
func (r *reading) sizes(t active) (scraped, kept int64) {
	if of, known := r.samples[t.Labels.Fingerprint()]; known {
		return of.scraped, of.kept
	}
	if t.Samples != nil {
		return *t.Samples, -1
	}
	return -1, -1
}
