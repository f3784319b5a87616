package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"

	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// etcdutlCommand makes this binary run the code of "etcdutl snapshot restore" in a process of its own.
	etcdutlCommand = "etcdutl-snapshot-restore"
	peerURL        = "http://127.0.0.1:2380"
)

func etcdutlRestore(path, dataDir string) error {
	return snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
		SnapshotPath: path, OutputDataDir: dataDir, Name: "default", PeerURLs: []string{peerURL},
		InitialCluster: "default=" + peerURL, RevisionBump: 1_000_000_000, MarkCompacted: true,
	})
}

func (t *trial) measureRestores(ctx context.Context) error {
	wantHash, err := t.source.contentHash(ctx)
	if err = errors.Join(err, t.stopBackup()); err != nil {
		return err
	}
	backup, err := restore.Open(t.storage)
	if err != nil {
		return err
	}
	snapshotFile := t.Path("exported.db")
	defer os.Remove(snapshotFile)
	result, err := backup.Export(ctx, restore.Request{}, snapshotFile)
	if err != nil {
		return err
	}
	live, err := t.source.liveBytes(ctx, result.Revision)
	if err != nil {
		return err
	}
	t.sizeRatio = float64(result.SizeBytes) / float64(live)
	for range t.options.rounds {
		if err := t.restoreBothWays(ctx, snapshotFile, wantHash); err != nil {
			return err
		}
	}
	return nil
}

// restoreBothWays times a restore with etcdutl and one with the agent, and checks the agent's result against a hash.
func (t *trial) restoreBothWays(ctx context.Context, snapshotFile, wantHash string) error {
	dir := t.Path("restored")
	defer os.RemoveAll(dir)
	self, err := os.Executable()
	if err = errors.Join(err, os.Mkdir(dir, 0o700)); err != nil {
		return err
	}
	syscall.Sync() // Flush earlier writes, so that neither restore has to wait for them.
	seconds, err := timeCommand(ctx, self, etcdutlCommand, snapshotFile, filepath.Join(dir, "etcdutl"))
	if err != nil {
		return err
	}
	t.etcdutlSeconds = append(t.etcdutlSeconds, seconds)
	syscall.Sync()
	dataDir := filepath.Join(dir, "data")
	if err := t.prepareAndSeed(ctx, dir, dataDir); err != nil {
		return err
	}
	restored, err := t.startEtcd(ctx, dataDir)
	if err != nil {
		return err
	}
	defer restored.stop()
	got, err := restored.contentHash(ctx)
	if err == nil && got != wantHash {
		t.mismatches++
	}
	return err
}

func (t *trial) prepareAndSeed(ctx context.Context, scratchDir, dataDir string) error {
	server, api, err := t.newServer()
	if err != nil {
		return err
	}
	start := time.Now()
	prepare, err := t.startAgent(restoreLimit, agentapi.PrepareOptions{Storage: t.storage, Server: server, ScratchDir: scratchDir}.Args())
	if err != nil {
		return err
	}
	defer prepare.Kill()
	err = awaitProcess(ctx, prepare, "prepare", func(ctx context.Context) bool {
		result, _ := api.Result(ctx)
		return result.Done
	})
	if err != nil {
		return err
	}
	prepared := time.Now()
	err = t.runAgent(ctx, agentapi.SeedOptions{
		From: agentapi.FromPrepare, PrepareURL: "https://" + server.Listen, TLSDir: t.Dir,
		RestoreID: "bench", DataDir: dataDir, Name: "default", PeerURL: peerURL,
	}.Args())
	t.seedSeconds = append(t.seedSeconds, time.Since(prepared).Seconds())
	t.restoreSeconds = append(t.restoreSeconds, time.Since(start).Seconds())
	return err
}

func timeCommand(ctx context.Context, binary string, args ...string) (float64, error) {
	start := time.Now()
	if out, err := exec.CommandContext(ctx, binary, args...).CombinedOutput(); err != nil {
		return 0, fmt.Errorf("%s: %w\n%s", args[0], err, out)
	}
	return time.Since(start).Seconds(), nil
}
