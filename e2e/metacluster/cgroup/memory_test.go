package cgroup_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/metapilot/metapilot/e2e/metacluster/cgroup"
)

func TestMemoryLimit(t *testing.T) {
	for name, tc := range map[string]struct {
		file, text string
		want       int64 // 0 for an error
	}{
		"v1":            {"memory.limit_in_bytes", "67108864\n", 64 << 20},
		"v1 unlimited":  {"memory.limit_in_bytes", "9223372036854771712\n", cgroup.Unlimited},
		"v2":            {"memory.max", "67108864\n", 64 << 20},
		"v2 unlimited":  {"memory.max", "max\n", cgroup.Unlimited},
		"not a number":  {"memory.max", "\n", 0},
		"no controller": {"cpu.max", "max 100000\n", 0},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, tc.file), []byte(tc.text), 0o600); err != nil {
				t.Fatal(err)
			}
			if got, err := cgroup.MemoryLimit(dir); got != tc.want || (err != nil) != (tc.want == 0) {
				t.Errorf("got %d, %v; want %d", got, err, tc.want)
			}
		})
	}
}
