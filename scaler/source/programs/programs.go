package programs

import (
	"cmp"
	"context"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/exposition"
	"github.com/metapilot/metapilot/scaler/source/internal/feed"
)

// How old what is told may be.
const (
	fresh = 5 * time.Minute // to be acted on
	slow  = 2 * time.Hour   // of what changes slowly

	forgotten = 10 * time.Minute
)

// Name of the source, as its questions are counted.
const Name = "programs"

// program is a component whose metrics are read.
type program struct {
	wanted exposition.Wanted
	port   int
	secure bool // HTTPS, with the tenant's certificate for us
}

// Programs are the components whose metrics are read, with their ports (operators/tenantcluster/plan). etcd's are served in plain HTTP on a port of
// their own, so that reading them needs no certificate, which would read and write all data as well.
var programs = map[string]program{
	"kube-apiserver": {apiServer, 6443, true},
	"etcd":           {etcd, 2381, false},
	"etcd-events":    {etcd, 2381, false},
	"etcd-leases":    {etcd, 2381, false},
	"etcd-pods":      {etcd, 2381, false},
}

// Source asks the programs of all tenants, each in its turn.
type Source struct {
	clock       clock.WithTicker
	credentials *credentials
	turns       *exposition.Turns[target]
	programs    map[string]program

	apiServerFeed, etcdFeed *feed.Feed // nil without Prometheus

	mu      sync.Mutex
	known   map[types.UID]*reading
	queried map[feed.Target]*reading // from Prometheus, which knows pods by name
}

// target is a program in a pod.
type target struct {
	pod             types.UID
	component, home string
	ip              string
}

// reading is what a pod's program has told.
type reading struct {
	pod    string             // its name
	fault  string             // why the last question had no answer
	at     time.Time          // of the last answer; zero if there was none
	answer *exposition.Answer // the last one, while the next one may be compared with it
	over   time.Duration      // between the last two answers that could be compared; zero if they could not
	said   model.Reading      // by them
	rest   model.Reading      // what changes slowly, by the last one
	looked time.Time
}

var _ source.Source = (*Source)(nil)

// New makes the source. The reader reads Secrets, and must not be a cache: it would hold all of them.
func New(reader client.Reader, clock clock.WithTicker, purse *exposition.Purse) *Source {
	return &Source{
		clock: clock, credentials: newCredentials(reader), turns: exposition.NewTurns[target](clock, purse), programs: programs,
		known: map[types.UID]*reading{},
	}
}

// Start asks until the context ends. What is told is seen when a component is looked at next, so nothing is woken: there are far too many answers.
func (s *Source) Start(ctx context.Context, _ func()) error {
	go s.forget(ctx)
	s.turns.Serve(ctx, s.ask)
	return nil
}

// forget drops what nobody has looked at for a while, for its pod is gone.
func (s *Source) forget(ctx context.Context) {
	ticker := s.clock.NewTicker(forgotten)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C():
		}
		s.mu.Lock()
		maps.DeleteFunc(s.known, func(_ types.UID, r *reading) bool { return s.clock.Since(r.looked) > forgotten })
		maps.DeleteFunc(s.queried, func(_ feed.Target, r *reading) bool { return s.clock.Since(r.looked) > forgotten })
		for _, r := range s.known {
			if r.answer != nil && r.answer.Past(s.clock.Now()) {
				r.answer = nil // of a large fleet, whose round takes longer, these are most of what is known
			}
		}
		s.mu.Unlock()
	}
}

// ask asks one program.
func (s *Source) ask(ctx context.Context, t target) (int64, error) {
	if s.feedOf(t.component).Covers(s.nameOf(t)) {
		return 0, nil // Prometheus has taken over since this turn was queued
	}
	p := s.programs[t.component]
	q := exposition.Question{URL: "http://" + net.JoinHostPort(t.ip, strconv.Itoa(p.port)) + "/metrics"}
	var answer *exposition.Answer
	var size int64
	err := s.equip(ctx, &q, t, p)
	if err == nil {
		answer, size, err = p.wanted.Ask(ctx, q, s.clock.Now)
	}
	if result := exposition.ResultOf(err); result == exposition.Untrusted || result == exposition.Refused {
		s.credentials.drop(t) // there may be a new one
	}
	exposition.Count(Name, err)
	s.keep(t, answer, err)
	return size, err
}

// nameOf returns the name by which Prometheus knows a target.
func (s *Source) nameOf(t target) feed.Target {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.known[t.pod]; r != nil {
		return feed.Target{Namespace: t.home, Pod: r.pod}
	}
	return feed.Target{}
}

