package compat

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/etcdagent/mirror"
	"github.com/metapilot/metapilot/etcdagent/seed"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// The databases of a source and of its standby, which lags behind.
const mirrorSourceFile, standbyFile = "mirror/source.db.gz", "mirror/standby.db.gz"

// startMirror returns once the agent leads, and the standby has all of the source's writes.
func startMirror(source, standby etcd) (agent *mirror.Agent, stop func()) {
	agent, err := mirror.New(agentapi.MirrorOptions{
		ID: "released", Source: source.access(), Target: standby.access(), Prefixes: []string{eventKeys, podKeys},
	}, quiet)
	must(source.t, err)
	stop, now := background(source.t, agent.Run), time.Now()
	awaitStatus(source.t, agent.Status, func(s agentapi.MirrorStatus) bool {
		return s.Leader && s.Complete && s.SyncedUntil.After(now)
	})
	return agent, stop
}

func recordMirror(t *testing.T, r release) {
	source := newEtcd(t, "source").start()
	standby := newEtcd(t, "standby").seed(seed.Options{
		From: agentapi.FromEmpty, RestoreID: "mirror", MinRevision: agentapi.MirrorHeadroom,
	})
	source.writeFirstKeys()
	_, stop := startMirror(source, standby)
	stop()
	source.writeLaterKeys()
	r.write(t, mirrorSourceFile, source.database())
	r.write(t, standbyFile, standby.database())
}

func mirrorFacts(t *testing.T, r release) []string {
	return promotedFacts(t, r.read(t, mirrorSourceFile), r.read(t, standbyFile))
}

// promotedFacts lets an agent take over, go on from the checkpoints without a new copy, and promote the standby.
func promotedFacts(t *testing.T, sourceDatabase, standbyDatabase []byte) []string {
	standby := restoreEtcd(t, "standby", standbyDatabase)
	agent, _ := startMirror(restoreEtcd(t, "source", sourceDatabase), standby)
	copied := agent.Status().CopiedKeys
	agent.Promote(false)
	status := awaitStatus(t, agent.Status, func(s agentapi.MirrorStatus) bool { return s.Promoted })
	return append(standby.contentFacts("standby", false), jsonFacts(t, "mirror", map[string]any{
		"copiedKeys": copied, "revision": status.Revision, "aboveSource": status.TargetRevision > agentapi.MirrorHeadroom,
	})...)
}

func TestMirrorBreaksAreReported(t *testing.T) {
	t.Parallel()
	r := newest(t)
	broken := promotedFacts(t, r.read(t, mirrorSourceFile), withoutField(t, r.read(t, standbyFile), "revision"))
	mustReport(t, lost(lines(r.read(t, "mirror.txt")), broken), "mirror.copiedKeys = 0")
}
