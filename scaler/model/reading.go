package model

import "time"

// Reading is what the program of a pod says of itself in its metrics, as rates over the time between two answers. A part that is nil is not known. Where
// Unknown says why nothing is known now, only what changes slowly may be there: objects, size and quota, of the last two hours.
type Reading struct {
	At        time.Time     // of the newer answer
	Over      time.Duration // between the two
	Unknown   string        // why nothing is known now; empty if something is
	APIServer *APIServer
	Etcd      *Etcd
}

// staleReading is how old an answer may be that says something about now: programs' own metrics are asked for at least once a minute.
const staleReading = 5 * time.Minute

// FreshReading is what the program of a pod says of itself, if it says so now; nil if not.
func (p *Pod) FreshReading(now time.Time) *Reading {
	r := &p.Reading
	if r.Unknown != "" || r.At.IsZero() || now.Sub(r.At) > staleReading || p.Terminating {
		return nil
	}
	return r
}

// slowReading is how old an answer may be that says how large a database is: that changes slowly, and a large fleet is asked in hours.
const slowReading = 2 * time.Hour

// Database is what a member of etcd has said of its database lately, also where its rates are not known; nil if it has said nothing.
func (p *Pod) Database(now time.Time) *Etcd {
	if r := &p.Reading; !p.Terminating && now.Sub(r.At) <= slowReading {
		return r.Etcd
	}
	return nil
}

// Unserved are the requests that wait and those that are turned away in a second, of all API servers together, in thousandths.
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

// relief is by how much fewer requests have to wait or be turned away with another API server that helps, in percent. Ours: where ten times as many come as
// a server takes, another one brings a tenth; a client that asks again at once fills whatever there is.
const relief = 10

// StillUnserved tells whether about as many requests find no seat as before an API server was added for them, in thousandths; it was added for none if that is zero.
func (o *Observed) StillUnserved(before int64) bool {
	now, known := o.Unserved()
	return known && before > 0 && now > 0 && now*100 > before*(100-relief)
}

// unserved: where no level is told, what is turned away is.
func (a *APIServer) unserved() (n float64) {
	if len(a.Levels) == 0 {
		return a.Rejected
	}
	for i := range a.Levels {
		n += a.Levels[i].Queued + a.Levels[i].Rejected
	}
	return n
}

// APIServer is what a kube-apiserver says.
type APIServer struct {
	Requests float64 // answered in a second, watches aside
	Rejected float64 // of them with 429 in a second
	Levels   []PriorityLevel
	Flows    []Flow
	Webhooks []Webhook
	Storage  Latency          // of its questions to etcd
	Objects  map[string]int64 // stored, by resource
}

// PriorityLevel is one of priority and fairness: a number of seats that requests of its flow schemas share.
type PriorityLevel struct {
	Name      string
	Seats     float64 // that it has at least (nominal)
	Executing float64 // that are taken now
	Queued    float64 // requests that wait now
	Rejected  float64 // requests in a second that were turned away
	Reason    string  // of most of those: queue-full, concurrency-limit, time-out
}

// Flow is what came in through one flow schema.
type Flow struct {
	Level, Schema string
	Requests      float64 // dispatched in a second
	Work          float64 // seats that its requests asked for in a second, without those for who watches a change: a list of much asks for many
	Rejected      float64 // requests in a second
}

// Webhook is one admission webhook.
type Webhook struct {
	Name     string
	Calls    float64 // in a second
	Latency  Latency
	Rejected float64 // calls in a second that failed or were refused
}

// Etcd is what an etcd member says.
type Etcd struct {
	Fsync, Commit   Latency // of its write-ahead log, of its backend
	Size            int64   // of the database in bytes
	Used            int64   // of it that is in use
	Quota           int64   // that it may grow to; 0 if it does not tell
	LeaderChanges   float64 // in an hour
	ProposalsFailed float64 // in a second
}

// Latency is how long something took: as many times in a second, the 99th percentile and the mean.
type Latency struct {
	Count     float64
	P99, Mean time.Duration
}
