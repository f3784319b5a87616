package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/scaler/record"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// typicalFleet has names and messages of a typical length, and something for every table.
const typicalFleet = `
{apiVersion: v1, kind: Namespace, metadata: {name: eu-1-general}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: tc-checkout, labels: {metapilot.io/tenant: checkout, metapilot.io/fleet: eu-1-general}}}
---
apiVersion: v1
kind: Pod
metadata:
  name: kube-controller-manager-7c9d5b8f64-x2kqz
  namespace: tc-checkout
  labels: {COMPONENT: kube-controller-manager, metapilot.io/tenant: checkout, metapilot.io/fleet: eu-1-general}
spec:
  nodeName: ip-10-120-33-201.eu-west-1.compute.internal
  containers: [{name: main, image: main, resources: {requests: {cpu: 1200m, memory: 2560Mi}, limits: {memory: 5Gi}}}]
---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: checkout, namespace: eu-1-general, labels: {stage: prod}}
spec: {version: v1.36.3}
status:
  namespace: tc-checkout
  version: v1.36.3
  conditions:
  - {type: Ready, status: "False", reason: InvalidExtraArgs, message: "LONG", lastTransitionTime: "2026-01-01T00:00:00Z"}
  - {type: Stalled, status: "True", reason: InvalidExtraArgs, message: "LONG", lastTransitionTime: "2026-01-01T00:00:00Z"}
  - {type: Available, status: "True", reason: Serving, message: serving, lastTransitionTime: "2026-01-01T00:00:00Z"}
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: checkout, namespace: eu-1-general}
spec: {}
status:
  conditions: [{type: Ready, status: "True", reason: Watching, message: ok, lastTransitionTime: "2026-01-01T00:00:00Z"}]
  components:
  - name: kube-controller-manager
    replicas: 2
    size: {requests: {cpu: 1200m, memory: 2560Mi}, limits: {memory: 5Gi}}
    would: {decision: Down, to: {requests: {cpu: 900m, memory: 1920Mi}, limits: {memory: 3840Mi}}}
    turn:
      to: {requests: {cpu: 900m, memory: 1920Mi}, limits: {memory: 3840Mi}}
      saving: {pods: 2, requests: {cpu: 600m, memory: 1280Mi}, limits: {memory: 2560Mi}}
      risk: 3
      dryRun: true
      since: "2026-01-01T00:00:00Z"
  - name: etcd
    replicas: 3
    size: {requests: {cpu: 500m, memory: 1Gi}, limits: {memory: 2Gi}}
    held: {guard: node-capacity, reason: "LONG", since: "2026-01-01T00:00:00Z", wants: {requests: {cpu: 500m, memory: 2Gi}, limits: {memory: 4Gi}}}
---
apiVersion: metapilot.io/v1alpha1
kind: ScalingRecord
metadata: {name: checkout-1, namespace: eu-1-general, labels: {SCALER: checkout}}
spec:
  scaler: checkout
  component: kube-controller-manager
  decision: Up
  source: oom
  reason: "LONG"
  seenAt: "NOW"
  decidedAt: "NOW"
  from: {requests: {cpu: 1200m, memory: 1Gi}, limits: {memory: 2Gi}}
  to: {requests: {cpu: 1200m, memory: 2560Mi}, limits: {memory: 5Gi}}
status: {phase: Verified, message: "LONG", signalToDecisionMilliseconds: 512}
---
apiVersion: metapilot.io/v1alpha1
kind: WorkloadProfile
metadata: {name: etcd, namespace: tc-checkout}
spec: {targetRef: {kind: StatefulSet, name: etcd}, containers: [{name: etcd, memoryPerCore: {min: 16Gi}}]}
`

var longMessage = strings.TrimSpace(strings.Repeat("a message of some length ", 6))

func checkWidth(t *testing.T, name, output string) {
	t.Helper()
	for line := range strings.Lines(output) {
		field, _, _ := strings.Cut(line, ":")
		sentence := field == "Status" || field == "Reason" || field == "Savings" // It is wrapped only for a terminal.
		if width := utf8.RuneCountInString(strings.TrimRight(line, "\n")); width > render.DefaultWidth && !sentence {
			t.Errorf("%s: a line has %d columns:\n%s", name, width, line)
		}
	}
}

