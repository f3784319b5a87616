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
	mostWaiting = 10_000         // events; one has about a kilobyte
	fewWaiting  = 100            // a second or two of them
	parallel    = 8              // events that are sent at the same time: with a receiver that takes 100 ms, 80 in a second
	tooOld      = 24 * time.Hour // to be worth another try
)

// Sender delivers events. Telling it of one never waits.
type Sender struct {
	options Options
	http    *http.Client
	clock   clock.WithTicker
	log     logr.Logger
	queue   *queue
	turns   workqueue.TypedDelayingInterface[string] // subjects that have a letter
	gate    *gate
	refuses rate.Sometimes // says that the receiver refuses
}

// New reads the files that the options name; it does not send yet.
func New(o Options, c clock.WithTicker) (*Sender, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	to, err := o.client()
	if err != nil {
		return nil, err
	}
	return &Sender{
		options: o, http: to, clock: c, log: ctrl.Log.WithName("events"), queue: newQueue(mostWaiting), gate: newGate(c),
		turns:   workqueue.NewTypedDelayingQueueWithConfig(workqueue.TypedDelayingQueueConfig[string]{Clock: c}),
		refuses: rate.Sometimes{Interval: time.Minute},
	}, nil
}

// Tell puts an event into the queue, unless it has been there already.
func (s *Sender) Tell(e Event) {
	e.SpecVersion, e.Source, e.DataContentType, e.Time = "1.0", s.options.Source, "application/json", e.Time.UTC()
	body, err := json.Marshal(e)
	if err != nil {
		s.log.Error(err, "Dropping a CloudEvent that cannot be encoded as JSON", "id", e.ID)
		return
	}
	fresh, full := s.queue.add(&letter{id: e.ID, subject: e.Subject, at: e.Time, body: body, queued: s.clock.Now(), backoff: patience})
	if full {
		told.WithLabelValues(dropped).Inc()
	}
	if fresh {
		s.turns.Add(e.Subject)
	}
}

// Run delivers events until the context ends.
func (s *Sender) Run(ctx context.Context) {
	var all sync.WaitGroup
	for range parallel {
		all.Go(func() { s.work(ctx) })
	}
	<-ctx.Done()
	s.turns.ShutDown()
	all.Wait()
	s.leave()
}

// leave counts what waits and is not sent again by the next sender: what no object keeps, and what is too old by then.
func (s *Sender) leave() {
	lost := s.queue.count(func(l *letter) bool { return l.subject == fleetSubject || s.clock.Since(l.at) >= s.options.Replay })
	told.WithLabelValues(dropped).Add(float64(lost))
	if n := s.queue.size(); n > 0 {
		s.log.Info("Shutting down with undelivered CloudEvents", "sentAgain", n-lost, "lost", lost)
	}
}

// room waits until few events wait, so that what is sent again holds up no news.
func (s *Sender) room(ctx context.Context) error {
	for s.queue.size() >= fewWaiting {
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
		subject, ended := s.turns.Get()
		if ended || ctx.Err() != nil {
			return
		}
		s.deliver(ctx, subject)
		s.turns.Done(subject)
	}
}

// deliver the first letter about a subject, and see to it that the subject has another turn if it needs one.
func (s *Sender) deliver(ctx context.Context, subject string) {
	l := s.queue.first(subject)
	if l == nil {
		return
	}
	early := l.next.Sub(s.clock.Now())
	if early <= 0 {
		early = s.gate.left(l.next.IsZero())
	}
	if early > 0 {
		s.turns.AddAfter(subject, early)
		return
	}
	if a := s.post(ctx, l); ctx.Err() == nil {
		s.settle(l, a)
		s.turns.AddAfter(subject, l.next.Sub(s.clock.Now()))
	}
}

// settle what came of a letter.
func (s *Sender) settle(l *letter, a answer) {
	switch {
	case a.result == retried && s.clock.Since(l.queued) < tooOld:
		if (l.next.IsZero() || a.pause > 0) && s.gate.fail(a.pause) { // what fails again may be to blame itself
			s.log.Info("CloudEvents receiver is unavailable; queuing events", "answer", a.says)
		}
		told.WithLabelValues(retried).Inc()
		l.next = s.clock.Now().Add(l.backoff.Step())
		return
	case a.result == retried:
		a.result = dropped
	case a.pause > 0:
		s.gate.fail(a.pause)
	case s.gate.open():
		s.log.Info("CloudEvents receiver has recovered")
		for _, subject := range s.queue.waits() {
			s.turns.Add(subject)
		}
	}
	if a.result == refused {
		s.refuses.Do(func() {
			s.log.Info("CloudEvents receiver rejected an event; it will not be retried", "id", l.id, "answer", a.says)
		})
	}
	if s.queue.remove(l) {
		told.WithLabelValues(a.result).Inc()
	}
	l.next = time.Time{}
}

// host of the receiver; the rest of its address may be a secret.
func (s *Sender) host() string {
	u, err := url.Parse(s.options.URL)
	if err != nil {
		return ""
	}
	return u.Host
}
