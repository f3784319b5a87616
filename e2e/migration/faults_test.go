package migration

import (
	"context"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/migration/rig"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

const (
	budget = 3 * time.Second
	outage = 700 * time.Millisecond
)

// fault strikes once after each step. It ends before the next step, which meets whatever has not recovered yet.
type fault func(r *rig.Rig, m *rig.Migration, step rig.Step)

func interrupt(links []*rig.Link, fail func(*rig.Link), meanwhile func()) {
	for _, link := range links {
		fail(link)
	}
	time.Sleep(outage)
	meanwhile()
	for _, link := range links {
		link.Heal()
	}
}

var faults = map[string]fault{
	"None": func(*rig.Rig, *rig.Migration, rig.Step) {},
	// What the agent has sent arrives after its successor has started.
	"AgentKilled": func(r *rig.Rig, m *rig.Migration, _ rig.Step) {
		interrupt(r.AgentLinks, (*rig.Link).Stall, func() {
			m.Agent.Kill()
			m.Agent.Start()
		})
	},
	// An agent on a lost node is replaced, and wakes up after the cutover with changes in its buffers.
	"AgentReplaced": func(_ *rig.Rig, m *rig.Migration, step rig.Step) {
		if step != rig.Ready && step != rig.Fenced {
			return
		}
		old, after := m.Agent, m.After
		old.Signal(syscall.SIGSTOP)
		m.Agent, m.Client = m.StartAgent()
		m.After = func(step rig.Step) {
			if after(step); step == rig.Routed {
				time.Sleep(outage)
				old.Signal(syscall.SIGCONT)
			}
		}
	},
	"GatewayKilled": func(r *rig.Rig, _ *rig.Migration, step rig.Step) {
		// The replicas take turns, and the one without the route is the more interesting.
		g := r.Gateways[len(step)%2]
		if step == rig.HalfRouted {
			g = r.Gateways[1]
		}
		g.Kill()
		time.Sleep(outage)
		g.Start()
	},
	"LinksCut": func(r *rig.Rig, _ *rig.Migration, _ rig.Step) {
		interrupt(slices.Concat(r.AgentLinks, r.GatewayLinks), (*rig.Link).Cut, func() {})
	},
	"OperatorStalled": func(*rig.Rig, *rig.Migration, rig.Step) { time.Sleep(budget + outage) },
}

var kinds = map[string]agentapi.MigrateOptions{
	"Hot":      {Seed: true},
	"Split":    {Seed: true, Migration: agentapi.Migration{Prefix: pods}},
	"Imported": {},
}

func TestFaultsInEveryStep(t *testing.T) {
	for kind, options := range kinds {
		for name, strike := range faults {
			t.Run(kind+"/"+name, func(t *testing.T) {
				t.Parallel()
				r := rig.New(t, true)
				m := &rig.Migration{
					From: r.StartEtcd(etcdtest.Options{}), To: r.StartEtcd(etcdtest.Options{}), Options: options, Budget: budget,
				}
				rig.Fill(t, m.From.Client, pods+"old/", 300, 1000)
				r.StartGateways(m.From)
				migrateUnderLoad(t, r, m, "forward", strike)
				if name == "None" && kind == "Hot" && m.Attempts == 1 && m.Seal.MinRevision != 0 {
					t.Error("the target is not exact")
				}
				migrateUnderLoad(t, r, m.Rollback(), "rollback", strike)
			})
		}
	}
}

func migrateUnderLoad(t *testing.T, r *rig.Rig, m *rig.Migration, name string, strike fault) {
	struck := map[rig.Step]bool{}
	m.After = func(step rig.Step) {
		if !struck[step] {
			struck[step] = true
			strike(r, m, step)
		}
	}
	w := startWorkload(t, r, name)
	w.awaitWrites()
	r.Start(m)
	m.Cutover()
	w.finish(m)
	m.Agent.Kill()
}

// The operator stays away until each replica serves writes again. The workload checks that none is lost or forked.
func TestPauseEndsWithoutTheOperator(t *testing.T) {
	for _, death := range []rig.Step{rig.Sealed, rig.HalfCommitted, rig.Committed, rig.HalfRouted} {
		t.Run(string(death), func(t *testing.T) {
			t.Parallel()
			r := rig.New(t, false)
			m := &rig.Migration{
				From: r.StartEtcd(etcdtest.Options{}), To: r.StartEtcd(etcdtest.Options{}), Options: kinds["Split"], Budget: budget,
			}
			r.StartGateways(m.From)
			die := func(r *rig.Rig, m *rig.Migration, step rig.Step) {
				if step != death {
					return
				}
				home := m.From
				if step == rig.HalfRouted {
					home = m.To
				}
				awaitWritesTo(t, r, home)
				r.Gateways[1].Kill()
				r.Gateways[1].Start()
				awaitWritesTo(t, r, home)
			}
			migrateUnderLoad(t, r, m, "forward", die)
			migrateUnderLoad(t, r, m.Rollback(), "rollback", die)
		})
	}
}

// awaitWritesTo writes through each replica, and checks which cluster has responded.
func awaitWritesTo(t *testing.T, r *rig.Rig, home *rig.Etcd) {
	ctx, cancel := context.WithTimeout(t.Context(), etcdtest.Timeout)
	defer cancel()
	want, err := home.Client.Get(ctx, pods)
	rig.Must(t, err)
	for _, url := range r.GatewayURLs() {
		got, err := r.Client(url).Put(ctx, pods+"probe", "")
		if rig.Must(t, err); got.Header.ClusterId != want.Header.ClusterId {
			t.Fatalf("the replica at %s has written to the wrong cluster", url)
		}
	}
}
