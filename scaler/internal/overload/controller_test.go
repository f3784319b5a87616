package overload

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/events"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/gatewayapi"
	"github.com/metapilot/metapilot/internal/overload/listcost"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/scaler/internal/history"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/source/exposition"
)

var must = require.NoError

// world has a real meta cluster API, and stands in for the tenant's pods.
type world struct {
	client.Client
	*testing.T
	clock      *clocktesting.FakePassiveClock
	controller *Reconciler
	metrics    string // URL
	cpuSeconds float64
	window     *listcost.Window
	clients    []listcost.Usage // what each one requests between two reconciles
	hits       map[string]int64 // by user
}

// List ignores the field selector of the cache's index, which the API server does not have.
func (w *world) List(ctx context.Context, list client.ObjectList, _ ...client.ListOption) error {
	return w.Client.List(ctx, list)
}

func (w *world) reports(_ context.Context, t *target.Target) (reports, error) {
	clients, covered := w.window.Ranking(w.clock.Now())
	report := gatewayapi.Report{WindowSeconds: covered.Seconds(), Clients: clients}
	for _, rule := range t.Tenant.Spec.APIGateway.AutomaticRules {
		report.Rules = append(report.Rules, gatewayapi.Rule{APIGatewayRule: rule, Hits: w.hits[rule.Users[0]]})
	}
	return reports{"a": report}, nil
}

func (w *world) snapshot(ctx context.Context, _ *target.Target, now time.Time) (*snapshot, error) {
	question := exposition.Request{URL: fmt.Sprint(w.metrics, "?", int(w.cpuSeconds*1000))}
	answer, _, err := families.Fetch(ctx, question, w.clock.Now)
	return &snapshot{at: now, apiServers: counters{"a": answer}, etcd: counters{"e": answer}}, err
}

func (w *world) apply(manifest string) {
	w.Helper()
	var u unstructured.Unstructured
	must(w.T, yaml.Unmarshal([]byte("{apiVersion: metapilot.io/v1alpha1, metadata: {name: a, namespace: default}, "+manifest+"}"), &u))
	must(w.T, w.Apply(w.Context(), client.ApplyConfigurationFromUnstructured(&u), client.FieldOwner("git")))
}

func (w *world) tenant() *v1alpha1.TenantCluster {
	var tc v1alpha1.TenantCluster
	must(w.T, w.Get(w.Context(), client.ObjectKey{Namespace: "default", Name: "a"}, &tc))
	return &tc
}

// limited names the users that have a rule.
func (w *world) limited() string {
	var users []string
	for _, rule := range w.tenant().Spec.APIGateway.AutomaticRules {
		users = append(users, rule.Users...)
	}
	return strings.Join(users, " ")
}

// run reconciles every 4 seconds. The storm uses 1 core, and 0.125 under a rule. It returns the records, newest first.
func (w *world) run(reconciles int) []*v1alpha1.ScalingRecord {
	w.Helper()
	for range reconciles {
		w.cpuSeconds += 4
		if len(w.tenant().Spec.APIGateway.AutomaticRules) > 0 {
			w.cpuSeconds -= 3.5
		}
		w.clock.SetTime(w.clock.Now().Add(4 * time.Second))
		for _, u := range w.clients {
			if strings.Contains(w.limited(), u.User) {
				w.hits[u.User]++
				u = listcost.Usage{Key: u.Key, Rejected: u.Requests}
			}
			w.window.Add(w.clock.Now(), u)
		}
		_, err := w.controller.Reconcile(w.Context(), reconcile.Request{NamespacedName: client.ObjectKeyFromObject(w.tenant())})
		must(w.T, err)
	}
	records, err := w.controller.history.List(w.Context(), &v1alpha1.ClusterScaler{Name: "a"})
	must(w.T, err)
	return records
}

func newWorld(t *testing.T) *world {
	var crds []string
	for _, name := range []string{"clusterscalers", "scalingpolicies", "scalingrecords", "tenantclusters"} {
		crds = append(crds, "../../../charts/metapilot-crds/templates/metapilot.io_"+name+".yaml")
	}
	env := testenv.Start(t, testenv.Options{CRDs: crds})
	scheme := runtime.NewScheme()
	must(t, v1alpha1.AddToScheme(scheme))
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	must(t, err)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		fmt.Fprintf(w, "%s %se-3\n%s %[2]se5\n%[4]s 1073741824\n", cpuSeconds, r.URL.RawQuery, sentBytes, residentBytes)
	}))
	t.Cleanup(server.Close)
	w := &world{Client: c, T: t, clock: clocktesting.NewFakePassiveClock(time.Now()), metrics: server.URL}
	index, err := target.NewIndex(toolscache.NewIndexer(toolscache.MetaNamespaceKeyFunc, toolscache.Indexers{}))
	must(t, err)
	w.controller = New(w, w, &events.FakeRecorder{}, w.clock, target.NewResolver(c, index, target.NewWrites(w.clock), nil, w.clock, true),
		history.NewStore(w, w.clock, 1000, func() int { return 1 }))
	w.controller.tenants = w
	w.window, w.hits = listcost.NewWindow(w.clock.Now()), map[string]int64{}
	w.clients = []listcost.Usage{largeLists("app")}
	return w
}

