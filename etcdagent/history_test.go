package etcdagent_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"filippo.io/age"

	"github.com/metapilot/metapilot/etcdagent/backup"
	"github.com/metapilot/metapilot/etcdagent/prepare"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func (r *rig) storedFiles(pattern string) []string {
	r.t.Helper()
	files, err := filepath.Glob(filepath.Join(r.options.Storage.Dir, pattern))
	if err != nil || len(files) == 0 {
		r.t.Fatalf("no object matches %s: %v", pattern, err)
	}
	return files
}

func TestHistoryDistinguishesLossFromRetention(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.options.Chains = 4
	agent := r.startAgent()
	agent.catchUp()
	var revisions []int64
	for i := range 4 {
		revisions = append(revisions, r.put("key", fmt.Sprint(i)))
		agent.catchUp()
		agent.snapshot(fmt.Sprint(i))
	}
	pruned := agent.waitFor(func(s backup.Status) bool { return s.OldestRevision == revisions[0] }).History
	if !pruned.Retained.Since.Equal(pruned.Chains[0].Time) {
		t.Fatalf("retention does not account for the start of %+v", pruned)
	}
	last := r.put("key", "last")
	agent.catchUp()
	wantRange := func(oldest int64) {
		t.Helper()
		history := agent.waitFor(func(s backup.Status) bool { return s.OldestRevision == oldest && s.Revision == last }).History
		if history.Retained != pruned.Retained {
			t.Errorf("a loss counts as retention: %+v", history)
		}
		for revision := oldest; revision <= last; revision++ {
			r.wantRestored(restore.Request{Revision: revision}, revision)
		}
	}

	agent.stop()
	must(t, os.Remove(r.storedFiles(fmt.Sprintf("deltas/*_%019d_%019d_*", revisions[2], revisions[2]))[0]))
	agent = r.startAgent()
	wantRange(revisions[2])

	for _, file := range r.storedFiles("snapshots/*.snapshot") { // The running agent has to notice this.
		must(t, os.Remove(file))
	}
	wantRange(last)
}

func TestKeyRotationWithPublicKeys(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.encrypt()
	old, oldErr := age.GenerateX25519Identity()
	next, nextErr := age.GenerateX25519Identity()
	must(t, errors.Join(oldErr, nextErr))
	backUp := func(keys string) (int64, *agentapi.History) {
		writeFile(t, r.options.Storage.KeyFile, keys)
		agent := r.startAgent()
		defer agent.stop()
		agent.catchUp()
		revision := r.put("key", keys)
		r.put("key", "later")
		return revision, agent.catchUp().History
	}
	before, _ := backUp(old.Recipient().String())
	after, history := backUp(fmt.Sprint(next.Recipient(), "\n", old.Recipient()))
	if len(history.Chains) != 2 || history.Chains[0].KeyID != agentapi.KeyID(old.Recipient().String()) ||
		history.Chains[1].KeyID != agentapi.KeyID(next.Recipient().String()) {
		t.Fatalf("got the history %+v, want a chain for each key", history)
	}
	writeFile(t, r.options.Storage.KeyFile, fmt.Sprint(next, "\n", old))
	r.wantRestored(restore.Request{Revision: before}, before)
	r.wantRestored(restore.Request{Revision: after}, after)

	writeFile(t, r.options.Storage.KeyFile, next.Recipient().String())
	if chains := r.chains(); chains[0].Problem == nil || chains[0].Problem.Reason != agentapi.ReasonWrongKey || chains[1].Problem != nil {
		t.Errorf("got the chains %+v, want WrongKey for the first only", chains)
	}
	drill := prepare.Options{Storage: r.options.Storage, Owner: r.options.Owner, ScratchDir: t.TempDir(), Drill: true}
	if result, err := prepare.Run(t.Context(), drill, logger(t)); err != nil || !result.ChecksumsOnly || result.Revision != after+1 {
		t.Fatalf("the drill without a private key returned %+v, %v", result, err)
	}
	deltas := r.storedFiles("deltas/*.delta")
	must(t, os.Truncate(deltas[len(deltas)-1], 100))
	_, err := prepare.Run(t.Context(), drill, logger(t))
	wantReason(t, err, agentapi.ReasonTruncated)
}
