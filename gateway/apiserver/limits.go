package apiserver

import (
	"cmp"
	"fmt"
	"sync"
	"time"

	"golang.org/x/time/rate"
	"k8s.io/utils/lru"

	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
)

// maxClients bounds each table of per-client state. The client that was idle longest is forgotten first.
const maxClients = 4096

// limiters enforce the Limit rules, for each rule and principal.
type limiters struct {
	mu    sync.Mutex
	cache *lru.Cache
}

type limiterKey struct {
	rule      *rules.Rule
	principal string
}

type limiter struct {
	rate     *rate.Limiter // nil without requestsPerMinute
	inFlight int32
}

// acquire admits a list if every enforced rule does. A rejected list uses up nothing.
func (s *limiters) acquire(l *list) (release func(), _ *rejection) {
	matching := l.rules.Limits(&l.match)
	if len(matching) == 0 {
		return func() {}, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var admitting []*limiter
	for _, rule := range matching {
		lim := s.limiter(rule, l.principal)
		r := lim.check(rule, l)
		if r == nil {
			admitting = append(admitting, lim)
			continue
		}
		if rule.Hits.Add(1); !rule.DryRun {
			return nil, r
		}
	}
	for _, lim := range admitting {
		if lim.inFlight++; lim.rate != nil && !l.continues() {
			lim.rate.ReserveN(l.match.Now, 1)
		}
	}
	return func() { s.release(admitting) }, nil
}

func (s *limiters) release(held []*limiter) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, lim := range held {
		lim.inFlight--
	}
}

func (s *limiters) limiter(rule *rules.Rule, principal string) *limiter {
	key := limiterKey{rule, principal}
	if cached, found := s.cache.Get(key); found {
		return cached.(*limiter)
	}
	lim := &limiter{}
	if perMinute := rule.RequestsPerMinute; perMinute > 0 {
		lim.rate = rate.NewLimiter(rate.Limit(perMinute)/60, int(cmp.Or(rule.Burst, perMinute/60, 1)))
	}
	s.cache.Add(key, lim)
	return lim
}

// check exempts later pages from the rate, or a long list could not finish before its continue token expires.
func (lim *limiter) check(rule *rules.Rule, l *list) *rejection {
	if lim.rate != nil && !l.continues() {
		if missing := 1 - lim.rate.TokensAt(l.match.Now); missing > 0 {
			message := fmt.Sprintf("API gateway rule %s allows %d lists per minute", rule.ID(), rule.RequestsPerMinute)
			wait := time.Duration(missing / float64(lim.rate.Limit()) * float64(time.Second))
			return &rejection{"rate", message, max(wait, time.Second)}
		}
	}
	if rule.MaxInFlight > 0 && lim.inFlight >= rule.MaxInFlight {
		message := fmt.Sprintf("API gateway rule %s allows %d lists at a time", rule.ID(), rule.MaxInFlight)
		return &rejection{"concurrency", message, time.Second}
	}
	return nil
}
