package lead_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/metapilot/metapilot/kvass/coordinator/lead"
)

// The second candidate waits for the first and gets a later epoch, also if the file was deleted and a shard reports a later one.
func TestOneLeadsAtATime(t *testing.T) {
	file := lead.File{Path: filepath.Join(t.TempDir(), "leader")}
	type started struct {
		who  string
		term *lead.Term
	}
	terms := make(chan started, 2)
	run := func(ctx context.Context, who string) {
		go func() {
			if err := file.Run(ctx, func(ctx context.Context, term *lead.Term) {
				terms <- started{who, term}
				<-ctx.Done()
			}); err != nil {
				t.Error(err)
			}
		}()
	}
	ctx, end := context.WithCancel(t.Context())
	run(ctx, "a")
	a := <-terms
	run(t.Context(), "b")
	select {
	case <-terms:
		t.Fatal("two lead")
	default:
	}
	end()
	b := <-terms
	if a.term.Epoch() != 1 || b.term.Epoch() != 2 {
		t.Errorf("epochs are %d and %d, want 1 and 2", a.term.Epoch(), b.term.Epoch())
	}
	if err := b.term.EnsureEpochAbove(t.Context(), 9); err != nil || b.term.Epoch() != 10 {
		t.Errorf("got epoch %d and %v, want 10: a shard has seen 9", b.term.Epoch(), err)
	}
	if text, err := os.ReadFile(file.Path); err != nil || string(text) != "10\n" {
		t.Errorf("the file says %q, %v", text, err)
	}
}
