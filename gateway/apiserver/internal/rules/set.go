package rules

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
)

// Rule is a validated rule and the name of the source that defined it.
type Rule struct {
	v1alpha1.APIGatewayRule
	Source string
	// Hits counts the requests that were rewritten or rejected, or would have been without dryRun.
	Hits atomic.Int64
}

// ID is unique among the rules of a Set.
func (r *Rule) ID() string { return r.Source + "/" + r.Name }

// Expired reports whether the rule has stopped applying.
func (r *Rule) Expired(now time.Time) bool {
	return r.ExpiresAt != nil && !now.Before(r.ExpiresAt.Time)
}

// Verbs of requests.
const (
	List   = "list"
	Watch  = "watch"
	Create = "create"
	Update = "update"
	Patch  = "patch"
	Delete = "delete"
)

// Request holds the attributes of an API request that rules match on.
type Request struct {
	Verb                string // empty for List
	Resource, UserAgent string
	User                string // empty unless verified
	Now                 time.Time
}

func (r *Rule) matches(q *Request) bool {
	verb := cmp.Or(q.Verb, List)
	switch {
	case !slices.Contains(r.Verbs, verb) && (len(r.Verbs) > 0 || verb != List):
		return false
	case len(r.Users) > 0 && r.MatchingUser(q.User) == "":
		return false
	case len(r.Users) == 0 && verb != List && gatewayapi.IsSystemUser(q.User):
		return false
	}
	return (r.Resource == "*" || r.Resource == q.Resource) && r.matchesUserAgent(q.UserAgent) && !r.Expired(q.Now)
}

// MatchingUser returns the entry of Users that matches a verified user, or "".
func (r *Rule) MatchingUser(user string) string {
	for _, entry := range r.Users {
		prefix, isPattern := strings.CutSuffix(entry, "*")
		if entry == user || isPattern && user != "" && strings.HasPrefix(user, prefix) &&
			gatewayapi.IsSystemUser(user) == gatewayapi.IsSystemUser(entry) {
			return entry
		}
	}
	return ""
}

// matchesUserAgent follows TKE: userAgents is consulted first, and excludeUserAgents only after a miss.
func (r *Rule) matchesUserAgent(userAgent string) bool {
	isPrefix := func(prefix string) bool { return strings.HasPrefix(userAgent, prefix) }
	switch {
	case slices.ContainsFunc(r.UserAgents, isPrefix):
		return true
	case len(r.ExcludeUserAgents) > 0:
		return !slices.ContainsFunc(r.ExcludeUserAgents, isPrefix)
	}
	return len(r.UserAgents) == 0
}

// Set is the union of all sources at one time. It is immutable.
type Set struct {
	// Rules are in matching order: those for "*" first, and otherwise by source and position.
	Rules []*Rule
	// ListBudget is in bytes; 0 disables it.
	ListBudget int64
	// Digest identifies the rules file in use.
	Digest string
	// Errors name the sources that are invalid, and the rules that a feature gate disables.
	Errors []string
}

// First returns the first enforced rule of an action that matches, and the first matching dry-run rule before it. A
// dry-run rule does not end the search, or it would disable the rules after it.
func (s *Set) First(action v1alpha1.APIGatewayAction, q *Request) (enforced, dryRun *Rule) {
	for _, r := range s.Rules {
		switch {
		case r.Action != action || !r.matches(q):
		case !r.DryRun:
			return r, dryRun
		case dryRun == nil:
			dryRun = r
		}
	}
	return nil, dryRun
}

// Limits returns all matching Limit rules. Each of them applies, so that a generous rule never lifts a strict one.
func (s *Set) Limits(q *Request) (all []*Rule) {
	for _, r := range s.Rules {
		if r.Action == v1alpha1.ActionLimit && r.matches(q) {
			all = append(all, r)
		}
	}
	return all
}
