package plan_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/testseed"
	"github.com/metapilot/metapilot/operators/etcdmigration/plan"
	restoreplan "github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

const forward = "Preflight Preparing Copying Fencing Switching Verifying Soaking"

var kinds = map[string]func(*world){
	"hot":   func(*world) {},
	"cold":  func(w *world) { w.o.Migration.Spec.Mode = v1alpha1.MigrationCold },
	"split": (*world).asSplit,
	"v2":    func(w *world) { w.o.Migration.Spec.Mode = v1alpha1.MigrationV2ToV3 },
	"cold without a gateway": func(w *world) {
		w.o.Migration.Spec.Mode, w.o.Source.Object.Spec.Gateway = v1alpha1.MigrationCold, nil
	},
}

func (w *world) expect(prefix, part string) {
	w.t.Helper()
	if got := w.state(); !strings.HasPrefix(got, prefix) || !strings.Contains(got, part) {
		w.t.Fatalf("got %s\nwant %s with %q", got, prefix, part)
	}
}

func (w *world) stall() {
	w.t.Helper()
	w.runUntil(func() bool { return strings.Contains(w.state(), "Stalled") })
}

// A cluster stops being managed while another pod has one of its names, or takes that pod for its own and deletes it.
func TestAMigrationMayBeNamedAfterItsCluster(t *testing.T) {
	m, cluster := &v1alpha1.EtcdMigration{Name: "locks"}, etcdnames.Cluster{Name: "locks"}
	for _, role := range plan.Roles() {
		name := plan.PodName(m, role)
		if _, isMember := cluster.Ordinal(name); isMember || name == cluster.PreflightPod() || name == restoreplan.SeedName(cluster) {
			t.Errorf("the %s pod has the name %s, which the cluster needs", role, name)
		}
	}
}

func TestEachKindPassesAllPhases(t *testing.T) {
	for name, kind := range kinds {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			kind(w)
			if w.reach(v1alpha1.MigrationSucceeded); w.o.Source.Claimed {
				t.Error("the next operation would be refused")
			}
			w.finish()
			if got := strings.Join(w.phases, " "); got != forward+" CleaningUp Succeeded" {
				t.Errorf("got the phases %s", got)
			}
			if status := w.o.Migration.Status; (status.Gateway != "") != (status.Cutover.Pause != nil) || status.Attempts > 1 {
				t.Errorf("got %+v", status)
			}
		})
	}
}

func TestSplitAfterAMigrationUsesTheTenantsGateway(t *testing.T) {
	w := newWorld(t)
	w.asSplitAfterMigration()
	w.reach(v1alpha1.MigrationPreparing)
	if got := w.o.Migration.Status.Gateway; got != "first" {
		t.Errorf("got the gateway of %q", got)
	}
}

func TestColdMigrationFencesBeforeItCopies(t *testing.T) {
	w := newWorld(t)
	kinds["cold"](w)
	w.runUntil(func() bool { return w.o.Pods[plan.MigrateRole].Exists })
	written := w.acknowledged
	if w.runUntil(func() bool { return w.fence.Switch }); w.acknowledged != written {
		t.Errorf("%d writes were acknowledged during the copy", w.acknowledged-written)
	}
}

func TestColdMigrationMovesNoClientToAnUnreadyTarget(t *testing.T) {
	for message, given := range map[string]func(*world){
		"the rollout of EtcdCluster new": func(w *world) { w.o.Target.Object.Status.RollingOut = true },
		"new is being deleted":           func(w *world) { w.o.Target.Object.DeletionTimestamp = &metav1.Time{} },
		"all members": func(w *world) {
			status := &w.o.Target.Object.Status
			status.Conditions = append(status.Conditions, metav1.Condition{Type: v1alpha1.MembersHealthyCondition, Status: metav1.ConditionFalse})
		},
		"no bucket": func(w *world) {
			w.o.Backups.Missing, w.copyProblem = true, agentpod.Problem{Reason: plan.BackupPendingReason, Message: "no bucket"}
		},
	} {
		t.Run(message, func(t *testing.T) {
			w := newWorld(t)
			kinds["cold"](w)
			w.runUntil(func() bool { return w.fence.ID != "" })
			given(w)
			for range 100 {
				w.step(false)
				w.pass(10 * time.Second)
			}
			w.expect("", message)
			if w.home != "old" || w.fence.ID != "" {
				t.Errorf("after spec.maxPause, the clients use %s with the fence %+v", w.home, w.fence)
			}
			w.o.Target.Object, w.o.Backups.Pending = cluster("new", w.o.Target.Object.Spec), agentpod.Problem{}
			w.finish()
			w.expect("Succeeded", "moved to EtcdCluster new")
		})
	}
}

