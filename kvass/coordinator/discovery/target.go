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
	// Labels are those of wire.Target, as the library keeps them: with many thousand targets a map for each is too much.
	Labels   labels.Labels
	Interval time.Duration
	// Class is the same for targets that are alike: of one job, with the same path and names of labels. It differs from process to process.
	Class uint64
	// Series stays when the user edits how the job scrapes: its interval, scheme, path or params. The target has another Key then, and should stay where its series are.
	Series wire.Key

	timed wire.Key // wire.SeriesOf it, by which shards know it that were not told Series
	group *targetgroup.Group
	place int // in group
}

// Wire is the target as shards are told of it.
func (t *Target) Wire() wire.Target {
	return wire.Target{Key: t.Key, Job: t.Job.JobName, Labels: t.Labels.Map(), Lasting: t.Series}
}

// URL that is scraped.
func (t *Target) URL() string { return t.Scraped().URL().String() }

// Scraped is the target as the library knows it.
func (t *Target) Scraped() *scrape.Target { return scrape.NewTarget(t.Labels, t.Job, nil, nil) }

// Discovered are the labels before the job's relabel_configs.
func (t *Target) Discovered() labels.Labels {
	b := labels.NewBuilder(labels.EmptyLabels())
	scrape.PopulateDiscoveredLabels(b, t.Job, t.group.Targets[t.place], t.group.Labels)
	return b.Labels()
}

func byKey(a, b Target) int { return cmp.Compare(a.Key, b.Key) }

// sorted by key, each once: Prometheus too scrapes equal targets of a job once.
func sorted(targets []Target) []Target {
	slices.SortFunc(targets, byKey)
	return slices.CompactFunc(targets, func(a, b Target) bool { return a.Key == b.Key })
}

// reader makes targets of groups. Its builders are used again and again, so only one goroutine may use it.
type reader struct {
	builder labels.Builder
	scratch labels.ScratchBuilder
	seed    maphash.Seed
}

func newReader() *reader {
	return &reader{builder: *labels.NewBuilder(labels.EmptyLabels()), scratch: labels.NewScratchBuilder(32), seed: maphash.MakeSeed()}
}

// read the targets of a group that the job's relabel_configs keep. The errors say what is wrong with others.
func (r *reader) read(job *config.ScrapeConfig, group *targetgroup.Group) (targets []Target, errs []error) {
	for i, found := range group.Targets {
		all, err := scrape.PopulateLabels(&r.builder, job, found, group.Labels)
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("target %d of %s: %w", i, group, err))
		case !all.IsEmpty():
			t := r.target(job, all)
			t.group, t.place = group, i
			targets = append(targets, t)
		}
	}
	return targets, errs
}

func (r *reader) target(job *config.ScrapeConfig, all labels.Labels) Target {
	r.scratch.Reset()
	var class maphash.Hash
	class.SetSeed(r.seed)
	_, _ = class.WriteString(className(job, all)) // hashes never fail
	all.Range(func(l labels.Label) {
		if !passed(job, l) {
			return
		}
		r.scratch.Add(l.Name, l.Value)
		_, _ = class.WriteString(l.Name)
		if l.Name == model.MetricsPathLabel {
			_, _ = class.WriteString(l.Value)
		}
	})
	t := Target{Job: job, Labels: r.scratch.Labels(), Class: class.Sum64()}
	interval, _ := model.ParseDuration(all.Get(model.ScrapeIntervalLabel)) // PopulateLabels has looked
	t.Interval = time.Duration(interval)
	t.Key, t.timed = wire.KeysOfSorted(job.JobName, func(yield func(string, string) bool) {
		t.Labels.Range(func(l labels.Label) { yield(l.Name, l.Value) })
	})
	_, t.Series = wire.KeysOfSorted(job.JobName, func(yield func(string, string) bool) {
		t.Labels.Range(func(l labels.Label) {
			if !common(job, l) {
				yield(l.Name, l.Value)
			}
		})
	})
	return t
}

// className is the job's name, except that the same component of all tenants with similar filters is one class. A new
// tenant then needs no probes.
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

// common tells whether a label says how the job scrapes all its targets. What a target has of its own, such as the param "target" of a probe, tells it from others.
func common(job *config.ScrapeConfig, l labels.Label) bool {
	switch l.Name {
	case model.SchemeLabel:
		return l.Value == job.Scheme
	case model.MetricsPathLabel:
		return l.Value == job.MetricsPath
	}
	name, ok := strings.CutPrefix(l.Name, model.ParamLabelPrefix)
	return ok && len(job.Params[name]) > 0 && l.Value == job.Params[name][0]
}

// passed tells whether a shard has to know a label. Those that say how histograms are read are the job's own, unless relabel_configs set others.
func passed(job *config.ScrapeConfig, l labels.Label) bool {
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
