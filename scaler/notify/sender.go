package notify

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/time/rate"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
)

const (
	queueCapacity = 10_000 // events of about 1 KiB each
	shortQueue    = 100    // the backlog is replayed below this queue length
	workers       = 8      // concurrent requests
	maxRetryAge   = 24 * time.Hour
)

// Sender queues and delivers events.
type Sender struct {
	options      Options
	http         *http.Client
	clock        clock.WithTicker
	log          logr.Logger
	queue        *queue
	subjects     workqueue.TypedDelayingInterface[string] // the subjects that have a queued event
	breaker      *breaker
	rejectionLog rate.Sometimes
}

// New validates the options and reads their files. Delivery starts with Run.
func New(o Options, c clock.WithTicker) (*Sender, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	client, err := o.client()
	if err != nil {
		return nil, err
	}
	return &Sender{
		options: o, http: client, clock: c, log: ctrl.Log.WithName("events"), queue: newQueue(queueCapacity), breaker: newBreaker(c),
		subjects:     workqueue.NewTypedDelayingQueueWithConfig(workqueue.TypedDelayingQueueConfig[string]{Clock: c}),
		rejectionLog: rate.Sometimes{Interval: time.Minute},
	}, nil
}

// Enqueue queues an event, unless its ID was seen recently. It never blocks.
func (s *Sender) Enqueue(e Event) {
	e.SpecVersion, e.Source, e.DataContentType, e.Time = "1.0", s.options.Source, "application/json", e.Time.UTC()
	body, err := json.Marshal(e)
	if err != nil {
		s.log.Error(err, "Dropping a CloudEvent that cannot be encoded as JSON", "id", e.ID)
		return
	}
	added, full := s.queue.add(&delivery{id: e.ID, subject: e.Subject, at: e.Time, body: body, queued: s.clock.Now(), backoff: retryBackoff})
	if full {
		eventsTotal.WithLabelValues(dropped).Inc()
	}
	if added {
		s.subjects.Add(e.Subject)
	}
}

// Run delivers events until the context ends.
func (s *Sender) Run(ctx context.Context) {
	var all sync.WaitGroup
	for range workers {
		all.Go(func() { s.work(ctx) })
	}
	<-ctx.Done()
	s.subjects.ShutDown()
	all.Wait()
	s.countLost()
}

// countLost counts the queued events that the next leader will not replay: fleet-wide ones, and those that are too old.
func (s *Sender) countLost() {
	lost := s.queue.count(func(d *delivery) bool { return d.subject == fleetSubject || s.clock.Since(d.at) >= s.options.Replay })
	eventsTotal.WithLabelValues(dropped).Add(float64(lost))
	if n := s.queue.size(); n > 0 {
		s.log.Info("Shutting down with undelivered CloudEvents", "sentAgain", n-lost, "lost", lost)
	}
}

// waitForShortQueue blocks until the queue is short, which keeps replayed events from delaying new ones.
func (s *Sender) waitForShortQueue(ctx context.Context) error {
	for s.queue.size() >= shortQueue {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.clock.After(100 * time.Millisecond):
		}
	}
	return ctx.Err()
}

func (s *Sender) work(ctx context.Context) {
	for {
		subject, shutdown := s.subjects.Get()
		if shutdown || ctx.Err() != nil {
			return
		}
		s.deliver(ctx, subject)
		s.subjects.Done(subject)
	}
}

// deliver sends a subject's oldest event if it is due, and requeues the subject.
func (s *Sender) deliver(ctx context.Context, subject string) {
	d := s.queue.first(subject)
	if d == nil {
		return
	}
	delay := d.retryAt.Sub(s.clock.Now())
	if delay <= 0 {
		delay = s.breaker.reserve(d.retryAt.IsZero())
	}
	if delay > 0 {
		s.subjects.AddAfter(subject, delay)
		return
	}
	if a := s.post(ctx, d); ctx.Err() == nil {
		s.handleResult(d, a)
		s.subjects.AddAfter(subject, d.retryAt.Sub(s.clock.Now()))
	}
}

// handleResult updates the queue, the breaker and the metrics after an attempt.
func (s *Sender) handleResult(d *delivery, a attempt) {
	switch {
	case a.result == retried && s.clock.Since(d.queued) < maxRetryAge:
		// A failed retry may be caused by the event itself, so it trips the breaker only if a pause was requested.
		if (d.retryAt.IsZero() || a.pause > 0) && s.breaker.trip(a.pause) {
			s.log.Info("CloudEvents receiver is unavailable; queuing events", "answer", a.message)
		}
		eventsTotal.WithLabelValues(retried).Inc()
		d.retryAt = s.clock.Now().Add(d.backoff.Step())
		return
	case a.result == retried:
		a.result = dropped
	case a.pause > 0:
		s.breaker.trip(a.pause)
	case s.breaker.reset():
		s.log.Info("CloudEvents receiver has recovered")
		for _, subject := range s.queue.pendingSubjects() {
			s.subjects.Add(subject)
		}
	}
	if a.result == refused {
		s.rejectionLog.Do(func() {
			s.log.Info("CloudEvents receiver rejected an event; it will not be retried", "id", d.id, "answer", a.message)
		})
	}
	removed := s.queue.remove(d)
	if removed {
		eventsTotal.WithLabelValues(a.result).Inc()
	}
	d.retryAt = time.Time{}
}

// host returns the receiver's host, for logs. The rest of the URL may be secret.
func (s *Sender) host() string {
	u, err := url.Parse(s.options.URL)
	if err != nil {
		return ""
	}
	return u.Host
}