// checkTableWidth checks the tables of a report, which are indented. Its sentences are wrapped only for a terminal.
func checkTableWidth(t *testing.T, name, output string) {
	t.Helper()
	tables, _, _ := strings.Cut(output, "\n"+render.NotesTitle+"\n")
	for line := range strings.Lines(tables) {
		if strings.HasPrefix(line, "  ") {
			checkWidth(t, name, line)
		}
	}
}

// runner runs a command line against the test's API server, and returns stdout and stderr.
type runner func(t *testing.T, args string) (string, string)

func TestCommandsOnAnAPIServer(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	c := connected(t, env.Config)
	create(t, c, strings.NewReplacer("LONG", longMessage, "COMPONENT", v1alpha1.ComponentLabel, "SCALER", record.ScalerLabel).Replace(typicalFleet))
	setCreationTime(t, env, "eu-1-general/checkout", time.Now().AddDate(0, 0, -30))

	// The kubeconfig has no current context, so every command depends on --context.
	config, err := clientcmd.Load(env.KubeConfig)
	must(t, err)
	context, kubeconfig := config.CurrentContext, filepath.Join(t.TempDir(), "kubeconfig")
	config.CurrentContext, config.Contexts[context].Namespace = "", "eu-1-general"
	must(t, clientcmd.WriteToFile(*config, kubeconfig))
	run := func(t *testing.T, args string) (string, string) {
		t.Helper()
		stdout, stderr, err := metapilot(t, append(strings.Fields(args), "--kubeconfig", kubeconfig, "--context", context)...)
		if err != nil {
			t.Fatalf("metapilot %s: %v", args, err)
		}
		return stdout, stderr
	}
	t.Run("tables", func(t *testing.T) { testTables(t, run) })
	t.Run("filters", func(t *testing.T) { testFilters(t, run) })
	t.Run("JSON and YAML", func(t *testing.T) { testStructuredOutput(t, run) })
	t.Run("Prometheus", func(t *testing.T) { testPrometheus(t, run) })
	t.Run("young tenant", func(t *testing.T) { testYoungTenant(t, run, env) })
	t.Run("override during a rollout", func(t *testing.T) { testOverrideDuringRollout(t, run, c) })
	t.Run("another operator's control plane", func(t *testing.T) { testOtherOperator(t, run, c) })
	t.Run("gateway and migration target", func(t *testing.T) { testPodsOfEveryEtcd(t, run, c) })
}

func testPodsOfEveryEtcd(t *testing.T, run runner, c client.Client) {
	create(t, c, strings.NewReplacer("CLUSTER", v1alpha1.EtcdClusterLabel).Replace(`
{apiVersion: v1, kind: Namespace, metadata: {name: tc-moved}}
---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: moved, namespace: default}
spec: {version: v1.36.3}
status: {namespace: tc-moved, etcd: {servedBy: next}}
---
apiVersion: v1
kind: Pod
metadata:
  name: etcd-gateway-a
  namespace: tc-moved
  labels: {app.kubernetes.io/name: etcd-gateway, CLUSTER: moved, metapilot.io/tenant: moved, metapilot.io/fleet: default}
spec: {containers: [{name: main, image: main, resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 128Mi}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: next-0, namespace: default, labels: {app.kubernetes.io/name: etcd, CLUSTER: next}}
spec: {containers: [{name: main, image: main, resources: {requests: {cpu: 100m, memory: 256Mi}}}]}`))
	for args, want := range map[string]string{
		"status -n default":       "150m 320Mi",
		"status -n default moved": "etcd-gateway-a false 0 50m 64Mi 128Mi",
		"status moved -n default": "default/next-0 false 0 100m 256Mi - -",
	} {
		if got, _ := run(t, args); !strings.Contains(strings.Join(strings.Fields(got), " "), want) {
			t.Errorf("%s: want %q in\n%s", args, want, got)
		}
	}
}

