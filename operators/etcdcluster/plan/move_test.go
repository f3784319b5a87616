package plan_test

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

// requestMove asks for the leader, etcd-0, to be moved.
func requestMove(members int32, request drainapi.Move) *world {
	w := newWorld(members)
	w.run(5 * time.Second)
	w.leader = w.memberAt(0).ID
	request.MemberID, request.PodUID = strconv.FormatUint(w.leader, 16), w.slots[0].pod.UID
	w.cluster.Annotations = map[string]string{drainapi.MoveAnnotation: request.String()}
	w.desired = drainapi.Members(w.cluster, members)
	return w
}

// runMove returns the changes to the membership and the evictions of two minutes, with a new operator in every step.
func runMove(t *testing.T, w *world) string {
	t.Helper()
	var steps []string
	for range 120 {
		w.tick()
		w.restartOperator()
		_, actions := w.reconcile(math.MaxInt)
		for _, a := range actions {
			if a.Operation == plan.EvictPod {
				killPod(&w.slots[0])
			}
			if strings.Contains("EvictPod MoveLeader RemoveMember Promote", string(a.Operation)) {
				steps = append(steps, fmt.Sprint(a.Operation, " ", a.Name))
			}
		}
	}
	if len(w.violations) > 0 {
		t.Errorf("%v after %v", w.violations, steps)
	}
	return strings.Join(steps, ", ")
}

func wantMove(t *testing.T, w *world, want string) {
	t.Helper()
	if got := runMove(t, w); got != want {
		t.Errorf("got %q, want %q\n%s", got, want, w.describe(""))
	}
}

const replaceLeader = "MoveLeader etcd-1, EvictPod etcd-0, RemoveMember etcd-0, Promote etcd-0"

func TestRequestedMoveTakesEffectOnce(t *testing.T) {
	wantMove(t, requestMove(3, drainapi.Move{}), "MoveLeader etcd-1, EvictPod etcd-0")
	wantMove(t, requestMove(3, drainapi.Move{Replace: true}), replaceLeader)
}

func TestRequestedMoveWaitsForHealthAndRollouts(t *testing.T) {
	w := requestMove(3, drainapi.Move{Replace: true})
	w.slots[2].partitioned = true
	wantMove(t, w, "")
	w.slots[2].partitioned, w.rollingOut = false, true
	wantMove(t, w, "")
	w.rollingOut = false
	wantMove(t, w, replaceLeader)
}

func TestRequestedMoveOfAClusterWithAnInvalidSpec(t *testing.T) {
	w := requestMove(3, drainapi.Move{Replace: true})
	w.cluster.Spec = v1alpha1.EtcdClusterSpec{Managed: &v1alpha1.ManagedEtcd{}}
	w.cluster.Status.Conditions = append(w.cluster.Status.Conditions, metav1.Condition{
		Type: v1alpha1.WorkloadReadyCondition, Status: metav1.ConditionFalse, Reason: "InvalidExtraArgs", ObservedGeneration: 1,
	})
	wantMove(t, w, replaceLeader)
	if reason := w.stalledReason(); reason != "InvalidExtraArgs" {
		t.Errorf("the cluster is stalled with %q", reason)
	}
}

func TestRequestedMoveOffADeadNodeNeedsNoEviction(t *testing.T) {
	w := requestMove(3, drainapi.Move{Replace: true})
	w.slots[0].node.Down = true
	wantMove(t, w, "RemoveMember etcd-0, Promote etcd-0")
}

func TestSingleMemberGrowsBeforeItMoves(t *testing.T) {
	wantMove(t, requestMove(1, drainapi.Move{Replace: true}), "")
	w := requestMove(1, drainapi.Move{Replace: true, Grow: true})
	w.rollingOut = true
	wantMove(t, w, "Promote etcd-1, Promote etcd-2, "+replaceLeader)
	w.cluster.Annotations, w.desired = nil, 1
	wantMove(t, w, "RemoveMember etcd-2, MoveLeader etcd-0, RemoveMember etcd-1")
}
