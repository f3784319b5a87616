package charts

import (
	"fmt"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

func renderRecommender(t *testing.T, given string) (string, error) {
	t.Helper()
	text := fmt.Sprintf("{images: {repository: a}, workloadRecommender: {%s}}", given)
	return Render(Metapilot, "metapilot-system", component.DefaultVersion, values(t, text))
}

func TestPrometheusValuesBecomeFlags(t *testing.T) {
	for _, tc := range []struct{ given, want, unwanted string }{
		{`prometheus: null`, "name: workload-recommender", "--prometheus"},
		{`prometheus: {url: "http://p"}`, "--source=metrics-server,prometheus\n", "secretName"},
		{`prometheus: {url: "http://p"}, args: [--source=prometheus]`, "--prometheus-url=http://p\n", "metrics-server"},
		{`prometheus: {url: "http://p", tenant: "a: $(b)"}`, `'--prometheus-tenant=a: $$(b)'`, "secretName"},
		{
			`prometheus: {tokenSecret: t}, args: [--source=prometheus, "--prometheus-url=http://p"]`,
			"--prometheus-token-file=/etc/metapilot/prometheus-token-secret/token\n", "subPath",
		},
	} {
		made, err := renderRecommender(t, tc.given)
		if err != nil || !strings.Contains(made, tc.want) || strings.Contains(made, tc.unwanted) {
			t.Errorf("%s: want manifests with %q and without %q; error: %v", tc.given, tc.want, tc.unwanted, err)
		}
	}
}

func TestInvalidPrometheusValuesAreRejected(t *testing.T) {
	for given, want := range map[string]string{
		`{tenant: a}`:                          "prometheus.url is required",
		`{url: "p:9090"}`:                      "/workloadRecommender/prometheus/url",
		`{url: "http://p", timeout: soon}`:     "/workloadRecommender/prometheus/timeout",
		`{url: "http://p", username: a}`:       "must be set together",
		`{url: "http://p", passwordSecret: a}`: "must be set together",
		`{url: "http://p", username: a, passwordSecret: b, tokenSecret: c}`: "mutually exclusive",
	} {
		if _, err := renderRecommender(t, "prometheus: "+given); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q", given, err, want)
		}
	}
}

func TestExtraKindsGetAFlagAndRBAC(t *testing.T) {
	made, err := renderRecommender(t, `extraKinds: [{group: argoproj.io, version: v1alpha1, kind: Rollout, resource: rollouts}]`)
	for _, want := range []string{"--extra-workload-kind=Rollout.v1alpha1.argoproj.io\n", `["rollouts"], verbs: [get, list, watch]`} {
		if err != nil || !strings.Contains(made, want) {
			t.Errorf("want manifests with %q; error: %v", want, err)
		}
	}
	if _, err := renderRecommender(t, `extraKinds: [{group: apps, version: v1, kind: ReplicaSet}]`); err == nil ||
		!strings.Contains(err.Error(), "resource") {
		t.Errorf("a kind without a resource: got error %v", err)
	}
}

func TestLogLevelReachesEveryController(t *testing.T) {
	// "log: null" stands for helm upgrade --reuse-values from a chart that did not have the value.
	for given, want := range map[string]int{"log: {level: debug}": 3, "log: {}": 0, "log: null": 0} {
		text := "{images: {repository: a}, kvass: {enabled: true, configMap: a, tokenSecret: a, statefulSets: [a]}, " + given + "}"
		made, err := Render(Metapilot, "metapilot-system", component.DefaultVersion, values(t, text))
		if got := strings.Count(made, "- --log-"); err != nil || got != want {
			t.Errorf("%s: got %d logging flags, want %d; error: %v", given, got, want, err)
		}
	}
}

func TestConsoleValuesBecomeFlagsAndPermissions(t *testing.T) {
	for _, tc := range []struct{ given, want, unwanted string }{
		{`region: eu-1`, "--region=eu-1\n", "pods/portforward]\n"},
		{`tenantKeys: true`, "- etcd-events-4\n", "kind: ServiceMonitor"},
		{`certSecret: tls`, "--cert-dir=/etc/metapilot/tls\n", "--prometheus"},
		{`prometheus: {url: "http://p", tokenSecret: t}`, "--prometheus-token-file=", "--source"},
		{`ingressFrom: [{podSelector: {matchLabels: {app: ingress}}}]`, "app: ingress", "--kvass-url"},
	} {
		text := fmt.Sprintf(`{images: {repository: a}, monitoring: {serviceMonitors: true}, console: {enabled: true, %s},
			masterOperator: {enabled: false}, workloadRecommender: {enabled: false}, clusterScaler: {enabled: false}}`, tc.given)
		made, err := Render(Metapilot, "metapilot-system", component.DefaultVersion, values(t, text))
		if err != nil || !strings.Contains(made, tc.want) || strings.Contains(made, tc.unwanted) {
			t.Errorf("%s: want manifests with %q and without %q; error: %v", tc.given, tc.want, tc.unwanted, err)
		}
	}
}

func TestConsoleMayReachEveryEtcdOfATenant(t *testing.T) {
	made, err := Render(Metapilot, "metapilot-system", component.DefaultVersion,
		values(t, `{images: {repository: a}, console: {enabled: true, tenantKeys: true}}`))
	if err != nil {
		t.Fatal(err)
	}
	for _, resource := range append(v1alpha1.DedicatedResources(), "") {
		if pod := fmt.Sprintf("%s-%d", resource.Component(), etcdnames.MaxMembers-1); !strings.Contains(made, "- "+pod+"\n") {
			t.Errorf("the console may not forward a port to %s", pod)
		}
	}
}
