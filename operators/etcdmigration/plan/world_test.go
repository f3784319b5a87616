package plan_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdmigration/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

// replica models a gateway pod: a fence lifts at its deadline unless the commit has arrived before. A
// committed fence ends with the first outcome that any replica proposes.
type replica struct {
	name, home   string
	fence        plan.Fence
	lifted, down bool
	// destination is where the fence's route leads, and outcome is empty until the replica knows it.
	destination, outcome string
}

func (r *replica) holds(now time.Time) bool {
	return r.fence.ID != "" && r.outcome == "" && (r.fence.Committed || now.Before(r.fence.Deadline))
}

// world models the clusters, the gateway, the agents and a client that writes through every replica.
type world struct {
	t *testing.T
	o plan.Observed

	home     string
	fence    plan.Fence
	backends map[string]bool
	replicas []*replica
	// outcomes has the first proposal for each fence.
	outcomes  map[string]string
	hasOrigin bool
	// lost names a cluster in which no outcome can be written.
	lost string

	// acknowledged counts the client's writes, and stored those that each cluster has.
	acknowledged int
	stored       map[string]int
	seals        map[plan.Role]plan.Seal
	seeded       bool
	// seedRefusal fails each EtcdRestore, and copyProblem keeps the target's EtcdBackup from becoming Ready.
	seedRefusal string
	copyProblem agentpod.Problem

	actions []plan.Verb
	phases  []string
}

func cluster(name string, spec v1alpha1.EtcdClusterSpec) *v1alpha1.EtcdCluster {
	return &v1alpha1.EtcdCluster{Name: name, Spec: spec, Status: v1alpha1.EtcdClusterStatus{
		Identity:   &v1alpha1.EtcdIdentity{ClusterID: name},
		Conditions: []metav1.Condition{{Type: v1alpha1.ReadyCondition, Status: metav1.ConditionTrue}},
	}}
}

func newWorld(t *testing.T) *world {
	w := &world{
		t: t, home: "old", backends: map[string]bool{"old": true}, stored: map[string]int{}, seals: map[plan.Role]plan.Seal{},
		replicas: []*replica{{name: "a", home: "old"}, {name: "b", home: "old"}}, outcomes: map[string]string{},
	}
	w.o = plan.Observed{
		Now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), Pods: map[plan.Role]plan.Task{},
		Migration: &v1alpha1.EtcdMigration{Name: "move", UID: "u", Spec: v1alpha1.EtcdMigrationSpec{
			Source: v1alpha1.EtcdClusterRef{Name: "old"}, Target: v1alpha1.EtcdClusterRef{Name: "new"}, Mode: v1alpha1.MigrationHot,
			Soak: &metav1.Duration{Duration: time.Minute},
		}},
		Source: plan.Cluster{Object: cluster("old", v1alpha1.EtcdClusterSpec{
			Imported: &v1alpha1.ImportedEtcd{AllowMaintenance: true}, Gateway: &v1alpha1.EtcdGateway{},
		})},
		Target: plan.Cluster{Object: cluster("new", v1alpha1.EtcdClusterSpec{Managed: &v1alpha1.ManagedEtcd{}})},
	}
	return w
}

// asSplit makes the migration a split of a tenant that has no gateway yet.
func (w *world) asSplit() {
	m := w.o.Migration
	m.Name, m.Spec.Target.Name, m.Spec.Resource = "old-pods", "old-pods", "pods"
	w.o.Source.Object = cluster("old", v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}})
	w.o.Target.Object = cluster("old-pods", v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{Resource: "pods"}})
	w.o.Tenant = &v1alpha1.TenantCluster{}
	w.o.Tenant.Status.DedicatedEtcds = []v1alpha1.DedicatedEtcdStatus{{Resource: "pods"}}
}

// asSplitAfterMigration splits the tenant "first", whose main etcd was migrated to the source.
func (w *world) asSplitAfterMigration() {
	w.asSplit()
	w.o.Migration.Name, w.o.Migration.Spec.Target.Name, w.o.Target.Object.Name = "first-pods", "first-pods", "first-pods"
	w.o.Source.Object = cluster("old", v1alpha1.EtcdClusterSpec{Managed: &v1alpha1.ManagedEtcd{}})
	first := cluster("first", v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}, Gateway: &v1alpha1.EtcdGateway{}})
	first.Status.Gateway = &v1alpha1.EtcdGatewayStatus{Routes: []v1alpha1.EtcdGatewayRoute{{Cluster: "old"}}}
	w.o.Source.RoutedFrom = []v1alpha1.EtcdCluster{*first}
}

