package backup

import (
	"crypto/sha256"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
)

// Nothing uploads here, as during an outage.
func TestSpoolIsBoundedAndKeepsEveryRevision(t *testing.T) {
	agent := &Agent{options: Options{ScratchDir: t.TempDir()}, log: slog.New(slog.DiscardHandler)}
	r := &streamer{session: &session{Agent: agent, store: &store.Store{}}, spool: newSpool(), digest: sha256.New()}
	var err error
	for revision := int64(1); err == nil && revision < 1000; revision++ {
		if err = r.startRevision(revision, time.Now()); err == nil {
			r.segment.rawBytes += maxSegmentBytes / 4
			err = r.endDelta()
		}
	}
	if !errors.Is(err, errRestart) {
		t.Fatalf("got %v, want the end of the watch", err)
	}
	r.flush(format.Position{})
	var deltas []store.Delta
	for c := range r.spool.uploads {
		if c.close(); c.segment != nil {
			deltas = append(deltas, c.segment.delta)
		}
	}
	want := int64(1 + 4*(maxSpooledUploads-1)) // Only the first is cut before it is full.
	if _, reached := store.Contiguous(deltas, 0); len(deltas) != maxSpooledUploads || reached != want || r.position.Revision != want {
		t.Errorf("%d deltas reach revision %d of %d, want %d", len(deltas), reached, r.position.Revision, want)
	}
}
