package discovery

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/discovery"
	"github.com/prometheus/prometheus/discovery/targetgroup"

	"github.com/metapilot/metapilot/kvass/wire"
)

// Job is the discovery status of a scrape job.
type Job struct {
	Name    string
	Targets int
	// Dropped is the number of targets that relabel_configs drop.
	Dropped int
	// Silent is the number of providers that have not responded yet. No target is removed until all have.
	Silent int
	// Held is the number of vanished targets that are still scraped, and Until is the end of their removal delay.
	Held  int
	Until time.Time
	// Beyond is the number of targets over the job's target_limit, which are not scraped.
	Beyond int
	// Problem describes the first invalid target, if any.
	Problem string
}

// job is the discovery state of one scrape job.
type job struct {
	config           *config.ScrapeConfig
	groups           map[*targetgroup.Group]group // relabeling results; providers never modify a group once sent
	discovered       []Target                     // the last result of the providers
	targets          []Target                     // discovered, or pending removal
	pendingProviders int
	// configChangedAt is when the job was last changed, or zero once discovery has settled. Until then, removals are immediate.
	configChangedAt time.Time
	released        bool      // the user chose not to wait for pending providers
	delayedSince    time.Time // start of the removal delay, or zero
	retained        int       // vanished targets that are still scraped
	overLimit       int

	managed   bool      // by Prometheus's discovery manager
	pods      *podWatch // nil unless the job is a tenant's
	namespace string    // of the tenant
	err       error     // why the pod watch could not start
}

type group struct {
	targets []Target
	dropped int
	err     error
}

// setConfig sets the job's configuration, and reports whether it has changed. The resulting removals are not delayed.
func (j *job) setConfig(now time.Time, c *config.ScrapeConfig) bool {
	if j.config == c || reflect.DeepEqual(j.config, c) {
		return false
	}
	j.configChangedAt, j.released = now, false
	j.config, j.groups = c, nil
	j.pendingProviders = countProviders(c)
	return true
}

// reportsDeletions reports whether all of a job's targets come from Kubernetes. Such a job needs no removal delay: a
// failing watch keeps its last result, so a target disappears only if its object does.
func reportsDeletions(c *config.ScrapeConfig) bool {
	return !slices.ContainsFunc(c.ServiceDiscoveryConfigs, func(sd discovery.Config) bool { return sd.Name() != "kubernetes" })
}

// countProviders counts distinct providers, because the manager runs equal ones once.
func countProviders(c *config.ScrapeConfig) int {
	var distinct discovery.Configs
	for _, sd := range c.ServiceDiscoveryConfigs {
		if !slices.ContainsFunc(distinct, func(other discovery.Config) bool { return reflect.DeepEqual(sd, other) }) {
			distinct = append(distinct, sd)
		}
	}
	return len(distinct)
}

// update relabels the groups that the providers report now.
func (j *job) update(r *relabeler, groups []*targetgroup.Group) {
	relabeled := make(map[*targetgroup.Group]group, len(groups))
	var before map[string]*targetgroup.Group
	j.discovered, j.pendingProviders = nil, countProviders(j.config)
	for _, g := range groups {
		if g.Source == syncMarkerSource {
			j.pendingProviders--
			continue
		}
		known, ok := j.groups[g]
		if !ok {
			if before == nil {
				before = j.groupsBySource()
			}
			known = j.reuseOrRelabel(r, before[g.Source], g)
		}
		relabeled[g] = known
		j.discovered = append(j.discovered, known.targets...)
	}
	if j.pendingProviders <= 0 || j.released {
		j.pendingProviders = 0
	}
	j.groups, j.discovered = relabeled, sortUnique(j.discovered)
}

// resumeRemovalDelay re-enables the removal delay shortly after an edit. Until then, the manager may send older results.
func (j *job) resumeRemovalDelay(now time.Time) {
	if j.pendingProviders == 0 && now.Sub(j.configChangedAt) > 2*updateInterval {
		j.configChangedAt = time.Time{}
	}
}

// groupsBySource indexes the cached groups. A collision between two providers only costs a cache miss.
func (j *job) groupsBySource() map[string]*targetgroup.Group {
	all := make(map[string]*targetgroup.Group, len(j.groups))
	for g := range j.groups {
		all[g.Source] = g
	}
	return all
}

// reuseOrRelabel skips relabeling if g equals the previous group. File discovery resends all files when one changes.
func (j *job) reuseOrRelabel(r *relabeler, before, g *targetgroup.Group) group {
	if before == nil || !before.Labels.Equal(g.Labels) || !slices.EqualFunc(before.Targets, g.Targets, model.LabelSet.Equal) {
		return relabelGroup(r, j.config, g)
	}
	known := j.groups[before]
	for i := range known.targets {
		known.targets[i].group = g // Let the previous group be garbage collected.
	}
	return known
}