// write checks the two invariants: a cluster that takes a write has all earlier ones, and so there is only one.
func (w *world) write() {
	if w.o.Source.Object.Spec.Gateway == nil || w.o.Migration.Spec.Mode == v1alpha1.MigrationV2ToV3 || w.detached() {
		return
	}
	for _, r := range w.replicas {
		if w.endFence(r); r.holds(w.o.Now) {
			continue
		}
		if w.stored[r.home] != w.acknowledged {
			w.t.Fatalf("replica %s writes to %s, which has %d of %d writes; phases %v", r.name, r.home, w.stored[r.home],
				w.acknowledged, w.phases)
		}
		w.acknowledged++
		w.stored[r.home]++
	}
}

func (w *world) endFence(r *replica) {
	if f := r.fence; f.Committed && !r.down && r.destination != w.lost && (f.Switch || !w.o.Now.Before(f.Deadline)) {
		w.outcomes[f.ID] = cmp.Or(w.outcomes[f.ID], map[bool]string{true: "Switched", false: "Aborted"}[f.Switch])
		r.outcome = w.outcomes[f.ID]
	}
	if r.outcome == "Switched" {
		r.home = r.destination
	}
}

func (w *world) detached() bool {
	return w.o.Tenant != nil && w.o.Tenant.Status.DedicatedEtcds[0].Routed
}

func (w *world) pass(d time.Duration) {
	w.write()
	w.o.Now = w.o.Now.Add(d)
	w.write()
}

func (w *world) push(r *replica) {
	if r.down {
		return
	}
	r.lifted = w.fence.ID != "" && (r.fence.ID == w.fence.ID && (r.lifted || !r.holds(w.o.Now)) ||
		r.fence.ID != w.fence.ID && w.fence.Committed)
	if r.fence.ID != w.fence.ID {
		r.outcome = ""
	}
	r.fence, r.home = w.fence, w.home
	_, r.destination = plan.Ends(w.o.Migration)
	w.endFence(r)
	w.write()
}

func (w *world) observe() plan.Observed {
	o, m := w.o, w.o.Migration
	_, to := plan.Ends(m)
	o.Pods = maps.Clone(o.Pods)
	if m.Status.Gateway != "" && m.Status.Phase != v1alpha1.MigrationPreflight {
		source := o.Source.Object
		o.Gateway = plan.Gateway{Cluster: source, Exists: source.Spec.Gateway != nil, Home: w.home, HasBackend: w.backends[to], Fence: w.fence}
		o.Gateway.HasOrigin = w.hasOrigin
		for _, r := range w.replicas {
			o.Gateway.Replicas = append(o.Gateway.Replicas, w.describe(r))
		}
	}
	if role := plan.AgentRole(m); o.Pods[role].Running {
		o.Agent = w.report(role)
	}
	if plan.NeedsObjects(o) && o.Objects == (plan.Comparison{}) {
		o.Objects.Equal = "equal"
	}
	return o
}

func (w *world) describe(r *replica) plan.Replica {
	if w.push(r); r.down {
		return plan.Replica{Name: r.name, Problem: "it does not respond"}
	}
	holds := r.holds(w.o.Now)
	return plan.Replica{
		Name: r.name, Drained: holds, Committed: r.fence.Committed, Switched: r.outcome == "Switched", Aborted: r.outcome == "Aborted",
		Lifted: r.outcome != "Switched" && (r.lifted || r.fence.ID != "" && !holds),
	}
}

func (w *world) report(role plan.Role) *plan.Report {
	from, _ := plan.Ends(w.o.Migration)
	report := &plan.Report{Step: plan.StepReady, Seal: w.seals[role], SourceRevision: int64(w.stored[from])}
	switch {
	case report.Seal.Fence != "":
		report.Step = plan.StepSealed
	case !w.seeded && plan.Seeds(w.o.Migration, w.o.Target.Object):
		report.Step = plan.StepAwaitingSeed
	}
	return report
}

