package overload

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/internal/overload/listcost"
	"github.com/metapilot/metapilot/scaler/model"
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
		"paginated scans":  {func(u *listcost.Usage) { u.Bytes = 4000 }, "12 per minute"},
		"writes":           {func(u *listcost.Usage) { u.Verb, u.Requests = "create", 8000 }, "Limit on create requests of events, user app, user agent okhttp/*, 2000 per minute"},
		"watches":          {func(u *listcost.Usage) { u.Verb, u.Requests = "watch", 1000 }, "Limit on watch requests"},
		"few writes":       {func(u *listcost.Usage) { u.Verb = "create" }, ""},
		"large writes":     {func(u *listcost.Usage) { u.Verb, u.Requests, u.Bytes = "create", 600, 600*50_000 }, "Limit on create"},
		"rejected writes":  {func(u *listcost.Usage) { u.Verb, u.Bytes, u.Rejected = "create", 0, 8000 }, "Limit on create"},
		"Leases":           {func(u *listcost.Usage) { u.Verb, u.Resource, u.Requests = "update", "leases", 8000 }, ""},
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

// A writer that is alone in its tenant has all of the request time, and a slow disk can make that arbitrarily long.
func TestSlowEtcdMakesNoWriterAStorm(t *testing.T) {
	for _, verb := range []string{"create", "update", "patch", "delete"} {
		for _, latency := range []time.Duration{8 * time.Millisecond, 50 * time.Millisecond, time.Second} {
			const requests = 30 * 60
			writer := listcost.Usage{
				Key:      listcost.NewKey("controller", "manager/1", "configmaps").WithVerb(verb),
				Requests: requests, Bytes: requests * 4 << 10, Seconds: requests * latency.Seconds(),
			}
			if got := findStorms([]listcost.Usage{writer}, suspectSeconds); len(got) != 0 {
				t.Errorf("30 %s requests a second of %s each are a storm: %s", verb, latency, &got[0])
			}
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
	writer := largeLists("writer")
	writer.Verb, writer.Requests = "update", 1000
	if got := findStorms([]listcost.Usage{culprit, largeLists("app"), writer}, stormSeconds); len(got) != 0 {
		t.Errorf("a bystander of a system client's storm was blamed: %v", got)
	}
}

func TestStormOfManyClients(t *testing.T) {
	for _, test := range []struct {
		user, agent, want string
		applied           bool
	}{
		{"app%.0s", "job-%s/1", "Limit on lists of events, user app, 1 at a time", true},
		{"system:serviceaccount:%s:app", "app/%s", "user system:serviceaccount:*, user agent app/*", true},
		{"system:node:%s", "kubelet/%s", "user system:node:*, user agent kubelet/*", false},
		{"%s", "app-%s/1", "", false},
	} {
		var clients []listcost.Usage
		for i := range 500 {
			key := listcost.NewKey(fmt.Sprintf(test.user, fmt.Sprint(i)), fmt.Sprintf(test.agent, fmt.Sprint(i)), "events")
			clients = append(clients, listcost.Usage{Key: key, Requests: 1, Bytes: 1 << 20, Seconds: 0.1})
		}
		storms := findStorms(clients, stormSeconds)
		if len(storms) != min(len(test.want), 1) {
			t.Fatalf("%+v: got %v", test, storms)
		}
		for _, s := range storms {
			rule, o := s.rule(time.Now()), observed{policy: &model.Policy{ListStorms: model.Auto}}
			if got := gatewayapi.Describe(&rule); !strings.Contains(got, test.want) || o.mayEnforce(&rule) != test.applied {
				t.Errorf("%+v: got %s", test, got)
			}
		}
	}
}
