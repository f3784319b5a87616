package apiserver

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
)

// optOutHeader, with any value, keeps a list from being rewritten. It does not lift limits.
const optOutHeader = "X-Metapilot-No-Rewrite"

// neverRewritten are substrings of the users and user agents of clients that lose data if a list is stale: they delete
// ownerless objects, conclude that a namespace is empty, or copy or re-encrypt every object. An unverified user agent
// is enough here, because any client may opt out.
var neverRewritten = []string{
	"namespace-controller", "garbage-collector", "storage-version-migrator",
	"system:apiserver", "kube-apiserver", "master-operator", "metapilot:controller", "metapilot:api-gateway",
	"etcd", "velero", "backup",
}

// rewritable reports whether serving the list from the watch cache is safe and saves work.
func (l *list) rewritable(r *http.Request) bool {
	needsFreshData := func(part string) bool {
		return strings.Contains(l.match.User, part) || strings.Contains(l.match.UserAgent, part)
	}
	return l.wantsMostRecent() && !l.selectsByName() && l.gateway.hasWatchCache(&l.collection) &&
		len(r.Header.Values(optOutHeader)) == 0 && !slices.ContainsFunc(neverRewritten, needsFreshData)
}

func (g *Gateway) isUncached(c *collection) bool {
	uncached := g.options.UncachedResources
	return c.resource == "events" || slices.Contains(uncached, c.resource) || slices.Contains(uncached, "*")
}

// hasWatchCache is false for an API that was registered after the APIServices were read, because it may be aggregated.
func (g *Gateway) hasWatchCache(c *collection) bool {
	aggregated, known := g.lookUpAPI(c)
	return !g.isUncached(c) && (c.group == "" || known && !aggregated)
}

func (g *Gateway) isAggregated(c *collection) bool {
	aggregated, _ := g.lookUpAPI(c)
	return aggregated
}

func (g *Gateway) lookUpAPI(c *collection) (aggregated, known bool) {
	if services := g.aggregated.Load(); services != nil {
		aggregated, known = (*services)[c.version+"."+c.group]
	}
	return aggregated, known
}

// rewriteRule returns the rule to enforce, and counts dry runs. The watch cache ignores the limit of a list with
// resourceVersion=0, so only SkipLimit may rewrite a paginated list. SkipLimit implies ReadCache.
func (l *list) rewriteRule() *rules.Rule {
	var actions []v1alpha1.APIGatewayAction
	switch limit := l.limit(); {
	case limit == 0:
		actions = append(actions, v1alpha1.ActionReadCache, v1alpha1.ActionSkipLimit)
	case limit > 1: // limit=1 tests for access or existence
		actions = append(actions, v1alpha1.ActionSkipLimit)
	}
	for _, action := range actions {
		enforced, dryRun := l.rules.First(action, &l.match)
		if dryRun != nil {
			dryRun.Hits.Add(1)
		}
		if enforced != nil {
			return enforced
		}
	}
	return nil
}

// sendWithRules sends the request, rewritten if a rule calls for that.
func (l *list) sendWithRules(t http.RoundTripper, r *http.Request) (*http.Response, error) {
	if !l.rewritable(r) {
		return t.RoundTrip(r)
	}
	rule := l.rewriteRule()
	switch {
	case rule == nil && l.limit() == 0:
		l.usage.Rewritable = 1
		return t.RoundTrip(r)
	case rule == nil:
		return t.RoundTrip(r)
	case l.limit() > 0:
		return l.skipLimit(t, r, rule)
	}
	response, err := t.RoundTrip(l.fromCache(r))
	if err == nil {
		l.markRewritten(response, rule, "set resourceVersion=0, so this list may be stale")
	}
	return response, err
}

// fromCache returns a copy of the request that the watch cache serves.
func (l *list) fromCache(r *http.Request) *http.Request {
	query := maps.Clone(l.query)
	query.Set("resourceVersion", "0")
	query.Del("limit")
	r = r.Clone(r.Context())
	r.URL.RawQuery = query.Encode()
	return r
}

func (l *list) markRewritten(response *http.Response, rule *rules.Rule, effect string) {
	l.usage.Rewritten = 1
	rule.Hits.Add(1)
	l.gateway.metrics.resetResourceVersion.Inc()
	response.Header.Add("Warning", fmt.Sprintf(`299 - "API gateway rule %s %s"`, rule.ID(), effect))
}
