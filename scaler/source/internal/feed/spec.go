// Package feed reads the metrics of many targets from a Prometheus API, in place of scraping each of them.
//
// A round makes at most three queries, whatever the size of the fleet. The first searches the whole fleet for targets
// under pressure. The second reads those, and the ones that the caller marked as urgent. The third reads a batch of the
// others, longest waiting first.
//
// The feed returns counters summed as a scrape would sum them, with the time at which Prometheus scraped them, so that
// callers compute rates with the same code on both paths. It also tracks which targets need a direct scrape instead.
package feed

import "time"

// Target is a pod, or a container in it.
type Target struct {
	Namespace, Pod string
	Container      string // empty unless Spec.Containers is set
}

// Family is a metric to read.
type Family struct {
	Name       string
	By         []string // labels to keep; series that differ in others are summed
	Matchers   string   // PromQL label matchers
	Required   bool     // a target that lacks this family is scraped directly
	KeepZeros  bool     // return sums of zero too, as is done for required families
	UrgentOnly bool     // read only by the urgent query, because the family has many series
}

// Spec describes one kind of target. Its strings are PromQL and must not come from users.
type Spec struct {
	Name       string // kind of target, for metrics and logs
	Matchers   string // PromQL label matchers that select this kind of target
	Containers bool   // targets are cAdvisor's containers, not pods
	Families   []Family
	// Timestamp names a metric with exactly one series per target, whose sample time is the time of the scrape.
	Timestamp string
	// Alarms are expressions that return the series of targets under pressure. selector renders a metric's selector.
	Alarms func(selector func(name, matchers string) string) []string

	Window       time.Duration // time between the two snapshots of a query
	MaxAge       time.Duration // maximum age of the newer snapshot when it is read
	CalmInterval time.Duration // shortest time between two reads of a target that is not urgent

	// Keep receives one or two snapshots of a target, oldest first; they may have been passed before. It returns false
	// if they are not enough, so that the target is scraped directly.
	Keep func(Target, []Snapshot) bool
	// Count is called with the result of every query.
	Count func(error)
}

// Snapshot is one scrape of a target by Prometheus.
type Snapshot struct {
	At      time.Time // time of the scrape, not of the query
	Samples []Sample
}

// Sample is a sum of series of a family.
type Sample struct {
	Family string
	Labels map[string]string
	Value  float64
}