func TestColdMigrationResumesWritesWhenItStalls(t *testing.T) {
	for message, given := range map[string]func(*world){
		"no bucket": func(w *world) {
			w.o.Backups.Missing, w.copyProblem = true, agentpod.Problem{Reason: plan.BackupPendingReason, Message: "no bucket"}
		},
		"being deleted":  func(w *world) { w.o.Target.Object.DeletionTimestamp = &metav1.Time{} },
		"cannot be used": func(w *world) { w.o.Target.Problem = "its Secret is missing" },
		"does not exist": func(w *world) { w.o.Target.Object = nil },
		"exceeded quota": func(w *world) { w.seedRefusal = "exceeded quota" },
		"new is stalled": func(w *world) {
			w.o.Target.Object.Status.Conditions = []metav1.Condition{{Type: v1alpha1.StalledCondition, Status: metav1.ConditionTrue}}
		},
	} {
		t.Run(message, func(t *testing.T) {
			w := newWorld(t)
			kinds["cold"](w)
			w.runUntil(func() bool { return w.fence.ID != "" })
			given(w)
			for range 60 {
				w.step(false)
				w.pass(time.Second)
			}
			if w.fence.ID != "" || w.home != "old" {
				t.Fatalf("the clients use %s with the fence %+v: %s", w.home, w.fence, w.state())
			}
			if got := w.o.Migration.Status.LastAbandoned.Message; !strings.Contains(got, message) {
				t.Errorf("the fence was given up because %s", got)
			}
		})
	}
}

func TestLongColdCopyKeepsItsPauseThroughOrdinaryWaits(t *testing.T) {
	for name, given := range map[string]func(*plan.Observed){
		"missed poll":    func(o *plan.Observed) { o.Agent = nil },
		"target rollout": func(o *plan.Observed) { o.Target.Object.Status.RollingOut = true },
		"transient error": func(o *plan.Observed) {
			o.Agent.Refusal = agentpod.Problem{Reason: "EtcdUnreachable", Transient: true}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			kinds["cold"](w)
			w.runUntil(func() bool { return w.seeded })
			o := w.observe()
			o.Now = o.Now.Add(30 * time.Minute)
			o.Migration.Status.Fence.Deadline.Time = o.Now.Add(time.Hour)
			given(&o)
			if p := plan.Decide(o); p.Status.Fence == nil || p.Status.Phase != v1alpha1.MigrationCopying {
				t.Errorf("got the phase %s with %+v", p.Status.Phase, p.Conditions)
			}
		})
	}
}

