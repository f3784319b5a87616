package overload

import (
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/gatewayapi"
	"github.com/metapilot/metapilot/internal/listcost"
)

// largeLists is the demo's storm.
func largeLists(user string) listcost.Usage {
	return listcost.Usage{Key: listcost.NewKey(user, "okhttp/4.9 (linux)", "events"), Requests: 40, Bytes: 2000 << 20, Seconds: 20}
}

func TestRuleForAStorm(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*listcost.Usage)
		want   string // empty for no rule
	}{
		"large":            {func(*listcost.Usage) {}, "Limit on lists of events, user app, user agent okhttp/*, 1 at a time, 6 per minute"},
		"large and cached": {func(u *listcost.Usage) { u.Rewritable = 40 }, "Limit"},
		"small scans":      {func(u *listcost.Usage) { u.Bytes, u.Rewritable = 4000, 40 }, "ReadCache"},
		"paginated scans":  {func(u *listcost.Usage) { u.Bytes = 4000 }, "60 per minute"},
		"one long list":    {func(u *listcost.Usage) { u.Pages = 39 }, ""},
		"brief":            {func(u *listcost.Usage) { u.Seconds = 5 }, ""},
		"cheap":            {func(u *listcost.Usage) { u.Requests, u.Bytes = 10_000, 1<<20 }, ""},
		"invalid resource": {func(u *listcost.Usage) { u.Resource = "*" }, ""},
	} {
		usage := largeLists("app")
		test.change(&usage)
		got := ""
		for _, s := range findStorms([]listcost.Usage{usage}, stormSeconds) {
			got = gatewayapi.Describe(new(s.rule(time.Now())))
		}
		if (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestSystemAndUnverifiedClientsGetNoRule(t *testing.T) {
	for user, want := range map[string]int{
		"system:kube-controller-manager": 0, "system:node:a": 0, "system:serviceaccount:kube-system:coredns": 0,
		"metapilot:controller": 0, listcost.Unverified: 0, listcost.Other: 0,
		"system:serviceaccount:default:app": 1, "metapilot:admin": 1,
	} {
		if got := findStorms([]listcost.Usage{largeLists(user)}, stormSeconds); len(got) != want {
			t.Errorf("%s: got %v", user, got)
		}
	}
	culprit := largeLists("system:kube-scheduler")
	culprit.Seconds = 200
	if got := findStorms([]listcost.Usage{culprit, largeLists("app")}, stormSeconds); len(got) != 0 {
		t.Errorf("a bystander of a system client's storm was blamed: %v", got)
	}
}
