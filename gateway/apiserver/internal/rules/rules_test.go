package rules

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestMatching(t *testing.T) {
	store := NewStore(Defaults{ReadCache: true})
	if err := store.LoadTKE("env", v1alpha1.ActionReadCache, []byte(`{"rules":[
		{"name":"both","resource":"pods","userAgents":["kube-x"],"excludeUserAgents":["kube-"]},
		{"name":"only","resource":"nodes","userAgents":["okhttp"]},
		{"name":"all","resource":"leases"},
		{"name":"user","resource":"secrets","users":["alice"]},
		{"name":"expired","resource":"services","expiresAt":"2020-01-01T00:00:00Z"},
		{"name":"dry","resource":"*","dryRun":true},
		{"name":"star","resource":"*","userAgents":["python"]}]}`)); err != nil {
		t.Fatal(err)
	}
	for request, want := range map[[3]string]string{
		{"pods", "kube-x/1"}: "both", {"pods", "curl"}: "both", {"pods", "kube-scheduler"}: "", {"pods", "python/3"}: "star",
		{"nodes", "okhttp/v3.12 (linux)"}: "only", {"nodes", "my-okhttp"}: "", {"leases", ""}: "all", {"services", "curl"}: "",
		{"secrets", "curl", "alice"}: "user", {"secrets", "curl"}: "",
	} {
		q := &Request{Resource: request[0], UserAgent: request[1], User: request[2], Now: time.Now()}
		got := ""
		enforced, dryRun := store.Current().First(v1alpha1.ActionReadCache, q)
		if enforced != nil {
			got = enforced.Name
		}
		if got != want || dryRun == nil {
			t.Errorf("%q matched %q and the dry run %v, want %q", request, got, dryRun, want)
		}
	}
}

var invalid = map[string]string{
	`{"rules":[`:   "invalid JSON",
	`{"rules":{}}`: "invalid JSON",
	`{} {}`:        "invalid JSON",

	`{"rules":[{"resource":"pods","userAgent":["a"]}]}`:             `unknown field "rules[0].userAgent"`,
	`{"rules":[{"resource":"Pods"}]}`:                               "lowercase plural",
	`{"rules":[null]}`:                                              "lowercase plural",
	`{"rules":[{"resource":"pods","userAgents":[""]}]}`:             "each entry of userAgents",
	`{"rules":[{"resource":"pods","action":"Limit"}]}`:              "action must be ReadCache",
	`{"rules":[{"resource":"pods","maxInFlight":1}]}`:               "no other action",
	`{"rules":[{"resource":"pods","expiresAt":"soon"}]}`:            "soon",
	`{"rules":[{"resource":"pods","name":"a\"b"}]}`:                 "lowercase letters",
	`{"rules":[{"resource":"a"},{"resource":"b","name":"rule-0"}]}`: "used twice",
}

func TestInvalidRulesKeepTheLastValidOnes(t *testing.T) {
	store := NewStore(Defaults{ReadCache: true})
	if err := store.LoadTKE("key", v1alpha1.ActionReadCache, []byte(`{"rules":[{"resource":"pods"}]}`)); err != nil {
		t.Fatal(err)
	}
	check := func(text, want string) {
		err := store.LoadTKE("key", v1alpha1.ActionReadCache, []byte(text))
		if set := store.Current(); err == nil || len(set.Rules) != 1 || !strings.Contains(fmt.Sprint(set.Errors), want) {
			t.Errorf("%.80s: got %d rules and %q, want %q", text, len(set.Rules), set.Errors, want)
		}
	}
	for text, want := range invalid {
		check(text, want)
	}
	check(strings.Repeat(" ", MaxBytes+1), "limit of 128 KiB")
	check(`{"rules":[`+strings.Repeat(`{"resource":"a"},`, MaxRules)+`{}]}`, "the limit is 256")
}

func TestFeatureGates(t *testing.T) {
	store := NewStore(Defaults{ReadCache: true, ListBudget: 7})
	err := store.LoadTKE("key", v1alpha1.ActionSkipLimit, []byte(`{"rules":[{"resource":"pods"}]}`))
	if set := store.Current(); err != nil || len(set.Rules) != 0 || !strings.Contains(fmt.Sprint(set.Errors), SkipLimitGate) {
		t.Errorf("with the gate closed: %+v, %v", set, err)
	}
	err = store.LoadFile([]byte(`{"featureGates":{"TKEListSkipLimit":true},"listBudget":"1Ki","memoryLimit":"1Gi"}`))
	if set := store.Current(); err != nil || len(set.Rules) != 1 || len(set.Errors) != 0 || set.ListBudget != 1024 {
		t.Errorf("with the gate open: %+v, %v", set, err)
	}
	err = store.LoadFile(nil)
	if set := store.Current(); err != nil || len(set.Rules) != 0 || set.ListBudget != 7 {
		t.Errorf("with an empty file: %+v, %v", set, err)
	}
}

// Whatever is accepted must be within the limits, and must be accepted again when it is written back.
func FuzzParse(f *testing.F) {
	for text := range invalid {
		f.Add([]byte(text))
	}
	f.Add([]byte(`{"rules":[{"resource":"pods","userAgents":["okhttp"],"excludeUserAgents":["kube-scheduler"]}]}`))
	f.Add([]byte(`{"listBudget":"1e99","rules":[{"name":"a","action":"Limit","resource":"*","requestsPerMinute":1}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		store := NewStore(Defaults{ReadCache: true, SkipLimit: true})
		_, _ = store.LoadFile(text), store.LoadTKE("key", v1alpha1.ActionSkipLimit, text)
		for _, r := range store.Current().Rules {
			again, err := json.Marshal(v1alpha1.APIGateway{Rules: []v1alpha1.APIGatewayRule{r.APIGatewayRule}})
			if err == nil && len(again) <= MaxBytes {
				_, err = ParseFile(again)
			}
			if err != nil || strings.ContainsAny(r.ID(), "\"\\\n") {
				t.Errorf("accepted %s: %v", again, err)
			}
		}
		if set := store.Current(); len(set.Rules) > 3*MaxRules || len(fmt.Sprint(set.Errors)) > 4096 {
			t.Errorf("unbounded state: %d rules, errors %q", len(set.Rules), set.Errors)
		}
	})
}

func TestLikelyMistakesAreReported(t *testing.T) {
	const limit = `{"rules":[{"name":"a","action":"Limit","maxInFlight":1,%s}]}`
	for text, want := range map[string]string{
		`{"listBudget":"32m"}`: "32Mi", `{"listBudget":"0"}`: "",
		fmt.Sprintf(limit, `"resource":"pods","users":["system:*:a"]`): "only at the end",
		fmt.Sprintf(limit, `"resource":"pods","users":["system:a:*"]`): "",
		fmt.Sprintf(limit, `"resource":"leases","verbs":["update"]`):   "never limited",
		fmt.Sprintf(limit, `"resource":"leases","verbs":["watch"]`):    "",
	} {
		s := NewStore(Defaults{})
		err := s.LoadFile([]byte(text))
		if got := strings.Join(s.Current().Errors, ""); err != nil || !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, %v", text, got, err)
		}
	}
}
