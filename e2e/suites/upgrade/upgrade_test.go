// Package upgrade tests the upgrade from each release to the checkout, with a tenant that serves all the time.
package upgrade

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/load"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

func TestMain(m *testing.M) { scenario.Main(m) }

// configMaps is the number of objects that must survive.
const configMaps = 50

type tenant struct{ *hosted.Tenant }

func TestUpgradeFromOlderReleases(t *testing.T) {
	all := releases(t)
	for _, commit := range all[:len(all)-1] {
		t.Run(commit[:7], func(t *testing.T) { testUpgrade(t, commit) })
	}
}

func TestUpgradeFromRelease(t *testing.T) { testUpgrade(t, newestRelease(t)) }

func testUpgrade(t *testing.T, commit string) {
	s := scenario.NewOwn(t)
	helm, _, current := installRelease(s, commit)

	t.Log("the release creates a tenant and rescues its etcd")
	tc := tenant{hosted.New(s, "upgraded", "")}
	tc.CreateMarker("probe")
	tc.Apply("{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: upgraded}, spec: {}}")
	must(s, load.Fill(t.Context(), tc.Config, load.APIServer, configMaps, 100))
	must(s, load.Fill(t.Context(), tc.Config, load.Etcd, 1000, 50_000)) // events, which the storm lists
	size := tc.rescue(8)
	pods, data, ca := tc.podState(), tc.data(), tc.caCertificate()

	t.Log("upgrading")
	prober := hosted.Probe(tc.Tenant) // like tc.API, it uses the kubeconfig from before the upgrade
	current.install(s, helm)
	tc.awaitReconciled()
	mustKeepPods(s, pods, tc.podState)
	prober.MustHaveSeenNoFailure(1)
	if !bytes.Equal(tc.caCertificate(), ca) {
		t.Error("the upgrade changed the tenant's CA")
	}
	tc.mustHave(data, size)

	t.Log("replacing the etcd pod")
	tc.Kubectl("--namespace", tc.Home, "delete", "pod", "etcd-0")
	tc.mustBeCreatedWith(size)
	tc.awaitSettled()
	tc.mustHave(data, size)

	t.Log("the checkout rescues etcd again")
	tc.mustHave(data, tc.rescue(24))
}

// mustKeepPods observes pods for long enough to see a rollout that the new programs have started.
func mustKeepPods(s *scenario.Scenario, before string, state func() string) {
	s.Helper()
	for range 15 {
		if now := state(); now != before {
			s.Fatalf("the upgrade restarted a pod; before:\n%s\nafter:\n%s", before, now)
		}
		time.Sleep(time.Second)
	}
}

// rescue runs a list storm until the scaler raises etcd's memory limit, and returns the limit once the tenant is stable.
func (tc tenant) rescue(clients int) resource.Quantity {
	tc.Helper()
	before := tc.etcdLimit(tc.Context())
	storm, stop := context.WithCancel(tc.Context())
	defer stop()
	_, err := load.Storm(storm, tc.Config, load.Etcd, clients)
	must(tc.Scenario, err)
	tc.Eventually("etcd's memory limit is above "+before.String(), hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		limit := tc.etcdLimit(ctx)
		return limit.Cmp(before) > 0, limit.String()
	})
	stop()
	tc.awaitSettled()
	return tc.etcdLimit(tc.Context())
}

// awaitSettled waits until the tenant is Ready, no change is in progress, and its pods have been the same for a while.
func (tc tenant) awaitSettled() {
	tc.Helper()
	last, since := "", time.Now()
	tc.Eventually("the tenant is stable", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		state := tc.podState() + tc.Get("{.spec.sizing}")
		if state != last || strings.Contains(state, "ready=false") || tc.resizing(ctx) {
			last, since = state, time.Now()
		}
		return time.Since(since) > 10*time.Second, state
	})
	tc.AwaitReady()
}