// These commands need only their own objects, so they share an API server, which takes seconds to start.
func TestCommandsThatWrite(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	c, kubeconfig := connected(t, env.Config), filepath.Join(t.TempDir(), "kubeconfig")
	must(t, os.WriteFile(kubeconfig, env.KubeConfig, 0o600))
	for _, test := range []struct {
		name string
		run  func(*testing.T, client.Client, string)
	}{
		{"hibernate", testHibernateAndWake},
		{"override", testOverride},
		{"rotate", testRotate},
		{"upgrade", testUpgradeCommands},
		{"etcd migrate", testMigrateAndSplit},
		{"nodes", testNodesCommands},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(t, c, kubeconfig) })
		for _, kind := range []client.Object{
			&v1alpha1.TenantCluster{}, &v1alpha1.ClusterScaler{}, &v1alpha1.UpgradePolicy{},
			&v1alpha1.EtcdCluster{}, &v1alpha1.EtcdBackup{}, &v1alpha1.EtcdMigration{}, &v1alpha1.EtcdRestore{},
		} {
			must(t, c.DeleteAllOf(t.Context(), kind, client.InNamespace("default")))
		}
	}
}

func testTables(t *testing.T, run runner) {
	for args, onlyWide := range map[string]string{
		"status -A":               "needs manual action (InvalidExtraArgs): " + longMessage,
		"status checkout":         "ip-10-120-33-201",
		"records -A":              "0.5s",
		"scale-downs":             "0.60 cores",
		"downs":                   "0.60 cores",
		"explain policy checkout": "OVERRIDES",
		"report":                  "BLOCKED SAVES GIB",
	} {
		table, _ := run(t, args)
		wide, _ := run(t, args+" -o wide")
		checkWidth(t, args, table)
		if strings.Contains(table, onlyWide) || !strings.Contains(wide, onlyWide) {
			t.Errorf("%s: want %q in wide output only, got\n%s\n%s", args, onlyWide, table, wide)
		}
	}
}

func testFilters(t *testing.T, run runner) {
	for args, want := range map[string]string{
		"explain checkout":                    "Stalled: the TenantCluster is still serving, but needs manual action (InvalidExtraArgs)\n",
		"status -n default":                   "No tenants found in namespace default.",
		"status -n default -A":                "eu-1-general/checkout",
		"records --since 6h":                  "kube-controller-manager",
		"records --since 4h":                  "No matching ScalingRecords",
		"records --component etcd":            "No matching ScalingRecords",
		"records -n default -A":               "eu-1-general/checkout",
		"scale-downs -n default":              "No scale-downs are queued.",
		"scale-downs -n default -A":           "eu-1-general/checkout",
		"report -n default":                   "0 tenants",
		"report -A --group-by namespace":      "Applied changes by namespace",
		"records --since 1d":                  "kube-controller-manager",
		"status -l stage=prod":                "eu-1-general/checkout",
		"status -l stage!=prod":               "No tenants found",
		"records -l stage=prod":               "kube-controller-manager",
		"records -l stage=dev":                "No matching ScalingRecords",
		"scale-downs -l stage":                "eu-1-general/checkout",
		"scale-downs -l !stage":               "No scale-downs are queued.",
		"report --since 7d -l stage=prod":     "1 tenant",
		"report -l stage=dev":                 "0 tenants",
		"explain profile etcd -n tc-checkout": "StatefulSet tc-checkout/etcd",
	} {
		if got, _ := run(t, args); !strings.Contains(got, want) {
			t.Errorf("metapilot %s: want %q in\n%s", args, want, got)
		}
	}
}

func testStructuredOutput(t *testing.T, run runner) {
	for args, want := range map[string]string{
		"status -A":                           `"kind": "TenantCluster"`,
		"status checkout":                     `"kind": "TenantCluster"`,
		"status -l stage=dev":                 `"items": []`,
		"records":                             `"kind": "ScalingRecord"`,
		"scale-downs":                         `"position": 1`,
		"downs -n default":                    `"items": []`,
		"explain checkout":                    `"summary": "Stalled: `,
		"explain policy checkout":             `"field": "mode.down"`,
		"explain profile etcd -n tc-checkout": `"kind": "WorkloadProfile"`,
		"report":                              `"kind": "FleetReport"`,
		"override checkout etcd --clear":      `"kind": "ClusterScaler"`,
		"version":                             `"version": "`,
	} {
		asJSON, _ := run(t, args+" -o json")
		if !json.Valid([]byte(asJSON)) || !strings.Contains(asJSON, want) || strings.Contains(asJSON, "managedFields") {
			t.Errorf("metapilot %s -o json: want %s in\n%s", args, want, asJSON)
		}
		asYAML, _ := run(t, args+" -o yaml")
		converted, err := yaml.YAMLToJSON([]byte(asYAML))
		if err != nil || json.Valid([]byte(asYAML)) || !strings.Contains(string(converted), strings.Replace(want, `": `, `":`, 1)) {
			t.Errorf("metapilot %s -o yaml: want %s in\n%s", args, want, asYAML)
		}
	}
}