func relabelGroup(r *relabeler, c *config.ScrapeConfig, g *targetgroup.Group) group {
	targets, errs := r.relabel(c, g)
	return group{targets, len(g.Targets) - len(targets) - len(errs), errors.Join(errs...)}
}

// applyRemovals decides which vanished targets are kept for now. The delay depends on the drop in the number of
// targets, not on how many vanished, because a label change replaces all targets.
func (j *job) applyRemovals(now time.Time, delay RemovalDelay) {
	gone := missing(j.targets, j.discovered)
	switch {
	case j.pendingProviders > 0: // A pending provider may still report them.
		gone = withoutRediscovered(gone, j.discovered)
	case !j.configChangedAt.IsZero() || reportsDeletions(j.config) || !delay.applies(len(j.targets)-len(j.discovered), len(j.targets)):
		gone, j.delayedSince = nil, time.Time{}
	case j.delayedSince.IsZero():
		j.delayedSince = now
	case now.Sub(j.delayedSince) >= delay.For:
		gone, j.delayedSince = nil, time.Time{}
	}
	j.setTargets(gone)
}

// setTargets enforces target_limit across all shards. Vanished targets get only the places that discovered ones leave.
// It keeps the lowest keys, so the choice is stable.
func (j *job) setTargets(vanished []Target) {
	j.targets = j.discovered
	if limit := int(j.config.TargetLimit); limit > 0 {
		j.targets = slices.Clip(j.targets[:min(limit, len(j.targets))])
		vanished = vanished[:min(limit-len(j.targets), len(vanished))]
	}
	j.overLimit, j.retained = len(j.discovered)-len(j.targets), len(vanished)
	if len(vanished) > 0 {
		j.targets = sortUnique(slices.Concat(j.targets, vanished))
	}
}

// missing returns the targets of before that are not in after. Both must be sorted.
func missing(before, after []Target) []Target {
	var gone []Target
	for _, t := range before {
		for len(after) > 0 && after[0].Key < t.Key {
			after = after[1:]
		}
		if len(after) == 0 || after[0].Key != t.Key {
			gone = append(gone, t)
		}
	}
	return gone
}

// withoutRediscovered returns the targets of gone that were not rediscovered under another key after an edit.
func withoutRediscovered(gone, discovered []Target) []Target {
	if len(gone) == 0 {
		return nil
	}
	found := make(map[wire.Key]bool, len(discovered))
	for i := range discovered {
		found[discovered[i].Series] = true
	}
	return slices.DeleteFunc(gone, func(t Target) bool { return found[t.Series] })
}

func (j *job) status(delay RemovalDelay) Job {
	status := Job{Name: j.config.JobName, Targets: len(j.targets), Silent: j.pendingProviders, Held: j.retained, Beyond: j.overLimit}
	if !j.delayedSince.IsZero() {
		status.Until = j.delayedSince.Add(delay.For)
	}
	if j.err != nil {
		status.Problem = "watching pods: " + j.err.Error()
	}
	for _, g := range j.groups {
		status.Dropped += g.dropped
		if g.err != nil && (status.Problem == "" || g.err.Error() < status.Problem) {
			status.Problem = g.err.Error()
		}
	}
	return status
}

// RemovalDelay keeps scraping a job's targets when many vanish at once, as after an empty result of a broken provider.
type RemovalDelay struct {
	Share float64       // fraction of a job's targets that may vanish without delay
	Few   int           // number that may always vanish, as in the rollout of a small service
	For   time.Duration // length of the delay
}

func (d RemovalDelay) applies(removed, before int) bool {
	return removed > d.Few && float64(removed) > d.Share*float64(before)
}

// Problems returns the warnings of all jobs.
func (s *Set) Problems() []string {
	var all []string
	for _, j := range s.Jobs {
		if j.Held > 0 && !j.Until.IsZero() {
			all = append(all, fmt.Sprintf("job %s: %d targets disappeared at once and are still scraped until %s; "+
				"to remove them now, POST /v1/release?job=%s",
				j.Name, j.Held, j.Until.UTC().Format(time.RFC3339), j.Name))
		}
		if j.Silent > 0 {
			all = append(all, fmt.Sprintf("job %s: %d service discovery providers have not responded yet; "+
				"no target is removed until they do", j.Name, j.Silent))
		}
		if j.Beyond > 0 {
			all = append(all, fmt.Sprintf("job %s: %d targets exceed its target_limit and are not scraped; "+
				"raise the limit or drop targets in relabel_configs", j.Name, j.Beyond))
		}
		if j.Problem != "" {
			all = append(all, fmt.Sprintf("job %s: %s", j.Name, j.Problem))
		}
	}
	return all
}

// Find returns the target with the key, or nil.
func (s *Set) Find(key wire.Key) *Target {
	i, ok := slices.BinarySearchFunc(s.Targets, key, func(t Target, key wire.Key) int { return cmp.Compare(t.Key, key) })
	if !ok {
		return nil
	}
	return &s.Targets[i]
}