func (w *world) act(a plan.Action) {
	o, m := &w.o, w.o.Migration
	from, to := plan.Ends(m)
	w.actions = append(w.actions, a.Verb)
	effect := map[plan.Verb]func(){
		plan.AddFinalizer:    func() { m.Finalizers = []string{plan.Finalizer} },
		plan.RemoveFinalizer: func() { m.Finalizers = nil },
		plan.Claim:           func() { o.Source.Claimed, o.Target.Claimed = true, true },
		plan.Release:         func() { o.Source.Claimed, o.Target.Claimed = false, false },
		plan.CreatePod:       func() { o.Pods[a.Role] = plan.Task{Exists: true} },
		plan.DeletePod:       func() { delete(o.Pods, a.Role) },
		plan.CreateRestore:   func() { o.Restore = &v1alpha1.EtcdRestore{} },
		plan.DeleteRestore:   func() { o.Restore = nil },
		plan.CopyBackups:     func() { o.Backups = plan.Backups{Copied: true, Pending: w.copyProblem} },
		plan.DeleteBackups:   func() { o.Backups.Copied = false },
		plan.EnableGateway:   func() { o.Source.Object.Spec.Gateway = &v1alpha1.EtcdGateway{} },
		plan.AddBackend:      func() { w.backends[to] = true },
		plan.RemoveBackend:   func() { w.backends[to] = w.home == to },
		plan.SetFence:        func() { w.fence = a.Fence },
		plan.SetRoute:        func() { w.home, w.fence, w.hasOrigin = to, plan.Fence{}, from != "old" },
		plan.RemoveOrigin:    func() { w.hasOrigin = false },
		plan.SealAgent:       func() { w.seal(a.Fence.ID, from, to) },
		plan.UnsealAgent: func() {
			if w.home == to {
				w.t.Fatal("an agent was told to overwrite the cluster that has the clients")
			}
			delete(w.seals, plan.AgentRole(m))
		},
	}[a.Verb]
	if effect != nil {
		effect()
	}
}

func (w *world) seal(fence, from, to string) {
	if role := plan.AgentRole(w.o.Migration); w.seals[role].Fence == "" {
		w.stored[to], w.seals[role] = w.stored[from], plan.Seal{Fence: fence, FromRevision: int64(w.stored[from])}
	}
}

// runOthers takes a step of the kubelet, and of the controllers of restores, tenants and gateways.
func (w *world) runOthers() {
	for role, task := range w.o.Pods {
		if task.Finished {
			continue
		}
		if task.Running = role == plan.MigrateRole || role == plan.RollbackRole; !task.Running {
			task.Finished, task.Result = true, &plan.Result{Keys: 7, SizeBytes: 3 << 30, StoredBytes: 4 << 30}
		}
		w.o.Pods[role] = task
	}
	if r := w.o.Restore; r != nil && w.seedRefusal != "" {
		r.Status.Phase = v1alpha1.RestoreFailed
		r.Status.Conditions = []metav1.Condition{{Type: v1alpha1.StalledCondition, Message: w.seedRefusal}}
	} else if r != nil {
		r.Status.Phase, w.seeded = v1alpha1.RestoreSucceeded, true
	}
	if w.o.Tenant != nil && !w.detached() {
		record := &w.o.Tenant.Status.DedicatedEtcds[0]
		record.Moved, record.Routed = w.home != "old", w.o.Migration.Status.Phase == v1alpha1.MigrationCleaningUp
	}
	if w.detached() {
		w.home = "old"
	}
}

// step reconciles once. A crash comes after the actions and loses the status.
func (w *world) step(crash bool) {
	p := plan.Decide(w.observe())
	for _, action := range p.Actions {
		w.act(action)
	}
	if m := w.o.Migration; !crash {
		if m.Status = p.Status; len(p.Conditions) > 0 {
			m.Status.Conditions = p.Conditions
		}
		w.phases = slices.Compact(append(w.phases, m.Status.Phase))
	}
	if w.runOthers(); p.Urgent {
		p.Recheck = time.Millisecond
	}
	w.pass(p.Recheck)
}

func (w *world) runUntil(done func() bool) {
	w.t.Helper()
	for range 2000 {
		if done() {
			return
		}
		w.step(false)
	}
	w.t.Fatalf("no end after the phases %v: %s", w.phases, w.state())
}

func (w *world) reach(phase string) {
	w.t.Helper()
	w.runUntil(func() bool { return w.o.Migration.Status.Phase == phase })
}

// finish runs to the end, at which nothing may be left and the clients must be writing.
func (w *world) finish() {
	w.t.Helper()
	w.runUntil(func() bool { return plan.Done(w.o.Migration) })
	if o := w.o; w.fence.ID != "" || w.hasOrigin || len(o.Pods) > 0 || o.Restore != nil || o.Source.Claimed || o.Target.Claimed {
		w.t.Fatalf("left after %v: fence %+v, pods %v, restore %v, claim %t", w.phases, w.fence, o.Pods, o.Restore, o.Source.Claimed)
	}
	for _, r := range w.replicas {
		w.push(r)
	}
}

// state is "PHASE CONDITION/REASON: MESSAGE".
func (w *world) state() string {
	status := w.o.Migration.Status
	for _, c := range status.Conditions {
		if c.Status == metav1.ConditionTrue {
			return fmt.Sprintf("%s %s/%s: %s", status.Phase, c.Type, c.Reason, c.Message)
		}
	}
	return status.Phase
}