// partialPrometheus requires a tenant and a password, and flags its responses as partial. Etcd uses 1 core and 1 GB.
func partialPrometheus(t *testing.T) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "sre" || password != "hunter2" || r.Header.Get("X-Scope-OrgID") != "platform" {
			http.Error(w, "unauthorized", http.StatusUnauthorized)
			return
		}
		amount := "1"
		if strings.Contains(r.FormValue("query"), "memory") {
			amount = "1e9"
		}
		fmt.Fprintf(w, `{"status":"success","warnings":["store eu-2 is down"],"data":{"resultType":"matrix","result":[`+
			`{"metric":{"pod":"etcd-0","container":"etcd"},"values":[%s]}]}}`, pointsOf(t, r, amount))
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func testPrometheus(t *testing.T, run runner) {
	t.Chdir(t.TempDir())
	must(t, os.WriteFile("password", []byte("hunter2\n"), 0o600))
	must(t, os.WriteFile("new.yaml", []byte(tried), 0o600))
	access := partialPrometheus(t) + " --since 48h --prometheus-tenant platform --prometheus-username sre --prometheus-password-file password"
	for args, want := range map[string]string{
		"report -o html --prometheus-url ":         "store eu-2 is down",
		"simulate -f new.yaml --from ":             snapshot.PartialWarning(1),
		"snapshot -o fleet.snapshot --prometheus ": snapshot.PartialWarning(1),
	} {
		stdout, stderr := run(t, args+access)
		if !strings.Contains(stdout+stderr, want) || strings.Count(stderr, "partial response: store eu-2 is down") != 1 {
			t.Errorf("metapilot %s: want %q and one warning, got\n%.2000s\n%s", args, want, stdout, stderr)
		}
	}
	simulation, _ := run(t, "simulate -f new.yaml --from fleet.snapshot")
	checkTableWidth(t, "simulate", simulation)
	if !strings.Contains(simulation, snapshot.PartialWarning(1)) {
		t.Errorf("the snapshot lost its warning:\n%s", simulation)
	}
	checkSnapshotHonoursMemoryPerCore(t)
}

func checkSnapshotHonoursMemoryPerCore(t *testing.T) {
	file, err := os.Open("fleet.snapshot")
	must(t, err)
	defer file.Close()
	r, err := snapshot.NewReader(file)
	must(t, err)
	s, err := r.Next()
	must(t, err)
	targets := s.Components[1].Advice.Memory.Target
	if last := targets[len(targets)-1]; last < 16<<10 {
		t.Errorf("the snapshot recommends %d MiB for 1 core, below the profile's 16Gi per core", last)
	}
}

// During a rollout, status.observedGeneration lags behind the spec, although status.sizes is current.
func testOverrideDuringRollout(t *testing.T, run runner, c client.Client) {
	tc := &v1alpha1.TenantCluster{}
	must(t, c.Get(t.Context(), client.ObjectKey{Namespace: "eu-1-general", Name: "checkout"}, tc))
	applied := tc.Status.Conditions[0]
	applied.Type, applied.ObservedGeneration = v1alpha1.SizeAppliedCondition, tc.Generation
	tc.Status.Conditions = append(tc.Status.Conditions, applied)
	tc.Status.Sizes = []v1alpha1.ComponentSize{{Name: "etcd", Size: sized(500, 2048)}}
	must(t, c.Status().Update(t.Context(), tc))
	if got, _ := run(t, "override checkout etcd --memory 8Gi --reason import --direct"); !strings.Contains(got, "memory limit 8192Mi") {
		t.Errorf("the size was not written:\n%s", got)
	}
}

func connected(t *testing.T, config *rest.Config) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	must(t, clientgoscheme.AddToScheme(scheme))
	must(t, v1alpha1.AddToScheme(scheme))
	c, err := client.New(config, client.Options{Scheme: scheme})
	must(t, err)
	return c
}

var must = require.NoError
