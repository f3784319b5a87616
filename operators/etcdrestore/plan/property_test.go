package plan_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/testseed"
	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

const (
	original    = "a1"    // cluster ID of the data before any restore
	blank       = "blank" // a volume without data
	seenByUsers = 500     // highest revision of the original
)

// world is a model of a cluster, its controllers and the agent pods.
type world struct {
	t   *testing.T
	rng *rand.Rand
	now time.Time
	log []string

	faulty     bool
	quorumLost bool
	cluster    v1alpha1.EtcdCluster
	replicas   int32
	volumes    [3]string // the cluster ID of each volume's data; empty without a claim
	marks      [3]string
	running    [3]bool
	restores   []*v1alpha1.EtcdRestore
	prepares   map[types.UID]*plan.Task
	seed       *seedPod
	// bumps has the agent's revision bump, but only for a restore that had no member to ask. All others must get by
	// without it.
	bumps map[types.UID]int64
}

type seedPod struct {
	plan.Task
	owner   types.UID
	ordinal int32
	floor   int64
}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{
		t: t, rng: rand.New(rand.NewPCG(seed, 29)), now: time.Unix(1e9, 0), faulty: true, replicas: 3,
		volumes: [3]string{original, original, original}, running: [3]bool{true, true, true},
		prepares: map[types.UID]*plan.Task{}, bumps: map[types.UID]int64{},
	}
	w.cluster.Spec.Tenant = &v1alpha1.TenantEtcd{}
	w.cluster.Status.Identity = &v1alpha1.EtcdIdentity{ID: "ns", ClusterID: original, Revision: 100}
	return w
}

func (w *world) fatalf(format string, args ...any) {
	w.t.Helper()
	w.t.Fatalf("%s\nvolumes %q after:\n%s", fmt.Sprintf(format, args...), w.volumes,
		strings.Join(w.log[max(0, len(w.log)-30):], "\n"))
}

func (w *world) fault(oneIn int) bool { return w.faulty && w.rng.IntN(oneIn) == 0 }

func (w *world) create(spec v1alpha1.EtcdRestoreSpec) *v1alpha1.EtcdRestore {
	r := &v1alpha1.EtcdRestore{Spec: spec}
	r.Name = fmt.Sprint("r", len(w.restores))
	r.UID = types.UID(r.Name)
	w.restores = append(w.restores, r)
	return r
}

func (w *world) observe(r *v1alpha1.EtcdRestore) plan.Observed {
	o := plan.Observed{
		Now: w.now, Restore: r.DeepCopy(), Cluster: w.cluster.DeepCopy(), Names: etcdnames.ForTenant("ns"),
		Workload: plan.Workload{Exists: true, Stopped: w.replicas == 0},
	}
	for _, other := range w.restores {
		if gone := other.DeletionTimestamp != nil && plan.Done(other); other != r && !gone {
			o.Others = append(o.Others, *other)
		}
	}
	w.observeMembers(&o)
	if prepare := w.prepares[r.UID]; prepare != nil {
		o.Prepare = *prepare
	}
	if w.seed != nil {
		if o.Seed = w.seed.Task; w.seed.owner != r.UID {
			o.Seed = plan.Task{State: w.seed.State, Foreign: true}
		}
	}
	return o
}

func (w *world) observeMembers(o *plan.Observed) {
	for i, data := range w.volumes {
		m := plan.Member{Pod: agentpod.State{Exists: w.running[i]}, HasClaim: data != "", RestoredBy: w.marks[i]}
		if w.running[i] && data != "" && data != blank {
			m.Revision, m.ClusterID, m.HasLeader = seenByUsers, data, data != original || !w.quorumLost
		}
		if o.Members[i] = m; m.HasLeader && w.cluster.Status.Lock == nil {
			o.Cluster.Status.Conditions = []metav1.Condition{{Type: "Ready", Status: "True"}}
		}
	}
}