func TestPreflightRefusesWithoutAChange(t *testing.T) {
	routed := func(from, to string) v1alpha1.EtcdCluster {
		ec := cluster(from, v1alpha1.EtcdClusterSpec{})
		ec.Status.Gateway = &v1alpha1.EtcdGatewayStatus{Routes: []v1alpha1.EtcdGatewayRoute{{Cluster: to}}}
		return *ec
	}
	for _, c := range []struct {
		reason, message string
		given           func(*world)
	}{
		{"UnsupportedResource", "custom resources", func(w *world) { w.o.Migration.Spec.Resource = "widgets.example.com" }},
		{"InvalidRequest", "spec.etcd.dedicated", func(w *world) { w.o.Migration.Spec.Resource = "pods" }},
		{"OperationInProgress", "EtcdMirror m is using EtcdCluster new", func(w *world) { w.o.Target.Conflict = "EtcdMirror m" }},
		{"GatewayRequired", "spec.gateway", func(w *world) { w.o.Source.Object.Spec.Gateway = nil }},
		{"ClusterReadOnly", "allowMaintenance", func(w *world) { w.o.Target.Object.Spec.Imported = &v1alpha1.ImportedEtcd{} }},
		{"InvalidRequest", "belongs to a tenant", func(w *world) { w.o.Target.Object.Spec.Tenant = &v1alpha1.TenantEtcd{} }},
		{"ClusterMoved", "has moved to next", func(w *world) { w.o.Source.Object = new(routed("old", "next")) }},
		{"InvalidRequest", "could not pause them all", func(w *world) { w.o.Source.RoutedFrom = []v1alpha1.EtcdCluster{routed("x", "old")} }},
		{"InvalidRequest", "serves the clients of x", func(w *world) { w.o.Target.RoutedFrom = []v1alpha1.EtcdCluster{routed("x", "new")} }},
		{"InvalidRequest", "spec.etcd.dedicated", func(w *world) { w.asSplitAfterMigration(); w.o.Source.RoutedFrom = nil }},
		{"ClusterReadOnly", "EtcdCluster old", func(w *world) {
			w.asSplitAfterMigration()
			w.o.Source.Object.Spec = v1alpha1.EtcdClusterSpec{Imported: &v1alpha1.ImportedEtcd{}}
		}},
		{"DoesNotFit", "4256 MiB", func(w *world) { w.o.Target.VolumeBytes = 4200 << 20 }},
		{"TargetNotEmpty", "has keys", func(w *world) {
			w.asSplit()
			w.runUntil(func() bool { return w.o.Pods[plan.PreflightRole].Finished })
			w.o.Pods[plan.PreflightRole] = plan.Task{
				Exists: true, Finished: true, Refusal: agentpod.Problem{Reason: "TargetNotEmpty", Message: "it has keys"},
			}
		}},
	} {
		w := newWorld(t)
		c.given(w)
		w.finish()
		w.expect("Failed Stalled/"+c.reason, c.message)
		for _, verb := range []plan.Verb{plan.EnableGateway, plan.AddBackend, plan.SetFence, plan.CreateRestore} {
			if slices.Contains(w.actions, verb) {
				t.Errorf("%s: the refused migration did %s", c.reason, verb)
			}
		}
	}
}

func TestCutoverWaitsForARollout(t *testing.T) {
	w := newWorld(t)
	w.reach(v1alpha1.MigrationCopying)
	w.o.Target.Object.Status.RollingOut = true
	for range 50 {
		w.step(false)
		w.pass(time.Second)
	}
	if w.expect("Fencing Reconciling/OperationInProgress", "the rollout of EtcdCluster new"); slices.Contains(w.actions, plan.SetFence) {
		t.Errorf("got the actions %v", w.actions)
	}
	w.o.Target.Object.Status.RollingOut = false
	w.reach(v1alpha1.MigrationSucceeded)
}

func TestMisplacedPodIsReplaced(t *testing.T) {
	w := newWorld(t)
	w.runUntil(func() bool { return w.o.Pods[plan.MigrateRole].Exists })
	w.o.Pods[plan.MigrateRole] = plan.Task{
		Exists: true, Problem: agentpod.Problem{Reason: v1alpha1.UnschedulableReason}, Misplaced: true,
	}
	deletes := func(a plan.Action) bool { return a.Verb == plan.DeletePod && a.Role == plan.MigrateRole }
	if actions := plan.Decide(w.o).Actions; !slices.ContainsFunc(actions, deletes) {
		t.Errorf("got the actions %v", actions)
	}
}

func TestDryRunClaimsNothing(t *testing.T) {
	w := newWorld(t)
	w.o.Migration.Spec.DryRun = true
	w.finish()
	w.expect("Succeeded Ready/DryRunSucceeded", "7 keys")
	if slices.Contains(w.actions, plan.Claim) || len(w.backends) > 1 {
		t.Errorf("got the actions %v", w.actions)
	}
}

func TestDryRunTriesTheSeed(t *testing.T) {
	w := newWorld(t)
	w.o.Migration.Spec.DryRun, w.seedRefusal = true, "exceeded quota"
	w.finish()
	w.expect("Failed Stalled/SeedFailed", "exceeded quota")
}

