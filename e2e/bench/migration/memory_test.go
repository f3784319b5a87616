package migration

import (
	"flag"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/migration/rig"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

var dataMiB = flag.Int("data", 512, "MiB of data with which the agent's memory is measured")

const (
	valueBytes                    = 8 << 10
	backlogWrites, backlogWriters = 10_000, 50
)

var largeEtcd = etcdtest.Options{Flags: []string{"--quota-backend-bytes=17179869184", "--election-timeout=1000"}}

func measureMemory(t *testing.T) (rows []bench.Row) {
	r := rig.New(t, false)
	source := r.StartEtcd(largeEtcd)
	rig.Fill(t, source.Client, podPrefix, *dataMiB<<20/valueBytes, valueBytes)
	rig.Fill(t, source.Client, fillerPrefix, *extraKeys, fillerBytes)
	for _, seed := range []bool{false, true} {
		m := &rig.Migration{From: source, To: r.StartEtcd(largeEtcd)}
		m.Options.Seed = seed
		start := time.Now()
		r.Start(m)
		name, how := "api_copy", "copied through the API"
		if seed {
			name, how = "seeded", "seeded from a snapshot"
		}
		how = fmt.Sprintf("%d MiB in values of 8 KiB and %d further keys, %s and verified in %.0f s",
			*dataMiB, *extraKeys, how, time.Since(start).Seconds())
		rows = append(rows, bench.AtMost(name+"_agent_rss_mib", "MiB", m.Agent.PeakMiB(), 128, how))
		if seed {
			rows = append(rows, measureReplay(t, m)...)
		}
		m.Agent.Kill()
		m.To.Wipe()
	}
	return rows
}

// measureReplay times an exact replay from its first revision to its last.
func measureReplay(t *testing.T, m *rig.Migration) []bench.Row {
	m.Agent.Kill()
	start := time.Now()
	var writers sync.WaitGroup
	for w := range backlogWriters {
		writers.Go(func() {
			for range backlogWrites / backlogWriters {
				if _, err := m.From.Client.Put(t.Context(), fmt.Sprint("/backlog/", w), string(make([]byte, 1024))); err != nil {
					t.Error(err)
				}
			}
		})
	}
	writers.Wait()
	written := time.Since(start)
	start = time.Now()
	m.Agent.Start()
	status := m.Await(func(s agentapi.MigrateStatus) bool { return s.AppliedRevision > 0 && s.Lag() == 0 })
	replayRate, writeRate := backlogWrites/time.Since(start).Seconds(), backlogWrites/written.Seconds()
	if !status.Exact {
		t.Errorf("the replay was not exact: %s", status.Notice)
	}
	how := fmt.Sprintf("a backlog of %d puts of 1 KiB, while the agent verifies all keys; %d clients wrote it",
		backlogWrites, backlogWriters)
	row := bench.Plain("replay_revisions_per_second", "1/s", replayRate, how).Beside("source", writeRate)
	row.Aim, row.Holds = ">= source", new(replayRate >= writeRate)
	return []bench.Row{row, bench.Plain("exact_replay_revisions_per_second", "1/s", replayRate, how).Beside("source", writeRate)}
}