// reconcile runs one plan. The operator may be killed before any action, or before it stores the status.
func (w *world) reconcile(r *v1alpha1.EtcdRestore) {
	p := plan.Decide(w.observe(r))
	summary, _ := summarize(p)
	w.log = append(w.log, r.Name+": "+summary)
	for _, action := range p.Actions {
		if w.fault(6) {
			return
		}
		w.actions(r, p, action.Ordinal)[action.Verb]()
		w.checkSafety()
	}
	if w.fault(6) {
		return
	}
	if r.Status.Phase == v1alpha1.RestoreVerifying {
		w.bumps[r.UID] = 0
		if w.cluster.Status.Lock == nil && !slices.Contains(w.running[:], true) {
			w.bumps[r.UID] = 1_000_000_000
		}
	}
	if r.Status = p.Status; p.Conditions != nil {
		r.Status.Conditions = p.Conditions
	}
}

func (w *world) actions(r *v1alpha1.EtcdRestore, p plan.Plan, i int32) map[plan.Verb]func() {
	status, exists := &w.cluster.Status, plan.Task{Exists: true, Running: true}
	return map[plan.Verb]func(){
		plan.AddFinalizer: func() {
			r.Finalizers, r.Annotations = []string{plan.Finalizer}, map[string]string{plan.UIDAnnotation: string(r.UID)}
		},
		plan.RemoveFinalizer:  func() { r.Finalizers = nil },
		plan.CreatePrepare:    func() { w.prepares[r.UID] = &exists },
		plan.DeletePrepare:    func() { delete(w.prepares, r.UID) },
		plan.CreateSeed:       func() { w.seed = &seedPod{exists, r.UID, i, plan.RevisionFloor(r.Status)} },
		plan.DeleteSeed:       func() { w.seed = nil },
		plan.DeleteSecrets:    func() {},
		plan.DeleteConfigMaps: func() {},
		plan.Lock: func() {
			if prepare := w.prepares[r.UID]; r.Spec.Backup != nil && (prepare == nil || prepare.Result == nil) {
				w.fatalf("the cluster was stopped without a verified backup")
			}
			status.Lock, status.Replicas = &v1alpha1.EtcdLock{Kind: plan.LockKind, UID: string(r.UID)}, new(int32(0))
		},
		plan.Unlock:      func() { status.Lock, status.Replicas = nil, new(int32(3)) },
		plan.HandOver:    func() { status.Lock, status.Replicas, status.Identity = nil, new(i+1), &p.Identity },
		plan.CreateClaim: func() { w.volumes[i] = blank },
		plan.MarkClaim:   func() { w.marks[i] = string(r.UID) },
		plan.DeleteClaim: func() {
			if w.volumes[i], w.marks[i] = "", ""; !slices.Contains(w.volumes[:], r.Name) {
				w.fatalf("a volume was deleted before another held the restored data")
			}
		},
	}
}

// checkSafety: unless the cluster is locked, its volumes hold the recorded cluster and no other.
func (w *world) checkSafety() {
	status := w.cluster.Status
	if status.Lock != nil {
		return
	}
	for _, data := range w.volumes {
		if data != "" && data != blank && data != status.Identity.ClusterID {
			w.fatalf("the cluster %s may start with the data of %s", status.Identity.ClusterID, data)
		}
	}
	if !slices.Contains(w.volumes[:], status.Identity.ClusterID) {
		w.fatalf("the cluster may start without its data")
	}
	if status.Identity.ClusterID != original && status.Identity.Revision <= seenByUsers {
		w.fatalf("the revision went back to %d", status.Identity.Revision)
	}
}

// tick lets one other component take a step.
func (w *world) tick() {
	w.now = w.now.Add(time.Second)
	r := w.restores[w.rng.IntN(len(w.restores))]
	switch i := w.rng.Int32N(3); w.rng.IntN(6) {
	case 0:
		if replicas := w.cluster.Status.Replicas; replicas != nil {
			w.replicas = *replicas
		}
	case 1:
		w.running[i] = i < w.replicas
	case 2:
		w.stepPrepare(r.UID)
	case 3:
		w.stepSeed()
	default:
		if w.fault(40) && r.DeletionTimestamp == nil {
			r.DeletionTimestamp = new(metav1.NewTime(w.now))
		}
		if !plan.Done(r) {
			w.reconcile(r)
		}
	}
}

