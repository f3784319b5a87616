package compat

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/etcdagent/backup"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const backupFolder, backupOwner = "backups", "released"

func newAgeKey(t *testing.T) string {
	key, err := age.GenerateX25519Identity()
	must(t, err)
	return key.String() + "\n"
}

// backupStorage locates the plain backup, or the encrypted one.
func backupStorage(folder, prefix string) agentapi.Storage {
	storage := agentapi.Storage{Dir: folder, Prefix: prefix}
	if prefix == "encrypted" {
		storage.KeyFile = filepath.Join(folder, "key.txt")
	}
	return storage
}

// startBackup runs an agent, and returns a function that waits until all writes so far are stored.
func startBackup(e etcd, storage agentapi.Storage, bundleFile string) (agent *backup.Agent, catchUp, stop func()) {
	agent, err := backup.New(backup.Options{
		Storage: storage, Owner: backupOwner, Cluster: "fleet/released", Endpoints: e.Endpoints(), BundleFile: bundleFile,
		ScratchDir: e.t.TempDir(), DeltaInterval: 50 * time.Millisecond, HashInterval: time.Nanosecond,
	}, quiet)
	must(e.t, err)
	return agent, func() {
		now := time.Now()
		awaitStatus(e.t, agent.Status, func(s backup.Status) bool { return s.BackedUpUntil.After(now) && s.Refusal == nil })
	}, background(e.t, agent.Run)
}

// recordBackups stores two chains with deltas, in clear and encrypted. The encrypted ones have the tenant's bundle.
func recordBackups(t *testing.T, r release) {
	r.write(t, backupFolder+"/key.txt", []byte("# This key protects only test data.\n"+newAgeKey(t)))
	for _, prefix := range []string{"plain", "encrypted"} {
		e := newEtcd(t, "source").start()
		agent, catchUp, stop := startBackup(e, backupStorage(r.path(backupFolder), prefix), r.path(tenantBundleFile))
		catchUp()
		e.writeFirstKeys()
		catchUp()
		agent.RequestSnapshot("second")
		awaitStatus(t, agent.Status, func(s backup.Status) bool { return s.HandledRequest == "second" })
		e.writeLaterKeys()
		catchUp()
		stop()
		r.write(t, backupFolder+"/"+prefix+"-source.db.gz", e.database())
	}
}

func backupFacts(t *testing.T, r release) (facts []string) {
	for _, prefix := range []string{"plain", "encrypted"} {
		storage := backupStorage(copyBackups(t, r), prefix)
		facts = slices.Concat(facts, chainFacts(t, r, storage), continuedFacts(t, r, storage))
	}
	return facts
}

func copyBackups(t *testing.T, r release) string {
	folder := t.TempDir()
	must(t, os.CopyFS(folder, os.DirFS(r.path(backupFolder))))
	return folder
}

// chainFacts lists the chains, reads the bundle, and restores every revision.
func chainFacts(t *testing.T, r release, storage agentapi.Storage) []string {
	b, err := restore.Open(storage)
	must(t, err)
	chains, err := b.List(t.Context())
	must(t, err)
	facts := jsonFacts(t, storage.Prefix+".chains", chains)
	if storage.KeyFile != "" {
		bundle, _, err := b.Bundle(t.Context(), restore.Request{Owner: backupOwner})
		same := bytes.Equal(bundle, r.read(t, tenantBundleFile))
		facts = append(facts, fmt.Sprintf("%s: has the bundle: %t, error %v", storage.Prefix, same, err))
	}
	for revision := chains[0].Revision; revision <= chains[len(chains)-1].LastRevision; revision++ {
		facts = append(facts, revisionFacts(t, b, storage.Prefix, revision)...)
	}
	return facts
}

// revisionFacts describes what an etcd serves after a restore to a revision.
func revisionFacts(t *testing.T, b *restore.Backup, prefix string, revision int64) []string {
	path, file := fmt.Sprintf("%s at revision %d", prefix, revision), filepath.Join(t.TempDir(), "db")
	result, err := b.Restore(t.Context(), restore.Request{Owner: backupOwner, Revision: revision}, file)
	if err != nil {
		t.Logf("restoring %s: %v", path, err)
		return nil
	}
	database, err := os.ReadFile(file)
	must(t, err)
	e := restoreEtcd(t, "restored", database)
	defer e.member.Kill()
	return append(e.contentFacts(path, true), fmt.Sprintf("%s: hash %s, verified at %d", path, result.Hash, result.VerifiedRevision))
}

// continuedFacts lets an agent go on with the stored backup, and restores a revision that it has added.
func continuedFacts(t *testing.T, r release, storage agentapi.Storage) []string {
	e := restoreEtcd(t, "source", r.read(t, backupFolder+"/"+storage.Prefix+"-source.db.gz"))
	revision := e.commit(clientv3.OpPut("/continued", "after the upgrade"))
	_, catchUp, stop := startBackup(e, storage, r.path(tenantBundleFile))
	catchUp()
	stop()
	b, err := restore.Open(storage)
	must(t, err)
	// Whether the agent has stored a hash of the new revision before it was stopped is a matter of timing.
	return slices.DeleteFunc(revisionFacts(t, b, storage.Prefix, revision), func(fact string) bool {
		return strings.Contains(fact, "verified at")
	})
}

func TestBackupBreaksAreReported(t *testing.T) {
	r := newest(t)
	storage := backupStorage(copyBackups(t, r), "encrypted")
	deltas, err := filepath.Glob(filepath.Join(storage.Dir, storage.Prefix, "deltas", "*"))
	must(t, err)
	writeFile(t, deltas[len(deltas)-1], []byte("another format"))
	findings := lost(lines(r.read(t, "backup.txt")), chainFacts(t, r, storage))
	mustReport(t, findings, "encrypted at revision 5: "+podKeys+"added")
	if slices.ContainsFunc(findings, func(finding string) bool { return strings.Contains(finding, "encrypted at revision 3") }) {
		t.Errorf("a revision before the damage is reported: %q", findings)
	}
}
