package plan

import (
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

func (w *world) deploy(set *appsv1.StatefulSet) {
	pods := set.Spec.Template
	w.o.EtcdHash = pods.Annotations[HashAnnotation]
	w.o.Etcd = StatefulSet{
		Version: pods.Annotations[VersionAnnotation], StartDigest: StartDigest(pods.Spec),
		Spec: &set.Spec, History: etcdset.ReadHistory(set.Annotations),
	}
}

func (w *world) syncEtcdPods() {
	w.o.EtcdPods = nil
	for _, p := range controlPlaneOf(w.o).ActivePods(Etcd) {
		w.o.EtcdPods = append(w.o.EtcdPods, etcdset.Pod{
			Name: p.Name, Hash: p.Hash, Ready: p.Ready, Running: p.Running, Since: p.Since, Problem: p.Why, Failing: p.Restarts >= 2,
		})
	}
}

// setMembers stands in for the membership controller. Members beyond the voters are learners.
func (w *world) setMembers(replicas, voting int32) {
	status := &w.o.EtcdCluster.Status
	status.Replicas, status.Members, w.o.Function.Members = &replicas, nil, nil
	var pods []Pod
	for i := range replicas {
		name, role := fmt.Sprint("etcd-", i), "Follower"
		if i >= voting {
			role = "Learner"
		}
		status.Members = append(status.Members, v1alpha1.EtcdMember{Name: name, ID: name, Role: role})
		w.o.Function.Members = append(w.o.Function.Members, Member{Pod: name, Healthy: i < voting})
		pods = append(pods, Pod{Name: name, Component: Etcd, Hash: w.o.EtcdHash, Running: true, Ready: i < voting})
	}
	w.o.Pods = append(pods, controlPlaneOf(w.o).ActivePods(APIServer)...)
	w.syncEtcdPods()
}

func TestScalingRestartsNoMember(t *testing.T) {
	w := servingWorld(1)
	hash := w.o.EtcdHash
	for _, step := range []struct {
		desired, replicas, voting int32
		want                      string
	}{
		{1, 1, 1, "replicas=1 minAvailable=0 servers=1"},
		{3, 1, 1, "replicas=1 minAvailable=1 servers=1"},
		{3, 2, 1, "replicas=2 minAvailable=2 servers=1"},
		{3, 3, 2, "replicas=3 minAvailable=3 servers=1"},
		{3, 3, 3, "replicas=3 minAvailable=2 servers=3"},
		{5, 5, 5, "replicas=5 minAvailable=3 servers=5"},
		{1, 5, 5, "replicas=5 minAvailable=3 servers=1"},
		{1, 1, 1, "replicas=1 minAvailable=0 servers=1"},
	} {
		w.o.Tenant.Spec.Etcd.Members = step.desired
		w.setMembers(step.replicas, step.voting)
		api, minAvailable := w.o.Deployments[APIServer], 0
		p := w.step()
		if p.Status.Etcd.MembersInUse != api.EtcdServers {
			t.Errorf("%+v: membersInUse is %d before the API servers have left %d", step, p.Status.Etcd.MembersInUse, api.EtcdServers)
		}
		for _, object := range p.Objects {
			if b, ok := object.(*policyv1.PodDisruptionBudget); ok && b.Name == Etcd {
				minAvailable = b.Spec.MinAvailable.IntValue()
			}
		}
		api.EtcdServers = CountEtcdServers(templatesOf(p)[APIServer].Spec)
		w.o.Deployments[APIServer] = api
		got := fmt.Sprintf("replicas=%d minAvailable=%d servers=%d", *w.o.Etcd.Spec.Replicas, minAvailable, api.EtcdServers)
		if got != step.want || w.o.EtcdHash != hash || p.Restart != nil || len(p.Issue) > 0 {
			t.Fatalf("%+v: got %s\n%s", step, got, describe(p))
		}
	}
}

func TestRolloutWaitsForMembership(t *testing.T) {
	w := servingWorld(3)
	w.setMembers(3, 3)
	w.o.Pods[1].Hash = "outdated"
	if w.step().Restart == nil {
		t.Fatal("an outdated member is not restarted")
	}
	w.o.Tenant.Spec.Etcd.Members = 5
	if r := w.step().Restart; r != nil {
		t.Errorf("%s is restarted during a scale-up", r.Pod)
	}
	w.o.Pods[1].Ready, w.o.Pods[1].Running = false, false
	if w.step().Restart == nil {
		t.Error("a broken member is not restarted during a scale-up")
	}
	w.o.EtcdCluster.Status.Lock = &v1alpha1.EtcdLock{}
	if r := w.step().Restart; r != nil {
		t.Errorf("%s is restarted during a restore", r.Pod)
	}
}

func TestAllMembersRestartAfterTheirCAIsRegenerated(t *testing.T) {
	for _, ca := range []string{EtcdClientCA, EtcdPeerCA} {
		w := servingWorld(3)
		w.setMembers(3, 3)
		for i := range 3 {
			w.o.Pods[i].Since = w.o.Now
		}
		w.o.Now = w.o.Now.Add(48 * time.Hour)
		w.o.Tenant.Annotations = map[string]string{v1alpha1.RegenerateCredentialsAnnotation: ca}
		delete(w.o.Credentials, ca)
		w.issueAll()
		w.step()
		for i := range 3 {
			r := w.step().Restart
			if r == nil || r.Pod != fmt.Sprint("etcd-", int32(i)) {
				t.Fatalf("new %s: restart %d is %+v", ca, i, r)
			}
			// A restarted member cannot rejoin those with the old CA.
			w.o.Pods[i].Hash, w.o.Pods[i].Ready, w.o.Pods[i].Since = w.o.EtcdHash, false, w.o.Now
			w.o.Function.Members[i].Healthy = false
		}
	}
}

func TestFlagThatDoesNotStartIsRolledBack(t *testing.T) {
	w := servingWorld(1)
	good, member := w.o.EtcdHash, w.o.Pods[0]
	w.o.Tenant.Spec.Etcd.ExtraArgs = []v1alpha1.Arg{{Name: "election-timeout", Value: "1"}}
	if wrong := renderOf(w.o, Config{}).CheckArgs(Etcd); !strings.Contains(wrong, "at least five heartbeats") {
		t.Errorf("a timeout below the heartbeat gives %q", wrong)
	}
	w.o.Tenant.Spec.Etcd.ExtraArgs = []v1alpha1.Arg{{Name: "auto-compaction-mode", Value: "never"}}
	w.o.Preflights = []Pod{{Name: w.step().Preflight.Pod.Name, Completed: true}}
	w.step()
	w.o.Preflights = nil
	if w.o.EtcdHash == good || w.step().Restart == nil {
		t.Fatal("the flag is not rolled out")
	}

	w.o.Pods[0].Hash = w.o.EtcdHash
	w.fail(Etcd, time.Minute, Pod{Waiting: "CrashLoopBackOff", Restarts: 3, Why: "unknown auto-compaction-mode"})
	w.syncEtcdPods()
	w.step()
	if p := w.step(); w.o.EtcdHash != good || p.Restart == nil {
		t.Fatalf("the member does not get the previous template back\n%s", describe(p))
	}

	w.o.Pods[0] = member
	w.syncEtcdPods()
	p := w.step()
	stalled := tenant.FindCondition(p.Status.Conditions, v1alpha1.StalledCondition)
	if w.o.EtcdHash != good || stalled == nil || !strings.Contains(stalled.Message, "unknown auto-compaction-mode") {
		t.Fatalf("the rollback does not last, or its cause is not reported\n%s", describe(p))
	}
	w.o.Tenant.Spec.Etcd.ExtraArgs = nil
	if p := w.step(); !tenant.IsTrue(p.Status.Conditions, v1alpha1.ReadyCondition) || p.Restart != nil {
		t.Errorf("after the flag is removed\n%s", describe(p))
	}
}

func TestAPIServersKeepTheirMembersUntilOneThatStaysIsReady(t *testing.T) {
	w := servingWorld(3)
	w.setMembers(3, 3)
	api := w.o.Deployments[APIServer]
	api.EtcdServers = 3
	w.o.Deployments[APIServer], w.o.Tenant.Spec.Etcd.Members = api, 1
	for ready, want := range map[bool]int{false: 3, true: 1} {
		w.o.Pods[0].Ready, w.o.EtcdCluster.Status.Members[0].Healthy = ready, ready
		if got := datastore.ServerFlags([]datastore.Etcd{etcdOf(w.o, "")})["etcd-servers"]; len(strings.Split(got, ",")) != want {
			t.Errorf("etcd-0 is ready: %t; got %s", ready, got)
		}
	}
}
