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

// limiters enforce the Limit rules, for each rule and principal or pattern of users.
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

// acquire admits a request if every enforced rule does. A rejected request uses up nothing.
func (s *limiters) acquire(info *requestInfo) (release func(), _ *rejection) {
	matching := info.rules.Limits(&info.match)
	if len(matching) == 0 {
		return func() {}, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var admitting []*limiter
	for _, rule := range matching {
		lim := s.limiter(rule, cmp.Or(rule.MatchingUser(info.match.User), info.principal))
		r := lim.check(rule, info)
		if r == nil {
			admitting = append(admitting, lim)
			continue
		}
		rule.Hits.Add(1)
		if !rule.DryRun {
			return nil, r
		}
	}
	for _, lim := range admitting {
		lim.inFlight++
		if lim.rate != nil && !info.continues() {
			lim.rate.ReserveN(info.match.Now, 1)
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

// check returns a rejection if the limit is reached. Later pages always pass, or their continue token might expire.
func (lim *limiter) check(rule *rules.Rule, info *requestInfo) *rejection {
	if info.continues() {
		return nil
	}
	noun := "requests"
	if info.match.Verb == rules.List {
		noun = "lists"
	}
	if lim.rate != nil {
		if missing := 1 - lim.rate.TokensAt(info.match.Now); missing > 0 {
			message := fmt.Sprintf("API gateway rule %s allows %d %s per minute", rule.ID(), rule.RequestsPerMinute, noun)
			wait := time.Duration(missing / float64(lim.rate.Limit()) * float64(time.Second))
			return &rejection{"rate", message, max(wait, time.Second)}
		}
	}
	if rule.MaxInFlight > 0 && lim.inFlight >= rule.MaxInFlight {
		message := fmt.Sprintf("API gateway rule %s allows %d %s at a time", rule.ID(), rule.MaxInFlight, noun)
		return &rejection{"concurrency", message, time.Second}
	}
	return nil
}