// resizing reports whether a change of size has not reached the pods yet.
func (tc tenant) resizing(ctx context.Context) bool {
	var records v1alpha1.ScalingRecordList
	out, err := tc.TryKubectl(ctx, "get", "scalingrecords", "-o", "json")
	return err != nil || json.Unmarshal([]byte(out), &records) != nil ||
		slices.ContainsFunc(records.Items, func(r v1alpha1.ScalingRecord) bool { return r.Status.Phase == v1alpha1.PhaseApplied })
}

// awaitReconciled waits until the running operator has found the tenant Ready, and the running scaler leads.
func (tc tenant) awaitReconciled() {
	tc.Helper()
	for program, metric := range map[string]string{
		hosted.MasterOperator: fmt.Sprintf("metapilot_tenant_ready{name=%q,namespace=%q} 1", tc.Name, tc.Namespace),
		hosted.ClusterScaler:  `controller_runtime_reconcile_time_seconds_count{controller="clusterscaler"}`,
	} {
		pod := tc.Kubectl("--namespace", install.Namespace, "get", "pods", "-l", "app.kubernetes.io/name="+program,
			"-o", "jsonpath={.items[0].metadata.name}")
		tc.Eventually(program+" exports "+metric, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
			out, err := tc.Client.CoreV1().Pods(install.Namespace).ProxyGet("http", pod, "8080", "metrics", nil).DoRaw(ctx)
			return bytes.Contains(out, []byte(metric)), fmt.Sprint("not exported; error: ", err)
		})
	}
}

// mustBeCreatedWith checks the limit of etcd's new pod in its first generation, before any resize in place.
func (tc tenant) mustBeCreatedWith(size resource.Quantity) {
	tc.Helper()
	tc.Eventually("etcd has a new pod", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		return len(tc.Pods(ctx, "etcd")) == 1, "no pod"
	})
	pod := tc.Pods(tc.Context(), "etcd")[0]
	if limit := pod.Spec.Containers[0].Resources.Limits.Memory(); limit.Cmp(size) < 0 || pod.Generation > 1 {
		tc.Errorf("the new etcd pod has a memory limit of %s in generation %d, want at least %s from its creation", limit, pod.Generation, &size)
	}
}

func (tc tenant) mustHave(data string, size resource.Quantity) {
	tc.Helper()
	if now := tc.data(); now != data {
		tc.Errorf("the tenant's data changed from %s to %s", data, now)
	}
	if limit := tc.etcdLimit(tc.Context()); limit.Cmp(size) < 0 { // the scaler may raise it further at any time
		tc.Errorf("etcd's memory limit is %s, want at least %s", &limit, &size)
	}
}

// etcdLimit is zero while there is no pod.
func (tc tenant) etcdLimit(ctx context.Context) (limit resource.Quantity) {
	if pods := tc.Pods(context.WithoutCancel(ctx), "etcd"); len(pods) > 0 {
		limit = *pods[0].Spec.Containers[0].Resources.Limits.Memory()
	}
	return limit
}

func (tc tenant) podState() string {
	tc.Helper()
	return podState(tc.Scenario, tc.Home, "")
}

// podState has a line for each selected pod, which changes if the pod is replaced or a container restarts.
func podState(s *scenario.Scenario, namespace, selector string) string {
	s.Helper()
	return s.Kubectl("--namespace", namespace, "get", "pods", "--selector="+selector, "--field-selector=status.phase!=Succeeded",
		"--sort-by=.metadata.name", "-o", `jsonpath={range .items[*]}`+
			`{.metadata.name} {.metadata.uid} {.metadata.deletionTimestamp} restarts={.status.containerStatuses[*].restartCount} `+
			`sidecars={.status.initContainerStatuses[*].restartCount} `+
			`started={.status.containerStatuses[*].state.running.startedAt} ready={.status.containerStatuses[0].ready}{"\n"}{end}`)
}
