package tenant

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// A tenant runs from images laid out as the official ones. Changes that cannot work are reported with their cause and
// cost it no pod.
func TestOfficialImagesAndFailedRollouts(t *testing.T) {
	tc := newTenant(scenario.NewOwn(t), "images", "")
	tc.CreateMarker("before")
	tc.hasCapabilities("kube-apiserver", "0000000000000400") // CAP_NET_BIND_SERVICE
	tc.hasCapabilities("kube-controller-manager", "0000000000000000")
	pods := tc.Identities()

	// The kubelet rejects upper case in a repository's name without contacting a registry.
	tc.patch(`{"etcd": {"image": "metapilot.local/ETCD:1"}}`)
	tc.awaitCondition("Stalled", "True ImagePullFailed", "metapilot.local/ETCD:1")
	tc.patch(`{"etcd": {"image": null, "extraArgs": [{"name": "quota-backend-bytes", "value": "4Gi"}]}}`)
	tc.awaitCondition("Stalled", "True PreflightFailed", `invalid value "4Gi" for flag -quota-backend-bytes`)
	tc.patch(`{"etcd": {"extraArgs": null}, "apiServer": {"extraArgs": [{"name": "event-ttl", "value": "soon"}]}}`)
	tc.awaitCondition("Stalled", "True InvalidExtraArgs", `--event-ttl has the invalid value "soon"`)
	tc.patch(`{"apiServer": {"extraArgs": [{"name": "service-node-port-range", "value": "high"}]}}`)
	tc.awaitCondition("Stalled", "True CrashLoop", "exit code 1", "--service-node-port-range")
	tc.awaitCondition("Available", "True")
	tc.awaitCondition("Ready", "False CrashLoop")
	tc.patch(`{"apiServer": null}`)
	tc.AwaitReady()
	tc.Eventually("only the first pods are left", hosted.ReadyTimeout, func(context.Context) (bool, string) {
		now := tc.Identities()
		return now == pods, now + " instead of " + pods
	})

	old := tc.Pods(t.Context(), "etcd")[0].UID
	tc.patch(`{"etcd": {"extraArgs": [{"name": "quota-backend-bytes", "value": "4294967296"}]}}`)
	tc.Eventually("a good flag reaches etcd", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		etcd := tc.Pods(ctx, "etcd")
		return len(etcd) == 1 && etcd[0].UID != old && scenario.Ready(&etcd[0]), tc.Identities()
	})
	tc.AwaitMarker("before")
}

// The operator needs no route to the name under which outside clients reach a tenant, and it keeps the only etcd
// member while a LimitRange would refuse its replacement.
func TestRestrictivePlatform(t *testing.T) {
	s := scenario.NewOwn(t)
	s.Apply(`
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: local}
spec: {version: v1.36.3, expose: {type: NodePort, hostname: localhost}}
`)
	tc := tenant{&hosted.Tenant{Scenario: s, Name: "local"}}
	tc.AwaitReady() // which includes the administrator's rights
	tc.Home = tc.Get("{.status.namespace}")

	old := tc.Pods(t.Context(), "etcd")[0].UID
	tc.ApplyIn(tc.Home, `
apiVersion: v1
kind: LimitRange
metadata: {name: small}
spec: {limits: [{type: Container, max: {memory: 100Mi}}]}
`)
	tc.patch(`{"etcd": {"extraArgs": [{"name": "snapshot-count", "value": "5000"}]}}`)
	tc.awaitCondition("Stalled", "True ReplacementRefused", "maximum memory usage per Container is 100Mi")
	if etcd := tc.Pods(t.Context(), "etcd"); len(etcd) != 1 || etcd[0].UID != old || etcd[0].DeletionTimestamp != nil {
		t.Fatalf("the only member was deleted: %s", tc.Identities())
	}
	tc.Kubectl("--namespace", tc.Home, "delete", "limitrange", "small")
	tc.Eventually("the rollout continues", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		etcd := tc.Pods(ctx, "etcd")
		return len(etcd) == 1 && etcd[0].UID != old && scenario.Ready(&etcd[0]), tc.Identities()
	})
	tc.AwaitReady()
}

func (tc tenant) patch(spec string) {
	tc.Helper()
	tc.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "--patch", `{"spec": `+spec+`}`)
}

// awaitCondition waits for a condition, written as "<status> <reason>: <message>", to contain all texts.
func (tc tenant) awaitCondition(kind string, texts ...string) {
	tc.Helper()
	tc.Eventually(fmt.Sprintf("%s has %q", kind, texts), hosted.ReadyTimeout, func(context.Context) (bool, string) {
		got := tc.Get(`{range .status.conditions[?(@.type=="` + kind + `")]}{.status} {.reason}: {.message}{end}`)
		for _, text := range texts {
			if !strings.Contains(got, text) {
				return false, got
			}
		}
		tc.Log(kind, got)
		return true, got
	})
}

// hasCapabilities checks the effective capabilities of a component's process, found by its container's cgroup. A
// process that is not root has one only if its binary has the file capability and its container adds it.
func (tc tenant) hasCapabilities(component, want string) {
	tc.Helper()
	_, id, _ := strings.Cut(tc.Pods(tc.Context(), component)[0].Status.ContainerStatuses[0].ContainerID, "://")
	processes, err := filepath.Glob("/proc/[0-9]*")
	if err != nil || id == "" {
		tc.Fatalf("looking for container %q of %s: %v", id, component, err)
	}
	for _, process := range processes {
		if cgroups, err := os.ReadFile(process + "/cgroup"); err != nil || !strings.Contains(string(cgroups), id) {
			continue
		}
		status, err := os.ReadFile(process + "/status")
		if err != nil || !strings.Contains(string(status), "CapEff:\t"+want) || !strings.Contains(string(status), "Uid:\t65532") {
			tc.Fatalf("%s should run as user 65532 with the effective capabilities %s: %v\n%s", component, want, err, status)
		}
		return
	}
	tc.Fatalf("no process of %s was found", component)
}
