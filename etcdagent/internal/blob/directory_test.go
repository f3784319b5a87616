package blob

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/metapilot/metapilot/internal/testing/require"
)

func TestDirectoryKeepsOnlyTheFirstCompleteWrite(t *testing.T) {
	d := directory{t.TempDir()}
	broken := io.MultiReader(strings.NewReader("a part"), iotest.ErrReader(io.ErrUnexpectedEOF))
	if err := d.Put(t.Context(), "heads/1", broken, -1); err == nil {
		t.Error("an interrupted write succeeded")
	}
	require.NoError(t, d.Put(t.Context(), "heads/1", strings.NewReader("first"), -1))
	if err := d.Put(t.Context(), "heads/1", strings.NewReader("the second"), -1); !errors.Is(err, fs.ErrExist) {
		t.Errorf("a second write returned %v", err)
	}
	if got, err := d.List(t.Context(), "heads", "", ""); !slices.Equal(got, []Object{{"1", int64(len("first"))}}) {
		t.Errorf("the directory has %v, %v", got, err)
	}
}

func TestDirectoryKeepsALargeObjectWholeForItsReader(t *testing.T) {
	const size = 100 << 20
	d := directory{t.TempDir()}
	require.NoError(t, d.Put(t.Context(), "snapshot", bytes.NewReader(make([]byte, size)), size))
	reader, err := d.Get(t.Context(), "snapshot")
	require.NoError(t, err)
	defer reader.Close()
	_, err = d.Delete(t.Context(), []string{"snapshot"})
	require.NoError(t, err)
	if n, err := io.Copy(io.Discard, reader); n != size {
		t.Errorf("read %d bytes and %v, want %d", n, err, size)
	}
}

func TestDirectorySweepsOnlyAbandonedWrites(t *testing.T) {
	d, limit := directory{t.TempDir()}, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, age := range map[string]time.Duration{
		partialPrefix + "abandoned": time.Hour, partialPrefix + "running": -time.Hour, "stored": time.Hour,
	} {
		path := filepath.Join(d.root, name)
		require.NoError(t, os.WriteFile(path, nil, 0o600), os.Chtimes(path, time.Time{}, limit.Add(-age)))
	}
	require.NoError(t, d.Sweep(t.Context(), ".", limit))
	if got, err := d.List(t.Context(), ".", "", ""); !slices.Equal(got, []Object{{Name: partialPrefix + "running"}, {Name: "stored"}}) {
		t.Errorf("the directory has %v, %v", got, err)
	}
}
