package coordinator

import (
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/wire"
)

// metrics are the coordinator's own metrics. The target-seconds counters reveal gaps shorter than a scrape interval.
type metrics struct {
	targets      *prometheus.GaugeVec
	seconds      *prometheus.CounterVec
	duplicate    prometheus.Counter
	moves        *prometheus.CounterVec
	shards       *prometheus.GaugeVec
	load         *prometheus.GaugeVec
	series       *prometheus.GaugeVec
	staleSeries  *prometheus.GaugeVec
	planDuration prometheus.Histogram
	isLeader     prometheus.Gauge
	notes        prometheus.Gauge

	down         *prometheus.GaugeVec
	isolated     prometheus.Gauge
	configErrors *prometheus.GaugeVec
	undiscovered *prometheus.GaugeVec
	lastShards   []Shard                  // in the last report
	reported     map[undiscoveredJob]bool // the label values that undiscovered currently exports
}

func newMetrics(r prometheus.Registerer) *metrics {
	gauge := func(name, help string, labels ...string) *prometheus.GaugeVec {
		vec := prometheus.NewGaugeVec(prometheus.GaugeOpts{Namespace: "metapilot_kvass", Name: name, Help: help}, labels)
		r.MustRegister(vec)
		return vec
	}
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		vec := prometheus.NewCounterVec(prometheus.CounterOpts{Namespace: "metapilot_kvass", Name: name, Help: help}, labels)
		r.MustRegister(vec)
		return vec
	}
	m := &metrics{
		targets: gauge("targets", "Number of targets by stage: uncovered (no shard has capacity), "+
			"planned (assignment not yet accepted), ordered (accepted, not yet scraped), confirmed (scraped).", "stage"),
		seconds: counter("target_seconds_total", "Time that targets spent in each stage, summed over targets.", "stage"),
		duplicate: counter("duplicate_target_seconds_total",
			"Time that targets were assigned to more than one shard, summed over targets.").WithLabelValues(),
		moves:       counter("moves_total", "Number of targets moved to another shard, by reason.", "reason"),
		shards:      gauge("shards", "Number of shards by state: present, wanted (desired), lost (unreachable).", "state"),
		load:        gauge("shard_load_ratio", "Utilization of a shard's capacity: the highest of series, samples and bytes.", "shard"),
		series:      gauge("shard_series", "Number of series of the targets assigned to a shard.", "shard"),
		staleSeries: gauge("shard_debt_series", "Number of stale series still in a shard's head block.", "shard"),
		planDuration: prometheus.NewHistogram(prometheus.HistogramOpts{
			Namespace: "metapilot_kvass", Name: "plan_duration_seconds",
			Help:    "Time taken to compute the target assignment.",
			Buckets: prometheus.ExponentialBuckets(0.001, 4, 8),
		}),
		isLeader: gauge("leader", "1 if this coordinator is the leader, 0 otherwise.").WithLabelValues(),
		notes:    gauge("notes", "Number of warnings on the status page.").WithLabelValues(),
		down: gauge("targets_down", "Number of targets whose last scrape failed, by reason: "+
			"Limit (too many samples or bytes), Other.", "reason"),
		isolated: gauge("targets_isolated",
			"Number of targets that are isolated because two shards crashed while scraping them.").WithLabelValues(),
		configErrors: gauge("config_errors", "Number of configurations that are not in use as written, by source: "+
			"main (the user's files), generated (files of generated jobs), shard (replicas that report an error).", "source"),
		undiscovered: gauge("job_undiscovered", "1 for a job whose targets cannot be discovered, by reason: "+
			"Unsupported (unknown service discovery), NoResponse (a provider has not responded yet).", "scrape_job", "reason"),
	}
	r.MustRegister(m.planDuration)
	return m
}

