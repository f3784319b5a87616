package notify

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	"github.com/go-logr/logr"
	clocktesting "k8s.io/utils/clock/testing"
	ctrl "sigs.k8s.io/controller-runtime"
)

var noon = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

// receiver is an operations centre that keeps to docs/reference/cloudevents.md: it reads events with the library of CloudEvents and drops what it has.
type receiver struct {
	t      *testing.T
	clock  *clocktesting.FakeClock
	answer func(w http.ResponseWriter, r *http.Request, try int) // to the tries of one event, from 1; nil takes all

	mu    sync.Mutex
	tries map[string]int
	asked []asking
	has   []event.Event
	raw   map[string]map[string]any
}

// asking is one request.
type asking struct {
	id string
	at time.Time // of the virtual clock
}

func init() { ctrl.SetLogger(logr.Discard()) }

func newReceiver(t *testing.T) *receiver {
	return &receiver{t: t, clock: clocktesting.NewFakeClock(noon), tries: map[string]int{}, raw: map[string]map[string]any{}}
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	if got := request.Method + " " + request.Header.Get("Content-Type"); got != "POST application/cloudevents+json; charset=utf-8" {
		r.t.Errorf("the request is a %s", got)
	}
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return // the sender has given up
	}
	var e event.Event
	if err := json.Unmarshal(body, &e); err != nil {
		r.t.Errorf("the library of CloudEvents cannot read %s: %v", body, err)
	}
	if err := e.Validate(); err != nil {
		r.t.Errorf("%s is no valid CloudEvent: %v", body, err)
	}
	request.Header.Set("Ce-Id", e.ID()) // for answers that hang on it
	r.mu.Lock()
	r.tries[e.ID()]++
	try := r.tries[e.ID()]
	r.asked = append(r.asked, asking{e.ID(), r.clock.Now()})
	r.mu.Unlock()
	status := &statusWriter{ResponseWriter: w, code: http.StatusOK}
	if r.answer != nil {
		r.answer(status, request, try)
	}
	if status.code < 300 && request.Context().Err() == nil {
		r.take(e, body)
	}
}

func (r *receiver) take(e event.Event, body []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.raw[e.ID()] == nil {
		r.has = append(r.has, e)
		raw := map[string]any{}
		if err := json.Unmarshal(body, &raw); err != nil {
			r.t.Error(err)
		}
		r.raw[e.ID()] = raw
	}
}

type statusWriter struct {
	http.ResponseWriter
	code int
}

func (s *statusWriter) WriteHeader(code int) {
	s.code = code
	s.ResponseWriter.WriteHeader(code)
}

// ids of what it has, in the order in which that came.
func (r *receiver) ids() (all []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.has {
		all = append(all, e.ID())
	}
	return all
}

func (r *receiver) requests() []asking {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]asking(nil), r.asked...)
}

// serve by plain HTTP.
func (r *receiver) serve() Options {
	s := httptest.NewServer(r)
	r.t.Cleanup(s.Close)
	return plainly(s.URL)
}

func plainly(url string) Options {
	return Options{URL: url, Source: "/metapilot/eu-1", PlainHTTP: true, Timeout: 10 * time.Second, Replay: time.Hour}
}

// sends starts a sender whose time goes ten thousand times as fast as that of the wall.
func (r *receiver) sends(o Options) *Sender {
	r.t.Helper()
	s, err := New(o, r.clock)
	if err != nil {
		r.t.Fatal(err)
	}
	var all sync.WaitGroup
	all.Go(func() { s.Run(r.t.Context()) })
	all.Go(func() {
		for r.t.Context().Err() == nil {
			time.Sleep(time.Millisecond)
			r.clock.Step(10 * time.Second)
		}
	})
	r.t.Cleanup(all.Wait)
	return s
}

// one is the nth event about a subject.
func one(subject string, n int) Event {
	return Event{ID: fmt.Sprintf("%s/%d", subject, n), Type: Done, Subject: subject, Time: noon.Add(time.Duration(n) * time.Second), Data: Data{Severity: Info, Says: "it was done"}}
}

func eventually(t *testing.T, why func() string) {
	t.Helper()
	last := ""
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline); time.Sleep(5 * time.Millisecond) {
		if last = why(); last == "" {
			return
		}
	}
	t.Fatal(last)
}

// awaits until the receiver has so many events.
func (r *receiver) awaits(count int) {
	r.t.Helper()
	eventually(r.t, func() string {
		if ids := r.ids(); len(ids) != count {
			return fmt.Sprintf("the receiver has %d events, want %d: %v", len(ids), count, ids)
		}
		return ""
	})
}
