package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/internal/process"
	"github.com/metapilot/metapilot/e2e/metacluster/cgroup"
	"github.com/metapilot/metapilot/e2e/scenario/s3server"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// trial measures backup and restore at one database size. It holds the processes and collects the results.
type trial struct {
	*workspace
	options options
	size    int
	s3      *s3server.Server
	storage agentapi.Storage
	source  *member

	schedule string
	backup   *process.Process
	api      *agentapi.Client

	rssMiB, rpoSeconds, sizeRatio               float64
	putRatesWithAgent, putRatesWithoutAgent     []float64
	restoreSeconds, seedSeconds, etcdutlSeconds []float64
	mismatches                                  int
}

func measureAgent(ctx context.Context, o options) (_ []bench.Row, err error) {
	defer func() { err = errors.Join(err, cgroup.Remove(agentCgroups, 10*time.Second)) }()
	group, err := process.NewGroup()
	if err != nil {
		return nil, err
	}
	defer group.Close()
	w, err := newWorkspace(ctx, group)
	if err != nil {
		return nil, err
	}
	w.backupDir, err = os.MkdirTemp(o.backupDir, "bench-etcd-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(w.backupDir)
	s3, err := s3server.Start(ctx, filepath.Join(w.backupDir, "s3"), "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer s3.Stop()
	var trials []*trial
	for i, size := range o.sizes {
		t := &trial{workspace: w, options: o, size: size, s3: s3, storage: s3.Storage(fmt.Sprint("trial-", i))}
		t.storage.KeyFile = w.keyFile
		if err := t.run(ctx); err != nil {
			return nil, fmt.Errorf("at %d MiB: %w", size, err)
		}
		trials = append(trials, t)
	}
	t := &trial{workspace: w, options: o, size: o.latencySize, s3: s3, storage: s3.Storage("impact")}
	t.storage.KeyFile = w.keyFile
	impact, err := t.measureImpact(ctx)
	return append(agentRows(trials), impact...), err
}

func (t *trial) run(ctx context.Context) (err error) {
	dataDir := t.Path("source")
	defer os.RemoveAll(dataDir)
	t.source, err = t.startEtcd(ctx, dataDir)
	if err != nil {
		return err
	}
	defer t.source.stop()
	defer func() { err = errors.Join(err, t.stopBackup()) }()
	fill := func(ctx context.Context) error { return t.source.fill(ctx, t.size<<20) }
	for _, step := range []struct {
		name string
		run  func(context.Context) error
	}{
		{"filling etcd", fill}, {"first snapshot", t.startBackup}, {"write throughput", t.measureThroughput},
		{"bucket outage", t.writeDuringOutage}, {"snapshot under writes", t.snapshotUnderWrites}, {"restore", t.measureRestores},
	} {
		fmt.Fprintf(os.Stderr, "%d MiB: %s\n", t.size, step.name)
		if err := step.run(ctx); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	return nil
}

func (t *trial) startBackup(ctx context.Context) (err error) {
	o := agentapi.BackupOptions{
		Storage: t.storage, Owner: "bench", Endpoints: []string{t.source.url}, ScratchDir: t.Dir, Chains: 1,
		DeltaInterval: deltaInterval, IdleInterval: idleInterval, Schedule: t.schedule,
	}
	o.Server, t.api, err = t.newServer()
	if err != nil {
		return err
	}
	t.backup, err = t.startAgent(backupLimit, o.Args())
	if err != nil {
		return err
	}
	return t.catchUp(ctx)
}

func (t *trial) stopBackup() error {
	if t.backup == nil {
		return nil
	}
	peak, err := t.backup.PeakMiB()
	t.backup.Kill()
	t.backup, t.rssMiB = nil, max(t.rssMiB, peak)
	return err
}

func (t *trial) awaitStatus(ctx context.Context, what string, done func(agentapi.BackupStatus) bool) error {
	return awaitProcess(ctx, t.backup, what, func(ctx context.Context) bool {
		status, err := t.api.Status(ctx)
		return err == nil && done(status)
	})
}

func (t *trial) catchUp(ctx context.Context) error {
	now := time.Now()
	return t.awaitStatus(ctx, "the backup to catch up", func(s agentapi.BackupStatus) bool {
		return s.BackedUpUntil.After(now) && time.Since(s.BackedUpUntil) < 2*time.Second
	})
}

// sampleRPO records the age of the backup until stop is called.
func (t *trial) sampleRPO(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
			if status, err := t.api.Status(ctx); err == nil {
				t.rpoSeconds = max(t.rpoSeconds, time.Since(status.BackedUpUntil).Seconds())
			}
		}
	}()
	return func() { cancel(); <-done }
}

// measureThroughput alternates runs with and without the agent, so that changing load on the machine affects both.
func (t *trial) measureThroughput(ctx context.Context) error {
	for range t.options.rounds {
		stop := t.sampleRPO(ctx)
		withAgent, err := t.source.throughput(ctx, t.options.writeDuration)
		stop()
		if err = errors.Join(err, t.stopBackup()); err != nil {
			return err
		}
		withoutAgent, err := t.source.throughput(ctx, t.options.writeDuration)
		if err = errors.Join(err, t.startBackup(ctx)); err != nil {
			return err
		}
		t.putRatesWithAgent, t.putRatesWithoutAgent = append(t.putRatesWithAgent, withAgent), append(t.putRatesWithoutAgent, withoutAgent)
	}
	return nil
}

// writeDuringOutage rewrites a quarter of the data while S3 hangs. That counts for peak memory, but not for the RPO.
func (t *trial) writeDuringOutage(ctx context.Context) error {
	t.s3.Freeze()
	err := t.source.rewriteQuarter(ctx, t.size<<20)
	time.Sleep(t.options.writeDuration)
	t.s3.Thaw()
	return errors.Join(err, t.catchUp(ctx))
}

// snapshotUnderWrites takes a snapshot under write load, which also leaves deltas for the restore to replay.
func (t *trial) snapshotUnderWrites(ctx context.Context) error {
	defer t.sampleRPO(ctx)()
	if err := t.api.RequestSnapshot(ctx, "bench"); err != nil {
		return err
	}
	if _, err := t.source.throughput(ctx, t.options.writeDuration); err != nil {
		return err
	}
	return errors.Join(
		t.awaitStatus(ctx, "the snapshot", func(s agentapi.BackupStatus) bool { return s.HandledRequest == "bench" }),
		t.catchUp(ctx),
	)
}

func agentRows(trials []*trial) []bench.Row {
	last, mismatches, rpo := trials[len(trials)-1], 0, 0.0
	var memory []bench.Row
	var peak float64
	for _, t := range trials {
		mismatches, rpo, peak = mismatches+t.mismatches, max(rpo, t.rpoSeconds), max(peak, t.rssMiB)
		memory = append(memory, bench.AtMost(fmt.Sprintf("agent_rss_mib_at_%d_mib", t.size), "MiB", t.rssMiB, 128,
			"peak RSS of the backup agent over snapshots, write load and a bucket outage"))
	}
	withAgent, withoutAgent := bench.Median(last.putRatesWithAgent), bench.Median(last.putRatesWithoutAgent)
	throughput := bench.AtLeast("backup_write_throughput_ratio", "ratio", withAgent/withoutAgent, 0.9, fmt.Sprintf(
		"%.0f puts/s with the agent and %.0f without; %d writers, and all processes share the machine", withAgent, withoutAgent, writers))
	ours, seed, etcdutl := bench.Median(last.restoreSeconds), bench.Median(last.seedSeconds), bench.Median(last.etcdutlSeconds)
	return append([]bench.Row{
		bench.AtMost("restore_hash_mismatches", "restores", float64(mismatches), 0,
			"restored clusters whose keys, values, revisions or leases differ from the source's"),
		bench.AtMost("backup_rpo_seconds", "s", rpo, 5, "highest age of backedUpUntil under write load and during a snapshot"),
		bench.AtMost("restore_time_ratio", "ratio", ours/etcdutl, 1.5, fmt.Sprintf("%d MiB: prepare (S3, decryption, "+
			"replay, hashes) and seed take %.2f s; etcdutl takes %.2f s from a local file", last.size, ours, etcdutl)),
		bench.Plain("restore_downtime_ratio", "ratio", seed/etcdutl,
			fmt.Sprintf("seed alone (%.2f s), which is the part during which etcd is stopped", seed)),
		bench.AtMost("restored_over_live_size", "ratio", last.sizeRatio, 1.2,
			"the restored database over the source after a compaction and a defragmentation; a quarter was rewritten"),
		throughput,
		bench.AtMost("agent_rss_mib", "MiB", peak, 128, "the highest of the following rows"),
	}, memory...)
}
