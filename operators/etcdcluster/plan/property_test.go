package plan_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/testseed"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

// While a quorum's volumes survive, no sequence of faults, spec changes and operator restarts loses a write or is
// reported as a loss, and the cluster comes to rest with the desired members.
func TestRandomFaultsLoseNoWrite(t *testing.T) {
	for _, seed := range testseed.Corpus(t, 30) {
		run := &randomRun{random: rand.New(rand.NewPCG(seed, 0))}
		if err := run.play(); err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, strings.Join(run.log[max(0, len(run.log)-40):], "\n"))
		}
	}
}

type randomRun struct {
	*world

	random *rand.Rand
	log    []string
}

func (r *randomRun) play() error {
	r.world = newWorld(r.size())
	r.cluster.Spec.Maintenance.ReplaceAfter = &metav1.Duration{Duration: 20 * time.Second}
	for range 3 {
		r.tick()
		r.reconcile(math.MaxInt)
	}
	for range 400 {
		if r.random.IntN(6) == 0 {
			r.disturb()
		}
		if _, err := r.step(r.actionLimit()); err != nil {
			return err
		}
	}
	for i := range r.slots {
		faults["heal"](&r.slots[i])
	}
	for range 2000 {
		if p, err := r.step(math.MaxInt); err != nil || p.AtRest {
			return err
		}
	}
	return fmt.Errorf("the cluster did not come to rest: %+v", r.cluster.Status.Conditions)
}

func (r *randomRun) size() int32 { return []int32{1, 3, 3, 5}[r.random.IntN(4)] }

// actionLimit is negative while the operator is down, and small if it is killed in the middle of a step.
func (r *randomRun) actionLimit() int {
	if r.random.IntN(3) > 0 {
		return math.MaxInt
	}
	r.restartOperator()
	return r.random.IntN(4) - 1
}

func (r *randomRun) step(limit int) (p plan.Plan, err error) {
	if r.tick(); limit >= 0 {
		var actions []plan.Action
		p, actions = r.reconcile(limit)
		for _, a := range actions {
			r.note("%s %s", a.Operation, a.Name)
		}
	}
	if len(r.violations) > 0 {
		return p, fmt.Errorf("%s", r.violations)
	}
	stalled := apimeta.FindStatusCondition(r.cluster.Status.Conditions, v1alpha1.StalledCondition)
	if stalled != nil && stalled.Reason != v1alpha1.NoSpaceReason {
		return p, fmt.Errorf("false alarm: %s", stalled.Message)
	}
	return p, nil
}

func (r *randomRun) note(format string, args ...any) {
	r.log = append(r.log, r.now.Format(time.TimeOnly)+" "+fmt.Sprintf(format, args...))
}

func (r *randomRun) disturb() {
	i := r.random.Int32N(int32(len(r.slots)))
	transient := []string{"kill-pod", "crash", "partition", "lag", "hide"}
	destructive := []string{"delete-claim", "lose-volume", "wipe", "damage", "fill-disk", "node-down"}
	switch kind := r.random.IntN(10); {
	case kind == 0:
		r.desired = r.size()
		r.note("desired %d", r.desired)
	case kind < 3:
		r.inject(transient[r.random.IntN(len(transient))], i)
	case kind < 6 && r.survivesLossOf(i):
		r.inject(destructive[r.random.IntN(len(destructive))], i)
	default:
		for i := range r.slots {
			faults["heal"](&r.slots[i])
		}
		r.note("heal")
	}
}

func (r *randomRun) inject(fault string, i int32) {
	if r.slots[i].claim != nil {
		faults[fault](&r.slots[i])
		r.note("%s %d", fault, i)
	}
}

// survivesLossOf reports whether a quorum of voters has intact volumes without the given ordinal.
func (r *randomRun) survivesLossOf(i int32) bool {
	_, quorum := r.votersWith(func(m plan.Member) bool {
		s := &r.slots[ordinalOf(m)]
		return ordinalOf(m) != i && s.disk.memberID == m.ID && !s.disk.damaged && !s.disk.full && !s.node.Down &&
			!s.claim.Terminating
	})
	return quorum
}
