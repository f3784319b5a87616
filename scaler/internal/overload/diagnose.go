package overload

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/internal/overload/listcost"
)

// One client's LIST requests for one resource, within the gateways' window of about a minute, are a storm if they pass
// all of these thresholds.
const (
	stormLists   = 10   // number of lists; an informer's initial list does not repeat
	stormSeconds = 10.0 // time that the API servers spent on them
	// suspectSeconds replaces stormSeconds if API Priority and Fairness has shown a list storm too.
	suspectSeconds = 2.0
	stormShare     = 0.3       // their share of the time spent on all lists
	largeBytes     = 200 << 10 // each list is either this large on average,
	slowSeconds    = 0.1       // or this slow
)

const (
	stormRequests = 600 // replaces stormLists for watches and writes, which are cheap
	// A write mostly waits for etcd's disk and peers, so its duration says little about the client. Writes must also be
	// this many or this large in total, which a slow etcd cannot cause. One user's event budget allows more than that.
	stormWrites, stormWriteBytes = 2500, 20 << 20
	// This many similar users with the same user agent, such as kubelets, count as one client, such as system:node:*.
	minPatternUsers   = 4
	minPatternSeconds = 3 * stormSeconds // the API server time from which such a client can be a storm
)

// A Limit rule allows the client about allowedBytes and allowedSeconds per minute on each API server. The rate is
// minRate to maxRate per minute for lists, and at least maxRate for other requests.
const (
	allowedBytes     = 300 << 20
	allowedSeconds   = 6
	minRate, maxRate = 2, 60
)

// storm is a client that overloads a tenant. Verb is empty for lists. UserAgent is the product without its version, or
// empty for all of the user's agents. User may be a pattern that matches several users.
type storm struct {
	listcost.Usage
	share float64 // of the time spent on all lists, or on all requests for other verbs
}

// calls returns the number of served requests, counting all pages of a paginated list as one.
func (s *storm) calls() int64         { return max(1, s.Requests-s.Pages) }
func (s *storm) meanSize() int64      { return s.Bytes / s.calls() }
func (s *storm) meanSeconds() float64 { return s.Seconds / float64(s.calls()) }

// findStorms returns the clients that have cost at least minSeconds and can be named in a rule, worst first.
func findStorms(clients []listcost.Usage, minSeconds float64) (storms []storm) {
	var listSeconds float64
	for i := range clients {
		if clients[i].Verb == "" {
			listSeconds += clients[i].Seconds
		}
	}
	allSeconds := listcost.TotalSeconds(clients)
	// A user is judged for each of its user agents first, and as a whole only if none of those is a storm.
	perAgent := listcost.Fold(byUserAgent(clients, listcost.Product), minPatternUsers)
	perUser := byUserAgent(clients, func(string) string { return "" })
	perUser = slices.DeleteFunc(perUser, func(u listcost.Usage) bool { return listcost.IsPattern(u.User) })
	for _, u := range slices.Concat(perAgent, perUser) {
		s := storm{Usage: u, share: u.Seconds / allSeconds}
		if u.Verb == "" {
			s.share = u.Seconds / listSeconds
		}
		sameUser := func(other storm) bool {
			return other.User == s.User && other.Resource == s.Resource && other.Verb == s.Verb
		}
		if s.overloads(minSeconds) && canBeNamed(s.Key) && (s.UserAgent != "" || !slices.ContainsFunc(storms, sameUser)) {
			storms = append(storms, s)
		}
	}
	// The gateways queue the requests of a storm, so the time spent serving it understates its demand.
	slices.SortStableFunc(storms, func(a, b storm) int { return cmp.Compare(b.Seconds+b.WaitSeconds, a.Seconds+a.WaitSeconds) })
	return storms
}

// secondsPerMinute returns the API server time that the storm used per minute of an interval; zero if it has stopped.
func (s *storm) secondsPerMinute(during *interval) (pace float64) {
	prefix, isPattern := strings.CutSuffix(s.User, "*")
	for k, seconds := range during.secondsByClient {
		sameUser := k.User == s.User || isPattern && strings.HasPrefix(k.User, prefix)
		if sameUser && k.Verb == s.Verb && k.Resource == s.Resource && strings.HasPrefix(k.UserAgent, s.UserAgent) {
			pace += seconds / during.length.Minutes()
		}
	}
	return pace
}

// byUserAgent replaces each client's user agent with name(agent), and sums the clients that become equal.
func byUserAgent(clients []listcost.Usage, name func(string) string) []listcost.Usage {
	renamed := slices.Clone(clients)
	for i := range renamed {
		renamed[i].UserAgent = name(renamed[i].UserAgent)
	}
	return listcost.Rank(renamed)
}

