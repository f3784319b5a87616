package discovery

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/discovery/targetgroup"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/scrape"

	"github.com/metapilot/metapilot/kvass/wire"
)

// Target is an endpoint as a job scrapes it.
type Target struct {
	Key wire.Key
	Job *config.ScrapeConfig
	// Labels are those of wire.Target, in Prometheus's compact form.
	Labels   labels.Labels
	Interval time.Duration
	// Class groups similar targets: the same job, metrics path and label names. It is valid only within one process.
	Class uint64
	// Series is a key that, unlike Key, survives edits of the job's interval, scheme, path or params.
	Series wire.Key

	legacyKey  wire.Key // wire.SeriesOf, for shards that do not report Series
	group      *targetgroup.Group
	groupIndex int
}

// Wire converts the target to the sidecar protocol.
func (t *Target) Wire() wire.Target {
	return wire.Target{Key: t.Key, Job: t.Job.JobName, Labels: t.Labels.Map(), Lasting: t.Series}
}

// URL returns the scrape URL.
func (t *Target) URL() string { return t.Scraped().URL().String() }

// Scraped converts the target to Prometheus's type.
func (t *Target) Scraped() *scrape.Target { return scrape.NewTarget(t.Labels, t.Job, nil, nil) }

// Discovered returns the labels before relabeling.
func (t *Target) Discovered() labels.Labels {
	b := labels.NewBuilder(labels.EmptyLabels())
	scrape.PopulateDiscoveredLabels(b, t.Job, t.group.Targets[t.groupIndex], t.group.Labels)
	return b.Labels()
}

func byKey(a, b Target) int { return cmp.Compare(a.Key, b.Key) }

// sortUnique sorts by key and removes duplicates, which Prometheus also scrapes only once.
func sortUnique(targets []Target) []Target {
	slices.SortFunc(targets, byKey)
	return slices.CompactFunc(targets, func(a, b Target) bool { return a.Key == b.Key })
}

// relabeler turns discovered groups into targets. It reuses its builders, and is not safe for concurrent use.
type relabeler struct {
	builder labels.Builder
	scratch labels.ScratchBuilder
	seed    maphash.Seed
}

func newRelabeler() *relabeler {
	return &relabeler{builder: *labels.NewBuilder(labels.EmptyLabels()), scratch: labels.NewScratchBuilder(32), seed: maphash.MakeSeed()}
}

// relabel returns the targets that the job's relabel_configs keep, and an error for each invalid one.
func (r *relabeler) relabel(job *config.ScrapeConfig, group *targetgroup.Group) (targets []Target, errs []error) {
	for i, found := range group.Targets {
		all, err := scrape.PopulateLabels(&r.builder, job, found, group.Labels)
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("target %d of %s: %w", i, group, err))
		case !all.IsEmpty():
			t := r.target(job, all)
			t.group, t.groupIndex = group, i
			targets = append(targets, t)
		}
	}
	return targets, errs
}

func (r *relabeler) target(job *config.ScrapeConfig, all labels.Labels) Target {
	r.scratch.Reset()
	var class maphash.Hash
	class.SetSeed(r.seed)
	_, _ = class.WriteString(className(job, all)) // hashes never fail
	all.Range(func(l labels.Label) {
		if !shardNeedsLabel(job, l) {
			return
		}
		r.scratch.Add(l.Name, l.Value)
		_, _ = class.WriteString(l.Name)
		if l.Name == model.MetricsPathLabel {
			_, _ = class.WriteString(l.Value)
		}
	})
	t := Target{Job: job, Labels: r.scratch.Labels(), Class: class.Sum64()}
	interval, _ := model.ParseDuration(all.Get(model.ScrapeIntervalLabel)) // PopulateLabels has validated it.
	t.Interval = time.Duration(interval)
	t.Key, t.legacyKey = wire.KeysOfSorted(job.JobName, func(yield func(string, string) bool) {
		t.Labels.Range(func(l labels.Label) { yield(l.Name, l.Value) })
	})
	_, t.Series = wire.KeysOfSorted(job.JobName, func(yield func(string, string) bool) {
		t.Labels.Range(func(l labels.Label) {
			if !isJobDefault(job, l) {
				yield(l.Name, l.Value)
			}
		})
	})
	return t
}

// className returns the name that groups similar targets for size estimates. It is normally the job's name. Tenants
// with similar filters share a class for each component, so that a new tenant needs no probes.
func className(job *config.ScrapeConfig, all labels.Labels) string {
	if _, ok := tenantNamespace(job); !ok {
		return job.JobName
	}
	name := "/" + all.Get(model.JobLabel)
	for _, rule := range job.MetricRelabelConfigs {
		name += "/" + string(rule.Action)
	}
	return name
}

// isJobDefault reports whether a label only repeats a setting of the job, and so does not identify the target.
func isJobDefault(job *config.ScrapeConfig, l labels.Label) bool {
	switch l.Name {
	case model.SchemeLabel:
		return l.Value == job.Scheme
	case model.MetricsPathLabel:
		return l.Value == job.MetricsPath
	}
	name, ok := strings.CutPrefix(l.Name, model.ParamLabelPrefix)
	return ok && len(job.Params[name]) > 0 && l.Value == job.Params[name][0]
}

// shardNeedsLabel reports whether a label is sent to shards. Histogram settings are sent only if they override the
// job's.
func shardNeedsLabel(job *config.ScrapeConfig, l labels.Label) bool {
	switch l.Name {
	case model.AddressLabel, model.SchemeLabel, model.MetricsPathLabel, model.ScrapeIntervalLabel, model.ScrapeTimeoutLabel:
		return true
	case "__tenant_id__", "__stream_parse__", "__series_limit__", "__sample_limit__": // vmagent's settings for one target
		return true
	case "__convert_classic_histograms_to_nhcb__":
		return l.Value != fmt.Sprint(job.ConvertClassicHistogramsToNHCBEnabled())
	case "__always_scrape_classic_histograms__":
		return l.Value != fmt.Sprint(job.AlwaysScrapeClassicHistogramsEnabled())
	case "__scrape_native_histograms__":
		return l.Value != fmt.Sprint(job.ScrapeNativeHistogramsEnabled())
	}
	return !strings.HasPrefix(l.Name, model.ReservedLabelPrefix) || strings.HasPrefix(l.Name, model.ParamLabelPrefix)
}
