package overload

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/gatewayapi"
	"github.com/metapilot/metapilot/internal/listcost"
)

// A storm is one client's lists of one resource, within the gateways' window of about a minute. It repeats, unlike an
// informer's first list; it keeps the API servers busy; it is much of all list work; and each list is expensive.
const (
	stormLists   = 10
	stormSeconds = 10.0
	// suspectSeconds replaces stormSeconds if API Priority and Fairness has shown a list storm too.
	suspectSeconds = 2.0
	stormShare     = 0.3
	largeBytes     = 200 << 10
	slowSeconds    = 0.1
)

// A Limit rule leaves the client about allowedBytes per minute on each API server, in minRate to maxRate lists.
const (
	allowedBytes     = 300 << 20
	minRate, maxRate = 2, 60
)

// storm is a client that overloads a tenant. Its user agent is the product, without the version.
type storm struct {
	listcost.Usage
	share float64 // of the time spent on all lists
}

func (s *storm) lists() int64    { return max(1, s.Requests-s.Pages) }
func (s *storm) meanSize() int64 { return s.Bytes / s.lists() }

// findStorms returns the clients that may be limited automatically and have cost at least minSeconds, worst first.
func findStorms(clients []listcost.Usage, minSeconds float64) (storms []storm) {
	byProduct := make([]listcost.Usage, len(clients))
	for i, u := range clients {
		u.UserAgent = listcost.Product(u.UserAgent)
		byProduct[i] = u
	}
	total := listcost.TotalSeconds(clients)
	for _, u := range listcost.Rank(byProduct) {
		s := storm{Usage: u, share: u.Seconds / total}
		expensive := s.meanSize() >= largeBytes || s.Seconds/float64(s.lists()) >= slowSeconds
		if s.Seconds >= minSeconds && s.share >= stormShare && s.lists()+s.Rejected >= stormLists &&
			expensive && canBeLimited(s.Key) {
			storms = append(storms, s)
		}
	}
	return storms
}

func canBeLimited(k listcost.Key) bool {
	return k.User != listcost.Unverified && k.User != listcost.Other && !gatewayapi.IsSystemUser(k.User) &&
		len(validation.IsDNS1123Label(k.Resource)) == 0
}

// rule chooses what helps. ReadCache saves only the scan of etcd: the API server still encodes every response, and that
// is what large lists cost in memory. So it is for small, slow lists, and everything else gets a Limit.
func (s *storm) rule(expires time.Time) v1alpha1.APIGatewayRule {
	r := v1alpha1.APIGatewayRule{
		Action: v1alpha1.ActionReadCache, Resource: s.Resource, Users: []string{s.User},
		ExpiresAt: new(metav1.NewTime(expires.Truncate(time.Second))),
	}
	if s.UserAgent != "" {
		r.UserAgents = []string{s.UserAgent}
	}
	if s.meanSize() >= largeBytes || s.Rewritable*2 <= s.Requests {
		r.Action, r.MaxInFlight = v1alpha1.ActionLimit, 1
		r.RequestsPerMinute = int32(min(maxRate, max(minRate, allowedBytes/max(1, s.meanSize()))))
	}
	r.Name = "storm-" + shortHash(s.User, s.UserAgent, s.Resource, r.Action)
	return r
}

func shortHash(values ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%#v", values))
	return hex.EncodeToString(sum[:5])
}

func (s *storm) String() string {
	return fmt.Sprintf("user %s with user agent %q causes a storm of lists of %s", s.User, s.UserAgent, s.Resource)
}

func (s *storm) evidence(windowSeconds float64) string {
	return fmt.Sprintf("%d lists of %d KiB on average took %.1f s in the last %.0f s, which is %.0f%% of the time "+
		"spent on all lists; %d more were rejected",
		s.lists(), s.meanSize()>>10, s.Seconds, windowSeconds, s.share*100, s.Rejected)
}
