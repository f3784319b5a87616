package compat

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/metapilot/metapilot/etcdagent/migrate"
	"github.com/metapilot/metapilot/etcdagent/seed"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// The databases of one source, of a target that is to get all keys and lags behind, and of the sealed target of a split.
const (
	migrationSourceFile  = "migration/source.db.gz"
	replayingTargetFile  = "migration/replaying.db.gz"
	sealedTargetFile     = "migration/sealed.db.gz"
	replayingID, splitID = "replaying", "split"
)

// migration is a running agent.
type migration struct {
	*agentapi.Client
	t       *testing.T
	options migrate.Options
	stop    func()
}

func startMigration(id, prefix string, source, target etcd) migration {
	t := source.t
	ca, err := pki.NewAuthority("agent", time.Now(), 24*time.Hour)
	must(t, err)
	dir, pair := etcdtest.IssueDir(t, ca, agentapi.ServerName)
	m := migration{t: t, options: migrate.Options{
		Migration: agentapi.Migration{ID: id, Prefix: prefix, Source: source.access(), Target: target.access()},
		Server:    agentapi.Server{Listen: etcdtest.Address(t), TLSDir: dir}, Seed: true, ScratchDir: t.TempDir(),
	}}
	m.Client, err = agentapi.NewClient("https://"+m.options.Server.Listen, ca.Cert, pair.Cert, pair.Key)
	must(t, err)
	m.stop = background(t, func(ctx context.Context) error {
		_, err := migrate.Run(ctx, m.options, quiet)
		return err
	})
	return m
}

func (m migration) await(phases ...agentapi.MigratePhase) (status agentapi.MigrateStatus) {
	m.t.Helper()
	etcdtest.Eventually(m.t, func(ctx context.Context) (err error) {
		if status, err = m.MigrateStatus(ctx); err == nil && !slices.Contains(phases, status.Phase) {
			err = fmt.Errorf("the status is %s, want one of the phases %s", compact(status), phases)
		}
		return err
	})
	return status
}

func (m migration) seed(target etcd) {
	m.await(agentapi.MigrateAwaitingSeed)
	server := m.options.Server
	target.seed(seed.Options{
		From: agentapi.FromPrepare, PrepareURL: "https://" + server.Listen, TLSDir: server.TLSDir, RestoreID: m.options.ID,
	})
	m.await(agentapi.MigrateReady)
}

func (m migration) seal() (seal agentapi.Seal) {
	m.t.Helper()
	etcdtest.Eventually(m.t, func(ctx context.Context) (err error) {
		seal, err = m.Seal(ctx, "cutover")
		return err
	})
	return seal
}

func recordMigrations(t *testing.T, r release) {
	source, replaying, sealed := newEtcd(t, "source").start(), newEtcd(t, "replaying").start(), newEtcd(t, "sealed").start()
	source.writeFirstKeys()
	whole, split := startMigration(replayingID, "", source, replaying), startMigration(splitID, eventKeys, source, sealed)
	whole.seed(replaying)
	split.seed(sealed)
	split.seal()
	whole.stop()
	split.stop()
	source.writeLaterKeys()
	r.write(t, migrationSourceFile, source.database())
	r.write(t, replayingTargetFile, replaying.database())
	r.write(t, sealedTargetFile, sealed.database())
}

func migrationFacts(t *testing.T, r release) []string {
	source := r.read(t, migrationSourceFile)
	return append(replayFacts(t, source, r.read(t, replayingTargetFile)), splitFacts(t, source, r.read(t, sealedTargetFile))...)
}

// replayFacts lets an agent catch up and seal. The target must keep the source's revisions, so that watches resume.
func replayFacts(t *testing.T, sourceDatabase, targetDatabase []byte) []string {
	source, target := restoreEtcd(t, "source", sourceDatabase), restoreEtcd(t, "target", targetDatabase)
	m := startMigration(replayingID, "", source, target)
	m.await(agentapi.MigrateReady)
	seal, status := m.seal(), m.await(agentapi.MigrateSealed)
	return append(target.contentFacts("replaying target", true),
		jsonFacts(t, "replaying", map[string]any{"exact": status.Exact, "notice": status.Notice, "seal": seal})...)
}

// splitFacts lets an agent find the seal, and then deletes the moved keys from the source, which the seal has to allow.
func splitFacts(t *testing.T, sourceDatabase, targetDatabase []byte) []string {
	source, target := restoreEtcd(t, "source", sourceDatabase), restoreEtcd(t, "target", targetDatabase)
	m := startMigration(splitID, eventKeys, source, target)
	status := m.await(agentapi.MigrateSealed, agentapi.MigrateReady)
	m.stop()
	result, err := migrate.Cleanup(t.Context(), agentapi.CleanupOptions{Migration: m.options.Migration}, quiet)
	if err != nil {
		t.Log("cleaning up:", err)
	}
	return slices.Concat(target.contentFacts("split target", true), source.contentFacts("split source", true),
		jsonFacts(t, "split", map[string]any{"seal": status.Seal, "deletedKeys": result.Keys}))
}

func TestMigrationBreaksAreReported(t *testing.T) {
	t.Parallel()
	r := newest(t)
	released, source := lines(r.read(t, "migration.txt")), r.read(t, migrationSourceFile)
	broken := append(replayFacts(t, source, withoutField(t, r.read(t, replayingTargetFile), "exact")),
		splitFacts(t, source, withoutField(t, r.read(t, sealedTargetFile), "fence"))...)
	for _, want := range []string{"replaying.exact = true", "split.seal.fence", "split.deletedKeys"} {
		mustReport(t, lost(released, broken), want)
	}
}
