package apiserver

import (
	"cmp"
	"net/http"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/internal/overload/listcost"
)

// account is who makes a list, a watch or a write, and what that has cost.
type account struct {
	collection
	gateway *Gateway
	rules   *rules.Set
	match   rules.Request
	// principal owns the request's limits: a verified user, or else the hash of a token. No client can choose another's.
	principal string
	usage     listcost.Usage
}

func (x *exchange) newAccount(target collection, verb string) account {
	a := account{collection: target, gateway: x.gateway}
	a.match = rules.Request{Verb: verb, Resource: target.resource, UserAgent: x.request.UserAgent()}
	switch token := bearerToken(x.request); {
	case x.identity != nil:
		a.match.User = x.identity.user
	case token != "":
		a.principal, a.match.User = x.gateway.tokens.lookup(token, !a.writesLease())
	default:
		a.match.User = "system:anonymous"
	}
	a.rules, a.match.Now, a.principal = x.gateway.rules.Current(), time.Now(), cmp.Or(a.match.User, a.principal)
	a.usage.Key = listcost.NewKey(cmp.Or(a.match.User, listcost.Unverified), a.match.UserAgent, target.resource).WithVerb(verb)
	return a
}

// writesLease reports whether the request may acquire or renew a leader's Lease. Nothing delays those.
func (a *account) writesLease() bool {
	return a.resource == "leases" && a.group == "coordination.k8s.io" && a.match.Verb != rules.List && a.match.Verb != rules.Watch
}

// budgeted reports whether the budgets apply, which need no rule.
func (a *account) budgeted() bool {
	return a.rules.ListBudget > 0 && !gatewayapi.IsSystemUser(a.match.User)
}

// record adds what has been counted to the ranking.
func (a *account) record() {
	if empty := (listcost.Usage{Key: a.usage.Key}); a.usage != empty {
		a.gateway.usage.Add(time.Now(), a.usage)
		a.usage = empty
	}
}

// served counts a request that the API server has responded to.
func (a *account) served(status int, since time.Time) {
	if status == http.StatusTooManyRequests {
		a.usage.Rejected, a.usage.Rewritable, a.usage.Rewritten = 1, 0, 0
		return
	}
	a.usage.Requests, a.usage.Seconds = 1, time.Since(since).Seconds()
}

// rejection is why a request gets 429.
type rejection struct {
	reason, message string
	retryAfter      time.Duration
}

func (x *exchange) reject(a *account, r *rejection) {
	if x.request.Context().Err() != nil {
		return // The client has left, and sees no rejection.
	}
	a.usage.Rejected = 1
	message := r.message
	if a.match.Verb == rules.List {
		x.gateway.metrics.rejected.WithLabelValues(r.reason).Inc()
		message += "; use a watch or an informer instead of repeated lists"
	} else {
		x.gateway.metrics.rejectedOthers.WithLabelValues(a.match.Verb, r.reason).Inc()
	}
	writeStatus(x.writer, http.StatusTooManyRequests, metav1.StatusReasonTooManyRequests, message, r.retryAfter)
}
