package model

import "time"

// Reading holds the metrics scraped from an API server or etcd member, as rates between two scrapes. If Unknown is set,
// only the object counts and the database's size and quota may be present.
type Reading struct {
	At        time.Time     // time of the later scrape
	Over      time.Duration // time between the two scrapes
	Unknown   string        // why there are no current rates
	APIServer *APIServer    // nil if unknown
	Etcd      *Etcd         // nil if unknown
}

// maxReadingAge is the age from which scraped rates are stale.
const maxReadingAge = 5 * time.Minute

// FreshReading returns the pod's scraped metrics, or nil if they are missing or stale.
func (p *Pod) FreshReading(now time.Time) *Reading {
	r := &p.Reading
	if r.Unknown != "" || r.At.IsZero() || now.Sub(r.At) > maxReadingAge || p.Terminating {
		return nil
	}
	return r
}

// maxDatabaseAge is longer, because a database grows slowly and scraping a large fleet takes hours.
const maxDatabaseAge = 2 * time.Hour

// Database returns an etcd member's metrics if they are recent enough to judge its database size, and otherwise nil.
func (p *Pod) Database(now time.Time) *Etcd {
	if r := &p.Reading; !p.Terminating && now.Sub(r.At) <= maxDatabaseAge {
		return r.Etcd
	}
	return nil
}

// Unserved returns the requests that are queued, plus those rejected with 429 per second, over all API servers and in
// thousandths.
func (o *Observed) Unserved() (requests int64, known bool) {
	for i := range o.Pods {
		r := o.Pods[i].FreshReading(o.Now)
		switch {
		case o.Pods[i].Terminating:
			continue
		case r == nil || r.APIServer == nil:
			return 0, false
		}
		known = true
		requests += int64(r.APIServer.unserved() * 1000)
	}
	return requests, known
}

// minImprovementPercent is by how much an added API server must reduce the unserved requests. It is low because the
// load may be many times the capacity of one server.
const minImprovementPercent = 10

// StillUnserved reports whether about as many requests are unserved as before, which is an earlier result of Unserved.
func (o *Observed) StillUnserved(before int64) bool {
	now, known := o.Unserved()
	return known && before > 0 && now > 0 && now*100 > before*(100-minImprovementPercent)
}

func (a *APIServer) unserved() (n float64) {
	if len(a.Levels) == 0 {
		return a.Rejected
	}
	for i := range a.Levels {
		n += a.Levels[i].Queued + a.Levels[i].Rejected
	}
	return n
}

// APIServer holds the metrics of a kube-apiserver.
type APIServer struct {
	Requests float64 // per second, without watches
	Rejected float64 // responses with 429 per second
	Levels   []PriorityLevel
	Flows    []Flow
	Webhooks []Webhook
	Storage  Latency          // of its requests to etcd
	Objects  map[string]int64 // stored, by resource
}

// PriorityLevel holds the metrics of one level of API Priority and Fairness (APF).
type PriorityLevel struct {
	Name      string
	Seats     float64 // nominal concurrency limit
	Executing float64 // seats in use
	Queued    float64 // waiting requests
	Rejected  float64 // requests per second
	Reason    string  // of most rejections: queue-full, concurrency-limit or time-out
}

// Flow holds the metrics of one FlowSchema.
type Flow struct {
	Level, Schema string
	Requests      float64 // dispatched per second
	Work          float64 // seats requested per second, without those charged for notifying watchers
	Rejected      float64 // requests per second
}

// Webhook holds the metrics of one admission webhook.
type Webhook struct {
	Name     string
	Calls    float64 // per second
	Latency  Latency
	Rejected float64 // failed or denied calls per second
}

// Etcd holds the metrics of an etcd member.
type Etcd struct {
	Fsync, Commit   Latency // WAL fsync and backend commit
	Size            int64   // of the database in bytes
	Used            int64   // bytes of it in use
	Quota           int64   // zero if unknown
	LeaderChanges   float64 // per hour
	ProposalsFailed float64 // per second
}

// Latency summarizes a histogram of durations.
type Latency struct {
	Count     float64 // observations per second
	P99, Mean time.Duration
}
