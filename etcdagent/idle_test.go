package etcdagent_test

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/metapilot/metapilot/etcdagent/backup"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func (r *rig) deltas() int {
	names, err := filepath.Glob(filepath.Join(r.options.Storage.Dir, "deltas", "*"))
	must(r.t, err)
	return len(names)
}

// startIdle returns an agent that has stored its snapshot and one change.
func startIdle(t *testing.T, interval time.Duration) (*rig, *runningAgent) {
	r := newRig(t, etcdtest.Options{})
	r.options.IdleInterval = interval
	agent := r.startAgent()
	agent.catchUp()
	revision := r.put("/registry/pods/default/web", "first")
	agent.waitFor(func(s backup.Status) bool { return s.Revision == revision })
	agent.catchUp()
	return r, agent
}

func TestRoutineChangesAloneCauseNoUpload(t *testing.T) {
	t.Parallel()
	r, agent := startIdle(t, time.Hour)
	stored, deltas := agent.Status().Revision, r.deltas()
	for _, key := range []string{
		"/registry/leases/kube-system/kube-scheduler", "/registry/masterleases/10.0.0.1", "/registry/events/default/e",
		"/registry/configmaps/kube-system/metapilot-canary", "compact_rev_key",
	} {
		r.put(key, "routine")
		if status := agent.catchUp(); status.Revision != stored || r.deltas() != deltas {
			t.Fatalf("%s has caused an upload: %+v", key, status)
		}
	}
	for _, key := range []string{"/registry/configmaps/kube-system/metapilot-canary-2", "/registry/leases.example.org/a", "other"} {
		revision := r.put(key, "matters")
		agent.catchUp()
		r.wantRestored(restore.Request{}, revision)
	}
}

func TestHeldChangesAreStoredWhenTheStreamEnds(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*rig, *runningAgent){
		"the agent stops": func(_ *rig, a *runningAgent) { a.stop() },
		"etcd dies":       func(r *rig, _ *runningAgent) { r.etcd.Members[0].Kill() },
	} {
		t.Run(name, func(t *testing.T) {
			r, agent := startIdle(t, time.Hour)
			revision := r.put("/registry/leases/kube-node-lease/a", "renewed")
			until := agent.catchUp().BackedUpUntil
			end(r, agent)
			agent.waitFor(func(s backup.Status) bool { return s.Revision == revision })
			if result, err := r.verify(restore.Request{}); err != nil || result.Revision != revision || result.DataTime.Before(until) {
				t.Errorf("got %+v, %v, want revision %d until %s", result, err, revision, until)
			}
		})
	}
}

func TestRestoreToARecentTimeWaitsForTheIdleUpload(t *testing.T) {
	t.Parallel()
	r, agent := startIdle(t, 5*time.Second)
	revision := r.put("/registry/leases/kube-node-lease/a", "renewed")
	agent.catchUp()
	r.wantRestored(restore.Request{Time: time.Now()}, revision)
}

func TestSnapshotDoesNotWaitForHeldChanges(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.options.IdleInterval, r.options.Schedule = time.Hour, "@every 2s"
	agent := r.startAgent()
	agent.catchUp()
	for i := range 2 {
		revision := r.put("/registry/leases/kube-node-lease/a", fmt.Sprint(i))
		agent.waitFor(func(s backup.Status) bool { return s.LastSnapshot.Revision == revision })
	}
}