func (w *world) stepPrepare(uid types.UID) {
	switch task, ended := w.prepares[uid], (agentpod.State{Exists: true, Finished: true, Since: w.now}); {
	case task == nil || task.Finished:
	case w.fault(15):
		*task = plan.Task{State: ended}
	case task.Result == nil && w.fault(10):
		*task = plan.Task{State: ended, Refusal: agentpod.Problem{Reason: "StorageUnreachable"}}
	default:
		task.Result = &plan.Result{Revision: 90, Hash: "h", OwnerID: "ns"}
	}
}

func (w *world) stepSeed() {
	pod, ended := w.seed, agentpod.State{Exists: true, Finished: true, Since: w.now}
	if pod == nil || pod.Finished {
		return
	}
	if slices.Contains(w.running[:], true) {
		w.fatalf("the seed pod runs next to a member")
	}
	switch swapped := w.volumes[pod.ordinal] == string(pod.owner); {
	case w.fault(6):
		w.seed = nil
	case w.fault(4):
		pod.State, pod.Problem = ended, agentpod.Problem{Reason: "AgentFailed"}
	case !swapped && w.fault(8):
		pod.State, pod.Refusal = ended, agentpod.Problem{Reason: "NoSpace"}
	case !swapped:
		w.volumes[pod.ordinal] = string(pod.owner)
	default:
		pod.State, pod.Result = ended, &plan.Result{ClusterID: string(pod.owner), NewRevision: pod.floor + 1 + w.bumps[pod.owner]}
	}
	w.checkSafety()
}

// run injects faults for a while, and then expects every restore to finish.
func (w *world) run(faultyTicks int) {
	for tick := 0; slices.ContainsFunc(w.restores, func(r *v1alpha1.EtcdRestore) bool { return !plan.Done(r) }); tick++ {
		if w.faulty = tick < faultyTicks; tick > faultyTicks+5000 {
			w.fatalf("the restores do not finish")
		}
		w.tick()
	}
}

func (w *world) randomSpec() v1alpha1.EtcdRestoreSpec {
	spec := v1alpha1.EtcdRestoreSpec{ReplaceClusterID: original}
	switch w.rng.IntN(3) {
	case 0:
		spec.Empty = true
	case 1:
		spec.Survivor, w.quorumLost = &v1alpha1.RestoreFromSurvivor{}, true
	default:
		spec.Backup = &v1alpha1.RestoreFromBackup{Name: "b"}
	}
	return spec
}

func TestAnyStepMayBeKilled(t *testing.T) {
	outcomes := map[string]int{}
	for _, seed := range testseed.Corpus(t, 500) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { outcomes[runFaults(newWorld(t, seed))]++ })
	}
	if outcomes["restored"] == 0 || outcomes["unchanged"] == 0 || outcomes["left stopped"] == 0 {
		t.Errorf("the seeds do not cover every outcome: %v", outcomes)
	}
}

func runFaults(w *world) (outcome string) {
	first := w.create(w.randomSpec())
	if w.rng.IntN(3) == 0 {
		w.create(w.randomSpec())
	}
	w.run(600)
	outcome = "restored"
	switch status := &w.cluster.Status; {
	case status.Lock != nil:
		outcome = "left stopped"
		w.create(v1alpha1.EtcdRestoreSpec{Backup: &v1alpha1.RestoreFromBackup{}, ReplaceClusterID: original})
		if w.run(0); status.Lock != nil || status.Identity.ClusterID == original {
			w.fatalf("a new restore did not take over")
		}
	case status.Identity.ClusterID == original:
		if w.volumes != [3]string{original, original, original} {
			w.fatalf("a restore that did not succeed has changed a volume")
		}
		return "unchanged"
	}
	if w.seed != nil || len(w.prepares) > 0 {
		w.fatalf("agent pods are left")
	}
	before := w.volumes
	again := w.create(first.Spec)
	if w.run(0); again.Status.Phase != v1alpha1.RestoreFailed || w.volumes != before {
		w.fatalf("a manifest that was applied again ended in phase %s", again.Status.Phase)
	}
	return outcome
}