const tenantInGit = "kind: TenantCluster, spec: {version: v1.36.3, apiGateway: {}}"

func TestListStorm(t *testing.T) {
	w := newWorld(t)
	checkValidation(t, w)
	w.apply(tenantInGit)
	w.apply("kind: ClusterScaler")
	records := w.run(8)
	if len(records) != 1 || records[0].Status.Phase != v1alpha1.PhaseDryRun || w.tenant().Generation != 1 ||
		!strings.Contains(records[0].Spec.Reason, `user app with user agent "okhttp/"`) {
		t.Fatalf("by default, want one proposal and no change; got %+v", records)
	}
	w.checkAuto()
	w.checkRemoval()
	w.checkGatewayRemoval()
}

func (w *world) checkAuto() {
	w.apply("kind: ScalingPolicy, spec: {defaults: {listStorms: {mode: Auto, ruleDuration: 5m}}}")
	records := w.run(12)
	const effect = "API server CPU 1.00 -> 0.12 cores, etcd CPU 1.00 -> 0.12 cores, etcd traffic 100.00 -> 12.50 MB/s"
	if s := records[0].Status; len(records) != 2 || s.Phase != v1alpha1.PhaseVerified || !strings.HasPrefix(s.Message, effect) {
		w.Fatalf("in Auto, got %d records, the newest with %+v", len(records), s)
	}
	w.apply(tenantInGit)
	tc := w.tenant()
	if len(tc.Spec.APIGateway.AutomaticRules) != 1 || !strings.Contains(fmt.Sprint(tc.ManagedFields), FieldManager) {
		w.Fatalf("the rule did not survive applying the manifest: %+v", tc)
	}
}

func (w *world) checkRemoval() {
	w.clock.SetTime(w.clock.Now().Add(5 * time.Minute))
	w.apply("kind: ClusterScaler, spec: {pause: {reason: test}}")
	if w.run(3); len(w.tenant().Spec.APIGateway.AutomaticRules) != 0 {
		w.Error("while paused, an expired rule was kept or replaced")
	}
	w.apply("kind: ClusterScaler, spec: {}")
	if w.run(3); len(w.tenant().Spec.APIGateway.AutomaticRules) != 1 {
		w.Error("a storm that goes on got no new rule")
	}
	w.apply(`kind: ClusterScaler, spec: {defaults: {listStorms: {mode: "Off"}}}`)
	if records := w.run(1); len(w.tenant().Spec.APIGateway.AutomaticRules) != 0 || records[0].Status.Phase != v1alpha1.PhaseSuperseded {
		w.Errorf("leaving Auto did not remove the rule: %+v", records[0].Status)
	}
}

// A gateway that is removed from Git while it has an automatic rule goes away with that rule.
func (w *world) checkGatewayRemoval() {
	w.clock.SetTime(w.clock.Now().Add(settleTime))
	w.apply("kind: ClusterScaler, spec: {}")
	w.run(3)
	w.apply("kind: TenantCluster, spec: {version: v1.36.3}")
	w.apply(`kind: ClusterScaler, spec: {defaults: {listStorms: {mode: "Off"}}}`)
	if w.run(1); w.tenant().Spec.APIGateway != nil {
		w.Errorf("the gateway stays: %+v", w.tenant().Spec.APIGateway)
	}
}

func TestOnlyAClientThatDoesHarmNowIsLimited(t *testing.T) {
	w := newWorld(t)
	w.apply(tenantInGit)
	w.apply("kind: ClusterScaler, spec: {defaults: {listStorms: {mode: Auto}}}")
	writes := func(user string, seconds float64) listcost.Usage {
		return listcost.Usage{Key: listcost.NewKey(user, "job/1", "events").WithVerb("create"), Requests: 1000, Seconds: seconds}
	}
	step := func(name string, reconciles int, want string, clients ...listcost.Usage) {
		t.Helper()
		w.clients = clients
		if w.run(reconciles); w.limited() != want {
			t.Errorf("%s: the rules limit %q, want %q", name, w.limited(), want)
		}
	}
	step("a short import", 1, "", writes("setup", 40))
	step("the import has finished", 2, "")
	step("a storm slows a writer down", 2, "app", largeLists("app"), writes("bystander", 15))
	step("the writer is fast again", 20, "app", largeLists("app"), writes("bystander", 0.4))
	step("a second storm", 12, "app flood", largeLists("app"), writes("flood", 20))
	step("a storm ends as its rule arrives", 2, "app flood brief", largeLists("brief"))
	step("that rule is lifted", 25, "app flood")
	if s := w.run(0)[0].Status; s.Phase != v1alpha1.PhaseSuperseded {
		t.Errorf("the lifted rule has the status %+v", s)
	}
}
