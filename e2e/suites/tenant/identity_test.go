package tenant

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// A TenantCluster that is created again after Retain has a new UID, and takes over the running control plane.
func TestRetainedTenantIsAdopted(t *testing.T) {
	t.Parallel()
	s := scenario.NewOwn(t)
	old := newTenant(s, "kept", "  deletionPolicy: Retain")
	old.Remember("before")
	pods := old.Identities()
	old.Kubectl("delete", "tenantcluster", old.Name, "--timeout=2m")
	tc := newTenant(s, old.Name, "")
	old.MustRemember("before") // with the old credentials
	if after := tc.Identities(); tc.Home != old.Home || after != pods {
		t.Errorf("adopting %s as %s changed the pods from %s to %s", old.Home, tc.Home, pods, after)
	}
}

// The only volume is lost while the operator is down. etcd does not start empty, and the tenant reports the loss.
func TestLostVolumeStallsTheTenant(t *testing.T) {
	tc := newTenant(scenario.New(t), "emptied", "")
	tc.Remember("before")
	hosted.Without(tc.Scenario, hosted.Programs, func() {
		tc.Kubectl("--namespace", tc.Home, "delete", "persistentvolumeclaim/data-etcd-0", "pod/etcd-0", "--timeout=2m")
		tc.Eventually("the new member refuses to start empty", 2*hosted.Usable, func(ctx context.Context) (bool, string) {
			var state string
			for _, pod := range tc.Pods(ctx, "etcd") {
				if scenario.Ready(&pod) {
					t.Fatal("etcd has started empty")
				}
				state = fmt.Sprint(pod.Status.ContainerStatuses)
			}
			return strings.Contains(state, "error setting up initial cluster"), state
		})
	})
	tc.awaitCondition("Stalled", "True DataLost", "restore")
}

// A value that passes the preflight, and that etcd then rejects, does not leave a single member down.
func TestEtcdFlagIsRolledBack(t *testing.T) {
	t.Parallel()
	tc := newTenant(scenario.New(t), "reverted", "")
	tc.Remember("before")
	tc.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "--patch",
		`{"spec":{"etcd":{"extraArgs":[{"name":"election-timeout","value":"100"}]}}}`)
	tc.awaitCondition("Stalled", "True RolledBack", "election-timeout")
	tc.MustRemember("before")
	tc.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "--patch", `{"spec":{"etcd":{"extraArgs":null}}}`)
	tc.AwaitReady()
}