func TestALaterMigrationUsesTheGatewayOfTheFirst(t *testing.T) {
	w := newWorld(t)
	first := cluster("first", v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}})
	first.Status.Gateway = &v1alpha1.EtcdGatewayStatus{Routes: []v1alpha1.EtcdGatewayRoute{{Cluster: "old"}}}
	w.o.Source.Object.Spec.Gateway, w.o.Source.RoutedFrom = nil, []v1alpha1.EtcdCluster{*first}
	if w.reach(v1alpha1.MigrationPreparing); w.o.Migration.Status.Gateway != "first" {
		t.Errorf("got %+v", w.o.Migration.Status)
	}
}

// The operator restarts at every step, and stays away for longer than the fence lasts.
func TestRestartAtEveryStep(t *testing.T) {
	for name, kind := range kinds {
		for _, rollback := range []bool{false, true} {
			for _, crash := range []bool{false, true} {
				t.Run(fmt.Sprint(name, "/", rollback, "/", crash), func(t *testing.T) {
					for at := 0; restartAt(t, kind, at, rollback, crash); at++ {
						t.Log("restarted at step", at)
					}
				})
			}
		}
	}
}

// restartAt reports whether the migration had that many steps.
func restartAt(t *testing.T, kind func(*world), at int, rollback, crash bool) bool {
	w, steps := newWorld(t), 0
	kind(w)
	m := w.o.Migration
	m.Spec.Soak.Duration = time.Hour
	w.runUntil(func() bool {
		if m.Status.Phase == v1alpha1.MigrationSoaking {
			m.Spec.Rollback, m.Spec.Soak.Duration = rollback, 0
		}
		if steps++; steps == at {
			w.step(crash)
			w.pass(20 * time.Minute)
			if slices.ContainsFunc(w.replicas, func(r *replica) bool { return r.holds(w.o.Now) }) {
				t.Fatalf("clients are still paused: %s", w.state())
			}
		}
		return plan.Done(m)
	})
	w.finish()
	if want := map[bool]string{false: "Succeeded", true: "RolledBack"}[m.Spec.Rollback]; m.Status.Phase != want {
		t.Fatalf("got %s after %v", w.state(), w.phases)
	}
	return at <= steps
}

func TestAnExpiredFenceIsNeverCommitted(t *testing.T) {
	w := newWorld(t)
	for attempt := int32(1); attempt <= 3; attempt++ {
		w.runUntil(func() bool { return w.fence.Committed })
		w.pass(6 * time.Second)
		w.step(false)
		w.expect("Fencing Reconciling/FenceAbandoned", "spec.maxPause of 5s")
		if w.step(false); w.fence.ID != "" || w.o.Migration.Status.Attempts != attempt {
			t.Fatalf("got %+v in attempt %d", w.fence, attempt)
		}
	}
	w.stall()
	w.expect("Fencing Stalled/FenceAbandoned", "raise spec.maxPause")
	w.finish()
	w.expect("Succeeded Ready/Migrated", "through the gateway of old")
}

func TestASwitchIsRecordedBeforeAnyRollbackOrDeletion(t *testing.T) {
	for want, request := range map[string]func(*v1alpha1.EtcdMigration){
		"old": func(m *v1alpha1.EtcdMigration) { m.Spec.Rollback = true },
		"new": func(m *v1alpha1.EtcdMigration) { m.DeletionTimestamp = &metav1.Time{} },
	} {
		w := newWorld(t)
		w.runUntil(func() bool { return w.fence.Switch })
		w.push(w.replicas[0])
		w.pass(time.Hour)
		delete(w.o.Pods, plan.MigrateRole)
		request(w.o.Migration)
		if w.finish(); w.o.Migration.Status.Cutover == nil || w.home != want || w.stored[want] != w.acknowledged {
			t.Errorf("the clients use %s after %v, want %s", w.home, w.phases, want)
		}
	}
}

