package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"

	"github.com/metapilot/metapilot/internal/contract/drainapi"
)

// wantProtection checks the API servers and the budgets of the plan.
func (w *world) wantProtection(t *testing.T, want string) {
	t.Helper()
	p := Decide(w.o, w.c)
	var got []string
	for _, object := range p.Objects {
		if d, is := object.(*appsv1.Deployment); is && d.Name == APIServer {
			got = append(got, fmt.Sprintf("replicas=%d servers=%d", *d.Spec.Replicas, CountEtcdServers(d.Spec.Template.Spec)))
		}
		if b, is := object.(*policyv1.PodDisruptionBudget); is {
			got = append(got, b.Name+">="+b.Spec.MinAvailable.String())
			for _, unwanted := range p.Unwanted {
				if other, is := unwanted.(*policyv1.PodDisruptionBudget); is && other.Name == b.Name {
					t.Errorf("budget %s is applied and deleted", b.Name)
				}
			}
		}
	}
	if strings.Join(got, " ") != want {
		t.Errorf("got %q, want %q", strings.Join(got, " "), want)
	}
}

func (w *world) apiServerPod() *Pod {
	return &w.o.Pods[slices.IndexFunc(w.o.Pods, func(p Pod) bool { return p.Component == APIServer })]
}

func TestSingleAPIServerIsGuardedAndSurgedUntilItTerminates(t *testing.T) {
	w := newWorld()
	w.run()
	w.wantProtection(t, "replicas=1 servers=1")
	w.apiServerPod().Guarded = true
	w.wantProtection(t, "replicas=1 servers=1 kube-apiserver>=1")
	w.apiServerPod().Surge = true
	w.wantProtection(t, "replicas=2 servers=1 kube-apiserver>=1")
	w.apiServerPod().Terminating = true
	w.wantProtection(t, "replicas=1 servers=1")
	w.c.GuardSinglePods = true
	w.wantProtection(t, "etcd>=1 replicas=1 servers=1 kube-apiserver>=1")
}

func TestGrownEtcdAllowsNoEvictionUntilAPIServersUseAllMembers(t *testing.T) {
	w := servingWorld(1)
	w.setMembers(1, 1)
	use := func(servers int32, hash string) {
		d := w.o.Deployments[APIServer]
		d.EtcdServers, d.Hash = servers, hash
		w.o.Deployments[APIServer] = d
	}
	use(1, w.apiServerPod().Hash)
	w.o.EtcdCluster.Annotations = map[string]string{drainapi.GuardAnnotation: "op"}
	w.wantProtection(t, "etcd>=1 replicas=1 servers=1")

	request := map[string]string{drainapi.MoveAnnotation: drainapi.Move{MemberID: "1", Grow: true}.String()}
	w.o.EtcdCluster.Annotations = request
	w.wantProtection(t, "etcd>=3 replicas=1 servers=1")
	w.setMembers(3, 3)
	w.o.EtcdCluster.Annotations = request
	w.wantProtection(t, "etcd>=3 replicas=1 servers=3")
	use(3, "new")
	w.wantProtection(t, "etcd>=3 replicas=1 servers=3") // The former pod is still there.
	w.apiServerPod().Hash = "new"
	w.wantProtection(t, "etcd>=2 replicas=1 servers=3")
	w.o.EtcdCluster.Annotations = nil
	w.wantProtection(t, "etcd>=2 replicas=1 servers=1")
}