// equip has the question asked as the tenant's Secret for us says.
func (s *Source) equip(ctx context.Context, q *exposition.Question, t target, p program) (err error) {
	if p.secure {
		q.URL = "https" + q.URL[len("http"):]
		q.Trust, err = s.credentials.of(ctx, t)
	}
	return err
}

// keep takes what was told.
func (s *Source) keep(t target, answer *exposition.Answer, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.known[t.pod]
	if r == nil {
		return // nobody looks at it any more
	}
	if err != nil {
		r.fault = err.Error()
		return
	}
	r.add(t.component, s.programs[t.component].wanted, answer)
}

// add computes the reading between the last answer and a newer one.
func (r *reading) add(component string, wanted exposition.Wanted, answer *exposition.Answer) {
	before, last := r.answer, r.at
	r.answer, r.at, r.fault, r.over, r.said = answer, answer.At, "", 0, model.Reading{At: answer.At}
	r.rest = told(component, answer, nil)
	switch {
	case last.IsZero():
		r.said.Unknown = "scraped only once so far; rates need two scrapes"
		return
	case before == nil:
		r.said.Unknown = exposition.Apart(answer.At.Sub(last)).Error()
		return
	}
	rates, err := wanted.Compare(before, answer)
	if err != nil {
		r.said.Unknown = err.Error()
		return
	}
	r.said = told(component, answer, rates)
	if r.said.APIServer != nil {
		r.said.APIServer.Objects = r.rest.APIServer.Objects // the same, once
	}
}

func told(component string, a *exposition.Answer, r *exposition.Rates) model.Reading {
	said := model.Reading{At: a.At}
	if r != nil {
		said.Over = r.Over
	}
	if _, isEtcd := v1alpha1.EtcdComponent(component); isEtcd {
		said.Etcd = etcdOf(a, r)
	} else {
		said.APIServer = apiServerOf(a, r)
	}
	return said
}

// Look adds what the programs in the pods have told, and has them asked again. It has to come after the sources that see usage and throttling, which
// say who is in trouble.
func (s *Source) Look(c source.Component, o *model.Observed) {
	_, known := s.programs[c.Name]
	for i, pod := range c.Pods {
		switch {
		case c.Tenant.Name == "":
			o.Pods[i].Reading.Unknown = "metrics are only scraped for TenantCluster components"
		case !known:
			o.Pods[i].Reading.Unknown = "metrics are only scraped from kube-apiserver and etcd"
		case !o.Pods[i].Running || pod.Status.PodIP == "":
			o.Pods[i].Reading.Unknown = "the container is not running"
		default:
			o.Pods[i].Reading = s.look(target{pod.UID, c.Name, c.Home, pod.Status.PodIP}, pod, &c, o)
		}
	}
}

func (s *Source) look(t target, pod *corev1.Pod, c *source.Component, o *model.Observed) model.Reading {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.known[t.pod]
	if r == nil {
		r = &reading{pod: strings.Clone(pod.Name)}
		s.known[types.UID(strings.Clone(string(t.pod)))] = r // or the key would hold the whole pod
	}
	r.looked = o.Now
	name, startedAt := feed.Target{Namespace: t.home, Pod: pod.Name}, source.Started(pod, c.Container)
	said := best(r, s.queried[name], startedAt, o.Now).now(o.Now)
	// Which seats are taken has to be known without a break for an API server to go.
	urgent := exposition.Troubled(c, o) || o.Extra || crowded(said.APIServer)
	if !s.feedOf(t.component).Want(name, startedAt, urgent) {
		s.turns.Want(string(t.pod), t, urgent)
	}
	return said
}

// crowded: requests wait for a seat, or are turned away.
func crowded(a *model.APIServer) bool {
	return a != nil && (a.Rejected > 0 || slices.ContainsFunc(a.Levels, func(l model.PriorityLevel) bool { return l.Queued+l.Rejected > 0 }))
}

// now is what is known at a time.
func (r *reading) now(now time.Time) model.Reading {
	if r.at.IsZero() {
		return model.Reading{Unknown: cmp.Or(r.fault, "not scraped yet")}
	}
	if r.isCurrent(now) {
		return r.said
	}
	age := now.Sub(r.at)
	said := model.Reading{At: r.at}
	if age <= slow {
		said = r.rest
	}
	said.Unknown = cmp.Or(r.fault, r.said.Unknown, "last scraped "+model.ShortDuration(age.Round(time.Second))+" ago")
	return said
}

// isCurrent reports whether the reading has rates that may be acted on.
func (r *reading) isCurrent(now time.Time) bool {
	return now.Sub(r.at) <= fresh && r.said.Unknown == ""
}
