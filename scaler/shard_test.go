package scaler_test

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/twoshards"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/notify"
)

// shardedWorld has two scalers, each with a source of its own. Every resize counts as a disruption.
type shardedWorld struct {
	*slowWorld            // the default shard
	labeled    *slowWorld // the other one

	ledgerDown atomic.Bool
	// The first write of each shard to the budget ledger waits for the other's, so both decide from the same version.
	contenders sync.WaitGroup
}

func TestTwoShards(t *testing.T) {
	t.Parallel()
	env := startAPIServer(t, "scalingpolicies", "workloadprofiles")
	c := clocktesting.NewFakePassiveClock(fakeStart())
	first := newWorldWithoutScaler(t, env.Config, c)
	first.sizeInTemplate = true
	second := *first
	second.meter = newMeter(c)
	first.shard, second.shard = twoshards.New(actuator.Owner, &v1alpha1.TenantCluster{}, scaler.ShardRules())
	w := &shardedWorld{slowWorld: &slowWorld{first, c}, labeled: &slowWorld{&second, c}}
	w.fleetPolicy(t, "{moves: {count: 1, within: 1h}}")
	exports, otherExports := withExports(t, first), withExports(t, &second)
	for _, one := range []*world{first, &second} {
		one.shard.Intercept = w.interceptLedger()
		one.start()
	}
	t.Run("the disruption budget holds, and a rescue needs no ledger", w.keepsTheBudget)
	t.Run("a moved tenant continues with one writer", w.movesATenant)
	t.Run("only the default shard does the work for the whole fleet", func(t *testing.T) {
		eventually(t, func() string { return unlike(true, w.shard.Writes("/scalingpolicies/") > 0) })
		w.labeled.mustNotWrite(t, "/scalingpolicies/")
		exports.centre.awaits(t, notify.Done, "default/moved/kube-apiserver", 1)
		eventually(t, func() string { return unlike(true, exports.hours.HasWaiters()) })
		if otherExports.hours.HasWaiters() {
			t.Error("both shards schedule FleetReports")
		}
		otherExports.centre.mu.Lock()
		defer otherExports.centre.mu.Unlock()
		if came := otherExports.centre.came; len(came) > 0 {
			t.Errorf("the labeled shard sent the CloudEvents %v", came)
		}
	})
}

// withExports makes a scaler schedule reports, and send CloudEvents to a receiver of its own.
func withExports(t *testing.T, of *world) *tellingWorld {
	t.Helper()
	receiver := &centre{has: map[string]notify.Event{}, came: map[string]int{}}
	w := &tellingWorld{of, receiver, clocktesting.NewFakeClock(time.Now())}
	w.export(t)
	return w
}

func (w *shardedWorld) interceptLedger() func(*http.Request) error {
	w.contenders.Add(1)
	arrived := sync.OnceFunc(w.contenders.Done)
	var read atomic.Bool
	return func(r *http.Request) error {
		switch {
		case strings.HasSuffix(r.URL.Path, "/leases/cluster-scaler-budget"):
			if read.Store(true); w.ledgerDown.Load() {
				return errors.New("the ledger is down")
			}
		case strings.HasSuffix(r.URL.Path, "/leases") && r.Method == http.MethodPost && read.Load():
			arrived()
			return await(r, w.contenders.Wait)
		}
		return nil
	}
}

// await runs wait for as long as the request lasts.
func await(r *http.Request, wait func()) error {
	done := make(chan struct{})
	go func() { wait(); close(done) }()
	select {
	case <-done:
		return nil
	case <-r.Context().Done():
		return r.Context().Err()
	}
}

func (w *world) mustNotWrite(t *testing.T, path string) {
	t.Helper()
	if n := w.shard.Writes(path); n > 0 {
		t.Errorf("the wrong shard wrote %d times to %s", n, path)
	}
}

func (w *shardedWorld) moveToLabeled(t *testing.T, tc *tenant) {
	t.Helper()
	w.edit(t, tc.TenantCluster, func() { tc.Labels = map[string]string{twoshards.Label: "a"} })
}

func (w *shardedWorld) keepsTheBudget(t *testing.T) {
	left, right := w.limitedTenantOf(t, "left"), w.limitedTenantOf(t, "right")
	w.moveToLabeled(t, right)
	w.scalerOf(t, "left", "{}")
	w.scalerOf(t, "right", "{}")
	w.looks(t, left.apiServer, 1)
	w.labeled.looks(t, right.apiServer, 1)
	w.meter.starves(left.apiServer, "120m", "200Mi")
	w.labeled.meter.starves(right.apiServer, "120m", "200Mi")
	eventually(t, func() string {
		var got []string
		for _, name := range []string{"left", "right"} {
			for _, r := range w.records(t, name) {
				if r.Spec.Disruptive {
					got = append(got, "disrupted")
				}
			}
			if held := w.status(t, name, "kube-apiserver").Held; held != nil && held.Guard == "fleet-budget" {
				got = append(got, "held")
			}
		}
		if slices.Sort(got); slices.Index(got, "held") != 1 {
			return fmt.Sprintf("the tenants are %v, want one disrupted and the other held", got)
		}
		return ""
	})

	w.ledgerDown.Store(true)
	defer w.ledgerDown.Store(false)
	w.kills(t, right.etcd)
	w.awaitLimit(t, right, "etcd", "768Mi")
	w.labeled.mustNotWrite(t, "/tenantclusters/left")
	w.labeled.mustNotWrite(t, "/clusterscalers/left")
	w.mustNotWrite(t, "/tenantclusters/right")
}

func (w *shardedWorld) movesATenant(t *testing.T) {
	tc := w.tenantOf(t, "moved")
	w.scalerOf(t, "moved", "{}")
	w.kills(t, tc.etcd)
	w.awaitLimit(t, tc, "etcd", "768Mi")
	w.labeled.mustNotWrite(t, "/moved")

	w.moveToLabeled(t, tc)
	w.labeled.looks(t, tc.etcd, 2)
	written, observed := w.shard.Writes("/moved"), w.meter.looked(tc.etcd)
	w.kills(t, tc.apiServer)
	w.awaitLimit(t, tc, "kube-apiserver", "1536Mi")
	w.awaitRecord(t, "moved", v1alpha1.DecisionUp, 2)
	w.awaitLimit(t, tc, "etcd", "768Mi")
	if records := w.records(t, "moved"); len(records) != 2 {
		t.Errorf("two OOM kills led to%s", words(records))
	}
	if w.shard.Writes("/moved") != written || w.meter.looked(tc.etcd) != observed {
		t.Error("the first shard still works on the tenant after the move")
	}
}