// report updates the metrics from a view, and adds the time since the previous one to the counters.
func (m *metrics) report(before, v *View, shardsPerTarget []uint8) {
	stages := m.countTargets(v)
	duplicates := 0.0
	for _, n := range shardsPerTarget {
		if n > 1 {
			duplicates++
		}
	}
	m.isLeader.Set(0)
	if v.Leads {
		m.isLeader.Set(1)
	}
	if !before.At.IsZero() && v.Leads && v.Waits == "" { // a leader with a plan; until then, shards keep their targets
		elapsed := v.At.Sub(before.At).Seconds()
		for stage, n := range stages {
			m.seconds.WithLabelValues(string(stage)).Add(n * elapsed)
		}
		m.duplicate.Add(duplicates * elapsed)
	}
	for stage, n := range stages {
		m.targets.WithLabelValues(string(stage)).Set(n)
	}
	m.notes.Set(float64(len(v.Notes)))
	m.planDuration.Observe(v.Took.Seconds())
	m.reportShards(v)
}

// limitError matches the scrape errors of Prometheus and vmagent for sample_limit and the size of a response.
var limitError = regexp.MustCompile(`(sample|body size) limit exceeded|exceeds (sample_limit|-promscrape.maxScrapeSize)`)

// countTargets reports the failing targets, and returns the number of targets in each stage.
func (m *metrics) countTargets(v *View) map[Stage]float64 {
	stages := map[Stage]float64{Uncovered: 0, Planned: 0, Ordered: 0, Confirmed: 0}
	var limited, other float64
	for i := range v.On {
		p := v.planned(i)
		stages[p.Stage]++
		switch {
		case p.Status == nil || p.Status.Health != wire.Down:
		case strings.Contains(p.Status.Error, "exceed") && limitError.MatchString(p.Status.Error):
			limited++
		default:
			other++
		}
	}
	m.down.WithLabelValues("Limit").Set(limited)
	m.down.WithLabelValues("Other").Set(other)
	return stages
}

func (m *metrics) reportConfig(active *activeConfig, v *View) {
	var main, replicas float64
	if active.problem != "" {
		main = 1
	}
	for i := range v.Shards {
		for _, r := range v.Shards[i].Replicas {
			if r.State != nil && r.State.Config.Problem != "" {
				replicas++
			}
		}
	}
	m.configErrors.WithLabelValues("main").Set(main)
	m.configErrors.WithLabelValues("generated").Set(float64(len(active.all.Errors)))
	m.configErrors.WithLabelValues("shard").Set(replicas)
}

func (m *metrics) reportShards(v *View) {
	if !slices.EqualFunc(m.lastShards, v.Shards, func(a, b Shard) bool { return a.Name == b.Name }) {
		m.load.Reset() // Only when the shards change, because a scrape can miss the series meanwhile.
		m.series.Reset()
		m.staleSeries.Reset()
	}
	m.lastShards = v.Shards
	lost := 0.0
	for i := range v.Shards {
		s := &v.Shards[i]
		m.load.WithLabelValues(s.Name).Set(s.Full())
		m.series.WithLabelValues(s.Name).Set(s.Load.Series)
		m.staleSeries.WithLabelValues(s.Name).Set(s.StaleSeries)
		if s.Lost {
			lost++
		}
	}
	m.shards.WithLabelValues("present").Set(float64(len(v.Shards)))
	m.shards.WithLabelValues("wanted").Set(float64(v.Wanted))
	m.shards.WithLabelValues("lost").Set(lost)
}

type undiscoveredJob struct{ name, reason string }

// reportUndiscovered updates the job_undiscovered gauge. It deletes old series one by one, because after a Reset a
// scrape could miss a series and restart the alert's timer.
func (m *metrics) reportUndiscovered(unsupported []string, jobs []discovery.Job) {
	current := map[undiscoveredJob]bool{}
	for _, name := range unsupported {
		current[undiscoveredJob{name, "Unsupported"}] = true
	}
	for i := range jobs {
		if jobs[i].Silent > 0 { // Some of its providers have not responded yet.
			current[undiscoveredJob{jobs[i].Name, "NoResponse"}] = true
		}
	}
	for job := range m.reported {
		if !current[job] {
			m.undiscovered.DeleteLabelValues(job.name, job.reason)
		}
	}
	for job := range current {
		m.undiscovered.WithLabelValues(job.name, job.reason).Set(1)
	}
	m.reported = current
}
