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

// Job is what is known of a job's targets, for people.
type Job struct {
	Name    string
	Targets int
	// Dropped are found targets that the job's relabel_configs leave out.
	Dropped int
	// Silent is how many providers have not answered yet. Until all have, none of its targets is given up.
	Silent int
	// Held are targets that the providers say no more, but too many at once to be believed; until Until, or until somebody releases them.
	Held  int
	Until time.Time
	// Beyond are targets over the job's target_limit, which nobody scrapes.
	Beyond int
	// Problem of the first target that cannot be scraped as it was found.
	Problem string
}

// job keeps what it takes to follow the targets of one.
type job struct {
	config     *config.ScrapeConfig
	read       map[*targetgroup.Group]group // providers send new groups, and never change those that they have sent
	discovered []Target                     // the last result of the providers
	has        []Target                     // discovered, or pending removal
	silent     int
	// edited is when the user changed the job, until what follows from that has been heard: then it may shrink.
	edited   time.Time
	released bool // by somebody who knows that silent providers have nothing to say
	shrunk   time.Time
	held     int
	beyond   int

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

// edit sets the job's configuration, and reports whether it has changed. Removals that follow from it are not delayed.
func (j *job) edit(now time.Time, c *config.ScrapeConfig) bool {
	if j.config == c || reflect.DeepEqual(j.config, c) {
		return false
	}
	j.edited, j.released = now, false
	j.config, j.read = c, nil
	j.silent = providers(c)
	return true
}

// reportsDeletions is true if all of a job's targets come from Kubernetes. A failing watch keeps its last result, so
// a target disappears only if its object does.
func reportsDeletions(c *config.ScrapeConfig) bool {
	return !slices.ContainsFunc(c.ServiceDiscoveryConfigs, func(sd discovery.Config) bool { return sd.Name() != "kubernetes" })
}

// providers is how many a job has; the manager runs equal ones once.
func providers(c *config.ScrapeConfig) int {
	var different discovery.Configs
	for _, sd := range c.ServiceDiscoveryConfigs {
		if !slices.ContainsFunc(different, func(other discovery.Config) bool { return reflect.DeepEqual(sd, other) }) {
			different = append(different, sd)
		}
	}
	return len(different)
}

// update relabels the groups that the providers report now.
func (j *job) update(r *reader, groups []*targetgroup.Group) {
	read := make(map[*targetgroup.Group]group, len(groups))
	var before map[string]*targetgroup.Group
	j.discovered, j.silent = nil, providers(j.config)
	for _, g := range groups {
		if g.Source == answered {
			j.silent--
			continue
		}
		known, ok := j.read[g]
		if !ok {
			if before == nil {
				before = j.sources()
			}
			known = j.follow(r, before[g.Source], g)
		}
		read[g] = known
		j.discovered = append(j.discovered, known.targets...)
	}
	if j.silent <= 0 || j.released {
		j.silent = 0
	}
	j.read, j.discovered = read, sorted(j.discovered)
}

// expireEdit ends the exemption of an edit from the removal delay. The manager may send older results for a moment.
func (j *job) expireEdit(now time.Time) {
	if j.silent == 0 && now.Sub(j.edited) > 2*pace {
		j.edited = time.Time{}
	}
}

// sources of the groups that were read. Two providers may have the same; then one of them is read again.
func (j *job) sources() map[string]*targetgroup.Group {
	all := make(map[string]*targetgroup.Group, len(j.read))
	for g := range j.read {
		all[g.Source] = g
	}
	return all
}

// follow a group by another one. Mostly they are equal: all files of a provider are sent again when anything in their folders changes.
func (j *job) follow(r *reader, before, g *targetgroup.Group) group {
	if before == nil || !before.Labels.Equal(g.Labels) || !slices.EqualFunc(before.Targets, g.Targets, model.LabelSet.Equal) {
		return readGroup(r, j.config, g)
	}
	known := j.read[before]
	for i := range known.targets {
		known.targets[i].group = g // so that nothing keeps the other one in memory
	}
	return known
}

func readGroup(r *reader, c *config.ScrapeConfig, g *targetgroup.Group) group {
	targets, errs := r.read(c, g)
	return group{targets, len(g.Targets) - len(targets) - len(errs), errors.Join(errs...)}
}

// settle decides which vanished targets are kept for now. Only a fall in their number counts, because a label change
// replaces all targets.
func (j *job) settle(now time.Time, hold Hold) {
	gone := missing(j.has, j.discovered)
	switch {
	case j.silent > 0: // whether they are gone is not known
		gone = unlike(gone, j.discovered)
	case !j.edited.IsZero() || reportsDeletions(j.config) || !hold.applies(len(j.has)-len(j.discovered), len(j.has)):
		gone, j.shrunk = nil, time.Time{}
	case j.shrunk.IsZero():
		j.shrunk = now
	case now.Sub(j.shrunk) >= hold.For:
		gone, j.shrunk = nil, time.Time{}
	}
	j.held = len(gone)
	j.has = j.discovered
	if len(gone) > 0 {
		j.has = sorted(slices.Concat(j.discovered, gone))
	}
	j.limit()
}

// limit holds over all shards, of which each sees only its own targets. The same ones are left out everywhere and after every restart.
func (j *job) limit() {
	j.beyond = 0
	if limit := int(j.config.TargetLimit); limit > 0 && len(j.has) > limit {
		j.beyond = len(j.has) - limit
		j.has = j.has[:limit:limit]
	}
}

// missing are those of had that has lacks. Both are sorted.
func missing(had, has []Target) []Target {
	var gone []Target
	for _, t := range had {
		for len(has) > 0 && has[0].Key < t.Key {
			has = has[1:]
		}
		if len(has) == 0 || has[0].Key != t.Key {
			gone = append(gone, t)
		}
	}
	return gone
}

// unlike returns the targets of gone that were not rediscovered under another key after an edit.
func unlike(gone, discovered []Target) []Target {
	if len(gone) == 0 {
		return nil
	}
	there := make(map[wire.Key]bool, len(discovered))
	for i := range discovered {
		there[discovered[i].Series] = true
	}
	return slices.DeleteFunc(gone, func(t Target) bool { return there[t.Series] })
}

func (j *job) status(hold Hold) Job {
	status := Job{Name: j.config.JobName, Targets: len(j.has), Silent: j.silent, Held: j.held, Beyond: j.beyond}
	if !j.shrunk.IsZero() {
		status.Until = j.shrunk.Add(hold.For)
	}
	if j.err != nil {
		status.Problem = "watching pods: " + j.err.Error()
	}
	for _, g := range j.read {
		status.Dropped += g.dropped
		if g.err != nil && (status.Problem == "" || g.err.Error() < status.Problem) {
			status.Problem = g.err.Error()
		}
	}
	return status
}

// Hold is when a job that shrinks is not believed at once: an empty answer of a broken provider would end the monitoring of all that it knew.
type Hold struct {
	Share float64       // of a job's targets that go at once
	Few   int           // may go in any case, as pods of a small service do when it is rolled out
	For   time.Duration // after which it is believed all the same
}

func (h Hold) applies(less, had int) bool {
	return less > h.Few && float64(less) > h.Share*float64(had)
}

// Problems that people should know, of all jobs.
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

// Find a target by its key.
func (s *Set) Find(key wire.Key) *Target {
	i, ok := slices.BinarySearchFunc(s.Targets, key, func(t Target, key wire.Key) int { return cmp.Compare(t.Key, key) })
	if !ok {
		return nil
	}
	return &s.Targets[i]
}
