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

// requestInfo identifies the client and the target of a list, watch or write, and collects its cost for the ranking.
type requestInfo struct {
	collection
	gateway *Gateway
	rules   *rules.Set
	match   rules.Request
	// principal is the key for rate limits: the verified user, or else the token's hash. A client cannot forge it.
	principal string
	usage     listcost.Usage
}

func (x *exchange) newRequestInfo(target collection, verb string) requestInfo {
	a := requestInfo{collection: target, gateway: x.gateway}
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

// writesLease reports whether the request may acquire or renew a leader election Lease. Such writes are never delayed.
func (a *requestInfo) writesLease() bool {
	return a.resource == "leases" && a.group == "coordination.k8s.io" && a.match.Verb != rules.List && a.match.Verb != rules.Watch
}

// budgeted reports whether the list and event budgets apply. They need no rule, and system users are exempt.
func (a *requestInfo) budgeted() bool {
	return a.rules.ListBudget > 0 && !gatewayapi.IsSystemUser(a.match.User)
}

// flushUsage adds the usage counted so far to the ranking of clients, and resets it.
func (a *requestInfo) flushUsage() {
	if empty := (listcost.Usage{Key: a.usage.Key}); a.usage != empty {
		a.gateway.usage.Add(time.Now(), a.usage)
		a.usage = empty
	}
}

// recordResponse counts a request that the API server has responded to.
func (a *requestInfo) recordResponse(status int, since time.Time) {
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

func (x *exchange) reject(a *requestInfo, r *rejection) {
	if x.request.Context().Err() != nil {
		return // The client has disconnected, so there is nobody to reject.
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
