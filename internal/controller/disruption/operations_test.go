package disruption

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the table in the docs")

func objects() (*v1alpha1.TenantCluster, *v1alpha1.EtcdCluster) {
	t, ec := &v1alpha1.TenantCluster{}, &v1alpha1.EtcdCluster{}
	t.Name, t.Spec.Etcd.Members, ec.Name, ec.Spec.Tenant, ec.Status.Replicas = "a", 3, "a", &v1alpha1.TenantEtcd{}, new(int32(3))
	t.Status.DedicatedEtcds = []v1alpha1.DedicatedEtcdStatus{{Resource: "events"}}
	return t, ec
}

func TestWhatHasNotStartedBlocksNothing(t *testing.T) {
	tc, ec := objects()
	tc.Status.Upgrade = &v1alpha1.UpgradeStatus{Phase: v1alpha1.UpgradeQueued}
	tc.Status.Rotations = []v1alpha1.RotationStatus{{Phase: v1alpha1.RotationPending}, {Phase: v1alpha1.RotationCompleted}}
	tc.Spec.Etcd.Members, ec.Spec.Maintenance.Paused = 5, true
	if r := Of(tc, ec, nil); len(r.operations) > 0 {
		t.Errorf("running: %v", r)
	}
}

func TestOnlyABrokenMemberIsRestartedDuringAMembershipChange(t *testing.T) {
	r, members := Running{}.With(Membership, "x"), []Member{{Name: "a", Outdated: true, Healthy: true}, {Name: "b", Healthy: true}}
	if got := r.Next(Rollout, members); got != (Step{Wait: "waiting for x to end"}) {
		t.Errorf("healthy: %+v", got)
	}
	members[0].Healthy, members[0].Broken = false, true
	if got := r.Next(Rollout, members); got.Restart != "a" {
		t.Errorf("broken: %+v", got)
	}
}

func TestOnlyASpaceRecoveryGoesOnWithoutAMember(t *testing.T) {
	members := []Member{{Name: "a", Outdated: true, Healthy: true}, {Name: "b", Healthy: true, Leader: true}, {Name: "c"}}
	for op, want := range map[Operation]string{SpaceRecovery: "a", Defragmentation: "", Rollout: ""} {
		if got := (Running{}).Next(op, members); got.Restart != want {
			t.Errorf("%s: %+v", op, got)
		}
	}
}

func TestDocsHaveTheTable(t *testing.T) {
	const page = "../../../docs/development/controllers.md"
	table := "| Operation | Does not start during |\n|---|---|\n"
	for _, rule := range Table {
		table += fmt.Sprintf("| %s | %s |\n", rule.Operation, strings.ReplaceAll(strings.Trim(fmt.Sprint(rule.WaitsFor), "[]"), " ", ", "))
	}
	text, err := os.ReadFile(page)
	want := regexp.MustCompile(`\| Operation \| Does not start during \|\n(\|.*\n)*`).ReplaceAllLiteralString(string(text), table)
	if *rewrite && err == nil {
		err, text = os.WriteFile(page, []byte(want), 0o644), []byte(want)
	}
	if err != nil || !strings.Contains(string(text), table) {
		t.Errorf("%s is out of date (%v); run go test ./internal/controller/disruption -rewrite", page, err)
	}
}