// overloads reports whether the client passes the thresholds of a storm.
func (s *storm) overloads(minSeconds float64) bool {
	switch {
	case !(s.share >= stormShare), listcost.IsPattern(s.User) && s.Seconds < minPatternSeconds: // share may be NaN
		return false
	case s.Verb != "":
		return s.Seconds >= stormSeconds && s.Requests+s.Rejected >= stormRequests && s.Resource != "leases" && s.expensive()
	}
	return s.Seconds >= minSeconds && s.calls()+s.Rejected >= stormLists && s.expensive()
}

// expensive reports whether the requests are heavy enough to be the cause of the time that they took.
func (s *storm) expensive() bool {
	switch s.Verb {
	case "":
		return s.meanSize() >= largeBytes || s.meanSeconds() >= slowSeconds
	case "watch":
		return true
	}
	return s.Requests+s.Rejected >= stormWrites || s.Bytes >= stormWriteBytes
}

// canBeNamed reports whether a rule can select the client. It excludes single system users. A rule against a pattern of
// system users is recorded, but never applied.
func canBeNamed(k listcost.Key) bool {
	return k.User != listcost.Unverified && k.User != listcost.Other &&
		(!gatewayapi.IsSystemUser(k.User) || listcost.IsPattern(k.User)) && len(validation.IsDNS1123Label(k.Resource)) == 0
}

// rule returns the gateway rule against the storm. ReadCache only saves the scan of etcd; the API server still encodes
// every response, which is what makes large lists cost memory. So small, slow lists get ReadCache, and the rest Limit.
func (s *storm) rule(expires time.Time) v1alpha1.APIGatewayRule {
	r := v1alpha1.APIGatewayRule{
		Action: v1alpha1.ActionReadCache, Resource: s.Resource, Users: []string{s.User},
		ExpiresAt: new(metav1.NewTime(expires.Truncate(time.Second))),
	}
	if s.UserAgent != "" {
		r.UserAgents = []string{s.UserAgent}
	}
	rateByTime := int64(min(allowedSeconds/s.meanSeconds(), math.MaxInt32)) // requests per minute
	id := []any{s.User, s.UserAgent, s.Resource}
	switch {
	case s.Verb != "":
		r.Action, r.Verbs, id = v1alpha1.ActionLimit, []string{s.Verb}, append(id, s.Verb)
		r.RequestsPerMinute = int32(max(maxRate, min(rateByTime, s.Requests/4))) // aims at a quarter of its rate or less
		r.Burst = r.RequestsPerMinute / 6                                        // ten seconds of requests
	case s.meanSize() >= largeBytes || s.Rewritable*2 <= s.Requests: // large, or ReadCache would cover at most half
		r.Action, r.MaxInFlight = v1alpha1.ActionLimit, 1
		r.RequestsPerMinute = int32(min(maxRate, max(minRate, min(rateByTime, allowedBytes/max(1, s.meanSize())))))
	}
	r.Name = "storm-" + shortHash(append(id, r.Action)...)
	return r
}

func shortHash(values ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%#v", values))
	return hex.EncodeToString(sum[:5])
}

func (s *storm) noun() string {
	if s.Verb == "" {
		return "lists"
	}
	return s.Verb + " requests"
}

func (s *storm) String() string {
	who, agent, verb := "user "+s.User, fmt.Sprintf(" with user agent %q", s.UserAgent), "causes"
	if listcost.IsPattern(s.User) {
		who, verb = "many users ("+s.User+")", "cause"
	}
	if s.UserAgent == "" {
		agent = ""
	}
	return fmt.Sprintf("%s%s %s a storm of %s of %s", who, agent, verb, s.noun(), s.Resource)
}

func (s *storm) evidence(windowSeconds float64) string {
	whole := "requests"
	if s.Verb == "" {
		whole = "lists"
	}
	return fmt.Sprintf("%d %s of %d KiB on average took %.1f s in the last %.0f s, which is %.0f%% of the time "+
		"spent on all %s; %d more were rejected",
		s.calls(), s.noun(), s.meanSize()>>10, s.Seconds, windowSeconds, s.share*100, whole, s.Rejected)
}

func (s *storm) remedy() string {
	switch s.Verb {
	case "":
		return "make the client use an informer, or paginate and list less often"
	case "watch":
		return "make the client keep its watches open, and back off before it reopens them"
	}
	return "make the client write only what has changed, and back off after errors"
}
