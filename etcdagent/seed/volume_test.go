package seed

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/require"
)

var must = require.NoError

// oldVolume has 100 MiB of old data in a sparse file.
func oldVolume(t *testing.T) (Options, volume, string) {
	o := Options{
		From: agentapi.FromEmpty, RestoreID: "id", DataDir: filepath.Join(t.TempDir(), "data"),
		Name: "etcd-0", PeerURL: "http://127.0.0.1:2380",
	}
	old := filepath.Join(o.DataDir, "member", "old")
	must(t, os.MkdirAll(filepath.Dir(old), 0o700))
	must(t, os.WriteFile(old, nil, 0o600))
	must(t, os.Truncate(old, 100<<20))
	return o, newVolume(o.DataDir, o.RestoreID), old
}

func setCapacity(t *testing.T, bytes int64) {
	original := freeBytes
	t.Cleanup(func() { freeBytes = original })
	freeBytes = func(dir string) int64 { return bytes - size(dir) }
}

func TestInterruptedSeedIsCompleted(t *testing.T) {
	setCapacity(t, 1<<30)
	for steps := range 4 {
		o, v, _ := oldVolume(t)
		staged, err := stage(t.Context(), o, v)
		must(t, err)
		if steps == 0 {
			must(t, os.Remove(filepath.Join(v.staging, markerName)))
		}
		if steps >= 2 {
			must(t, os.Rename(v.data, v.old))
		}
		if steps >= 3 {
			must(t, os.Rename(v.staging, v.data))
		}
		if v.changed() != (steps >= 2) {
			t.Errorf("after %d steps, changed is %t", steps, v.changed())
		}
		result, err := Run(t.Context(), o, slog.New(slog.DiscardHandler))
		must(t, err)
		kept := result.KeptOldData && exists(filepath.Join(v.old, "member", "old"))
		if _, done := v.readMarker(v.data); !done || !kept || exists(v.staging) || result.ClusterID != staged.ClusterID {
			t.Errorf("after %d steps: done %t, kept %t, %+v", steps, done, kept, result)
		}
	}
}

func TestOldDataIsDiscardedOnlyIfThatIsEnough(t *testing.T) {
	o, v, old := oldVolume(t)
	setCapacity(t, etcdnames.MinWALBytes-1)
	result, err := Run(t.Context(), o, slog.New(slog.DiscardHandler))
	if err == nil || agentapi.AsRefusal(err).Reason != agentapi.ReasonNoSpace || result.VolumeChanged || !exists(old) {
		t.Fatalf("on a volume that is too small: %+v, %v", result, err)
	}
	setCapacity(t, etcdnames.MinWALBytes+1<<20)
	if must(t, v.makeSpace(0)); !v.changed() {
		t.Error("the data was discarded, but the volume is reported as unchanged")
	}
	result, err = Run(t.Context(), o, slog.New(slog.DiscardHandler))
	if err != nil || result.KeptOldData || exists(v.discarded) {
		t.Fatalf("on a volume that fits one of the two: %+v, %v", result, err)
	}
}

func TestDryRunFindsAVolumeWithoutSpaceForTheCopy(t *testing.T) {
	o, _, _ := oldVolume(t)
	setCapacity(t, etcdnames.MinWALBytes+1<<20)
	for _, dryRun := range []bool{true, false} {
		o.From, o.DryRun = agentapi.FromSurvivor, dryRun
		_, err := Run(t.Context(), o, slog.New(slog.DiscardHandler))
		if err == nil || agentapi.AsRefusal(err).Reason != agentapi.ReasonNoSpace {
			t.Errorf("dry run %t: got %v, want %s", dryRun, err, agentapi.ReasonNoSpace)
		}
	}
}

// Any source that is not recognized would otherwise seed an empty database.
func TestInvalidOptionsLeaveTheOldData(t *testing.T) {
	for name, change := range map[string]func(*Options){
		"no source":     func(o *Options) { o.From = "" },
		"misspelled":    func(o *Options) { o.From = "Survivor" },
		"no restore ID": func(o *Options) { o.RestoreID = "" },
	} {
		o, _, old := oldVolume(t)
		change(&o)
		_, err := Run(t.Context(), o, slog.New(slog.DiscardHandler))
		if err == nil || agentapi.AsRefusal(err).Reason != agentapi.ReasonInvalidConfig || !exists(old) {
			t.Errorf("%s: got %v, and kept the data=%t", name, err, exists(old))
		}
	}
}
