package disruption

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the table in the docs")

// start changes the objects as an operation's controller does. A rescue and a resize leave no record.
func start(op Operation, t *v1alpha1.TenantCluster, ec *v1alpha1.EtcdCluster) {
	claim := func(kind, name string, readOnly bool) {
		ec.Status.Operations = []v1alpha1.EtcdOperationClaim{{Kind: kind, Name: name, ReadOnly: readOnly}}
	}
	move := func(grow bool) {
		ec.Annotations = map[string]string{drainapi.MoveAnnotation: drainapi.Move{MemberID: "1", Grow: grow}.String()}
	}
	map[Operation]func(){
		Rescue: func() {}, Resize: func() {},
		Rollout:         func() { t.Status.Etcd.RollingOut = true },
		Defragmentation: func() { ec.Status.Disruption = v1alpha1.DefragmentingReason },
		Membership:      func() { ec.Status.Replicas = new(int32(2)) },
		Drain:           func() { move(false) },
		DrainSingle:     func() { move(true) },
		Upgrade:         func() { t.Status.Upgrade = &v1alpha1.UpgradeStatus{Phase: v1alpha1.UpgradeAPIServers} },
		Rotation: func() {
			t.Status.Rotations = []v1alpha1.RotationStatus{{Name: "ca", Phase: v1alpha1.RotationSwitching}}
		},
		Hibernation:  func() { t.Status.Hibernation = &v1alpha1.HibernationStatus{Phase: v1alpha1.PhaseHibernating} },
		Restore:      func() { ec.Status.Lock = &v1alpha1.EtcdLock{Kind: "EtcdRestore", Name: "r"} },
		Migration:    func() { claim("EtcdMigration", "m", false) },
		Split:        func() { claim("EtcdMigration", "a-events", false) },
		Mirror:       func() { claim("EtcdMirror", "m", false) },
		MirrorSource: func() { claim("EtcdMirror", "m", true) },
	}[op]()
}

func objects() (*v1alpha1.TenantCluster, *v1alpha1.EtcdCluster) {
	t, ec := &v1alpha1.TenantCluster{}, &v1alpha1.EtcdCluster{}
	t.Name, t.Spec.Etcd.Members, ec.Name, ec.Spec.Tenant, ec.Status.Replicas = "a", 3, "a", &v1alpha1.TenantEtcd{}, new(int32(3))
	t.Status.DedicatedEtcds = []v1alpha1.DedicatedEtcdStatus{{DedicatedEtcd: v1alpha1.DedicatedEtcd{Resource: "events"}}}
	return t, ec
}

func TestEveryPair(t *testing.T) {
	// A row is the operation that wants to start, and has an x for each running one, in the same order, that it waits for.
	const want = `
Rescue          ..........x....
Resize          ...xx....xx....
Rollout         ...xx....xx....
Defragmentation ..x.xxx..xxxx..
Membership      .........xx....
Drain           ..xxxxx..xxxx..
DrainSingle     ...xxxxxxxxxx..
Upgrade         ......x.xxxxx..
Rotation        ......xx.xxxx..
Hibernation     ...........xx..
Restore         ..........xxxx.
Migration       ..xxxxxxxxxxxxx
Split           ..xxxxxxxxxxxxx
Mirror          ..........xxxxx
MirrorSource    ..........xxxx.`
	var got strings.Builder
	for _, next := range Table {
		fmt.Fprintf(&got, "\n%-16s", next.Operation)
		for _, first := range Table {
			tc, ec := objects()
			start(first.Operation, tc, ec)
			r := Of(tc, ec)
			wait := r.Wait(next.Operation)
			if wait != "" && wait != "waiting for "+r[first.Operation]+" to end" {
				t.Errorf("%s during %s: %q", next.Operation, first.Operation, wait)
			}
			got.WriteString(map[bool]string{true: ".", false: "x"}[wait == ""])
		}
	}
	if got.String() != want {
		t.Errorf("got%s", &got)
	}
}

func TestWhatHasNotStartedBlocksNothing(t *testing.T) {
	tc, ec := objects()
	tc.Status.Upgrade = &v1alpha1.UpgradeStatus{Phase: v1alpha1.UpgradeQueued}
	tc.Status.Rotations = []v1alpha1.RotationStatus{{Phase: v1alpha1.RotationPending}, {Phase: v1alpha1.RotationCompleted}}
	tc.Spec.Etcd.Members, ec.Spec.Maintenance.Paused = 5, true
	if r := Of(tc, ec, nil); len(r) > 0 {
		t.Errorf("running: %v", r)
	}
}

func TestOnlyABrokenMemberIsRestartedDuringAMembershipChange(t *testing.T) {
	r, members := Running{Membership: "x"}, []Member{{Name: "a", Outdated: true, Healthy: true}, {Name: "b", Healthy: true}}
	if got := r.Next(Resize, members); got != (Step{Wait: "waiting for x to end"}) {
		t.Errorf("healthy: %+v", got)
	}
	members[0].Healthy, members[0].Broken = false, true
	if got := r.Next(Resize, members); got.Restart != "a" {
		t.Errorf("broken: %+v", got)
	}
}

func TestDocsHaveTheTable(t *testing.T) {
	const page = "../../docs/development/controllers.md"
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
		t.Errorf("%s is out of date (%v); run go test ./internal/disruption -rewrite", page, err)
	}
}
