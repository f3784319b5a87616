package estimate

import (
	"log/slog"
	"testing"

	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
)

func TestClassesWithoutTargetsAreDropped(t *testing.T) {
	e := New(t.Context(), slog.New(slog.DiscardHandler), Options{AtOnce: 1})
	for id := range uint64(2000) {
		e.classes[id] = &class{}
	}
	e.prune([]discovery.Target{{Class: 7}})
	if len(e.classes) != 1 || e.classes[7] == nil {
		t.Errorf("%d classes are left, want only that of the target", len(e.classes))
	}
}