func TestTheCutoverWaitsForTheTargetsBackup(t *testing.T) {
	w := newWorld(t)
	w.o.Backups.Missing, w.copyProblem = true, agentpod.Problem{Reason: plan.BackupPendingReason, Message: "no bucket"}
	w.stall()
	if w.expect("Fencing Stalled/BackupPending", "no bucket"); !w.o.Backups.Copied || w.o.Migration.Status.Attempts > 0 {
		t.Fatalf("got the actions %v", w.actions)
	}
	w.o.Migration.Spec.Rollback = true
	if w.finish(); w.o.Backups.Copied || w.backends["new"] || w.home != "old" {
		t.Errorf("got the actions %v", w.actions)
	}
	w.expect("RolledBack Ready/RolledBack", "the copy was deleted")
}

func TestNoClientMovesToATargetThatIsBeingDeleted(t *testing.T) {
	for _, phase := range []string{v1alpha1.MigrationCopying, v1alpha1.MigrationFencing} {
		w := newWorld(t)
		w.reach(phase)
		w.o.Target.Object.DeletionTimestamp = &metav1.Time{}
		w.stall()
		w.expect(phase+" Stalled/ClusterUnavailable", "new is being deleted")
		w.o.Migration.Spec.Rollback = true
		if w.finish(); w.backends["new"] || w.home != "old" {
			t.Errorf("%s: got the actions %v", phase, w.actions)
		}
	}
}

func TestDifferentObjectsPreventTheCleanup(t *testing.T) {
	w := newWorld(t)
	w.asSplit()
	w.o.Objects.Mismatch = "pods differ"
	w.stall()
	w.pass(24 * time.Hour)
	w.step(false)
	w.expect("Verifying Stalled/ObjectsDiffer", "pods differ")
	w.o.Objects, w.o.Migration.Spec.Rollback = plan.Comparison{}, true
	w.finish()
	w.expect("RolledBack", "old has the data again")
}

func TestALostCommittedFenceIsNotRouted(t *testing.T) {
	w := newWorld(t)
	w.reach(v1alpha1.MigrationSwitching)
	w.fence, w.stored["old"] = plan.Fence{}, w.acknowledged // The writes since the switch are only in the target.
	w.replicas = []*replica{{name: "c", home: "old"}}
	w.stall()
	w.expect("Switching Stalled/FenceLost", "they now use old")
	w.o.Migration.DeletionTimestamp = &metav1.Time{}
	if w.finish(); w.home != "old" {
		t.Error("the clients were routed to a target that lacks their writes")
	}
}

// The world fails the test if a write is lost or two clusters take writes.
func TestRandomFaults(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Get(t), 0))
	for run := range 1500 {
		w := newWorld(t)
		kinds[[]string{"hot", "cold", "split"}[run%3]](w)
		m := w.o.Migration
		w.step(false)
		for range random.IntN(150) {
			if !plan.Done(m) {
				w.disturb(random)
				w.step(random.IntN(6) == 0)
			}
		}
		for _, r := range w.replicas {
			r.down = false
		}
		w.finish()
		if home := map[bool]string{true: m.Spec.Target.Name, false: "old"}[m.Status.Cutover != nil && m.Status.RollbackCutover == nil]; !w.detached() &&
			(w.home != home || w.stored[home] != w.acknowledged) {
			t.Fatalf("the clients use %s after %v: %s", w.home, w.phases, w.state())
		}
	}
}

func (w *world) disturb(random *rand.Rand) {
	i := random.IntN(len(w.replicas))
	switch r := w.replicas[i]; random.IntN(120) {
	case 0, 1, 2:
		w.pass(time.Duration(random.IntN(8000)) * time.Millisecond)
	case 3, 4:
		r.down = true
	case 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16:
		r.down = false
	case 17, 18: // A new pod starts with the stored configuration.
		w.replicas[i] = &replica{name: r.name + "'", home: w.home, fence: w.fence}
		_, w.replicas[i].destination = plan.Ends(w.o.Migration)
	case 19, 20:
		delete(w.o.Pods, plan.AgentRole(w.o.Migration))
	case 21:
		w.o.Migration.Spec.Rollback = true
	case 22:
		if random.IntN(3) == 0 {
			w.o.Migration.DeletionTimestamp = &metav1.Time{}
		}
	}
}
