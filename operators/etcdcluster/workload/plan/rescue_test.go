package plan

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestMembersAreResizedWithoutCostingQuorum(t *testing.T) {
	for states, want := range map[string]string{
		"ready stuck ready":   "db-1",
		"stuck unready ready": "",
		"stuck ending ready":  "",
		"unready stuck stuck": "db-1",
		"ending stuck stuck":  "",
		"ready stuck learner": "",
		"stuck stuck learner": "db-0",
		// A crashed member does not vote, so it waits for no other.
		"ending crashed crashed": "db-1",
		"unready ready crashed":  "db-2",
		// A doubtful member runs, but may lack its size. It may still vote.
		"ready doubtful ready":    "db-1",
		"doubtful doubtful ready": "",
		"doubtful ready unready":  "",
		"doubtful ending ready":   "",
	} {
		o := running("v3.6.14")
		for i, state := range strings.Fields(states) {
			pod := &o.Pods[i]
			pod.Ready, pod.Terminating = state == "ready" || state == "learner", state == "ending"
			if state == "learner" {
				o.Cluster.Status.Members = []v1alpha1.EtcdMember{{Name: pod.Name, Role: "Learner"}}
			}
			pod.Running, pod.Since = state != "crashed", o.Now
			pod.NeedsResize, pod.Stuck = state == "stuck" || state == "crashed" || state == "doubtful", state == "stuck"
			o.Members[pod.Name] = Member{Healthy: state == "ready"}
		}
		if got := Decide(o, config).Restart; got.Restart != want {
			t.Errorf("%s: got %+v, want a restart of %q", states, got, want)
		}
	}
}

func TestAStuckMemberWithADeletedClaimBlocksNoOtherRestart(t *testing.T) {
	o := running("v3.6.14")
	for i := range o.Pods {
		pod := &o.Pods[i]
		pod.Ready, pod.NeedsResize, pod.Running, pod.Stuck = false, true, i == 0, i == 0
	}
	o.DeletedClaims = []string{"db-0"}
	if got := Decide(o, config).Restart; got.Restart != "db-1" {
		t.Errorf("got %+v, want a restart of db-1", got)
	}
}

func TestAStuckMemberIsKeptWhileItIsPinned(t *testing.T) {
	o := running("v3.6.14")
	o.Cluster.Spec.Managed.Members, o.Cluster.Status.Replicas, o.Pods = 1, new(int32(1)), o.Pods[:1]
	deploy(&o)
	pod := &o.Pods[0]
	pod.Ready, pod.NeedsResize, pod.Stuck = false, true, true
	if got := Decide(o, config).Restart; got.Restart != "db-0" {
		t.Errorf("got %+v, want a restart", got)
	}
	pod.Pinned = true
	if got := Decide(o, config).Restart; got.Restart != "" || !strings.Contains(got.Wait, "uncordon") {
		t.Errorf("got %+v, want the pinned member to stay", got)
	}
}

func TestACorrectedSpecReportsTheCordonThatItWaitsFor(t *testing.T) {
	o := running("v3.6.14")
	o.Cluster.Spec.Managed.Members, o.Cluster.Status.Replicas, o.Pods = 1, new(int32(1)), o.Pods[:1]
	deploy(&o)
	pod := &o.Pods[0]
	pod.Ready, pod.Running, pod.Failing, pod.Since, pod.Problem = false, false, true, o.Now.Add(-time.Hour), "invalid value"
	pod.Hash, pod.Pinned = "old", true
	if got := Decide(o, config).Condition.Message; !strings.Contains(got, "invalid value") || !strings.Contains(got, "uncordon") {
		t.Errorf("got %q, want the crash and the cordon", got)
	}
}

func TestARescueWaitsForNoTemplate(t *testing.T) {
	o := running("v3.6.8")
	o.Cluster.Spec.Managed.Resources.Limits.Memory = new(resource.MustParse("1Gi"))
	o.Pods[1].Ready, o.Pods[1].Running, o.Pods[1].NeedsResize = false, false, true
	if got := Decide(o, config).Restart; got.Restart != "db-1" {
		t.Errorf("got %+v, want a restart of db-1", got)
	}
	o.Refusal, o.Pods[1].Admitted = "the claim of db-3 exceeds a quota", true
	if got := Decide(o, config).Restart; got.Restart != "db-1" {
		t.Errorf("got %+v, although only another pod is rejected", got)
	}
	o.Pods[1].Admitted = false
	if got := Decide(o, config).Restart; got.Restart != "" {
		t.Errorf("got %+v, although the replacement would be rejected", got)
	}
}
