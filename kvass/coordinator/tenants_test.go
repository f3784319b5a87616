package coordinator

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/metapilot/metapilot/kvass/internal/jobfiles"
)

func (w *world) writeTenant(t *testing.T, n int, secret string) string {
	t.Helper()
	path := filepath.Join(w.folder, fmt.Sprintf("tc-%d.yml", n))
	text := fmt.Sprintf("scrape_configs: [{job_name: tc-%d/others, bearer_token: %s, static_configs: [{targets: ['127.0.1.%[1]d:1']}]}]", n, secret)
	if err := os.WriteFile(path, []byte(jobfiles.TenantHeader+text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestTenantsReachOnlyTheirShardDespiteATypo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t, "a", "b")
		w.kept = filepath.Join(w.folder, "kept")
		w.now(connect)
		w.configure(t, "scrape_config_files: [tc-*.yml]")
		first := w.writeTenant(t, 1, "old")
		ctx, stop := context.WithCancel(t.Context())
		c, _ := w.coordinate(ctx, t)
		time.Sleep(time.Minute)
		synctest.Wait() // A reload is due now, and must not see a half-written file.

		w.configure(t, "global: {scrape_interval: 5 s}")
		w.writeTenant(t, 1, "renewed")
		w.writeTenant(t, 2, "renewed")
		time.Sleep(time.Minute)
		w.now(func(n *node) {
			if len(n.files) != 1 || !strings.Contains(fmt.Sprint(n.files), "renewed") {
				t.Errorf("a shard got %v, want the current file of one tenant", n.files)
			}
		})
		if got := testutil.ToFloat64(c.metrics.configErrors.WithLabelValues("main")); got != 1 {
			t.Errorf("config_errors is %v", got)
		}

		stop()
		if err := os.Remove(first); err != nil {
			t.Fatal(err)
		}
		w.writeTenant(t, 3, "new")
		w.coordinate(t.Context(), t)
		time.Sleep(20 * time.Second)
		if got := w.jobs(); !maps.Equal(got, map[string]int{"tc-2/others": 1, "tc-3/others": 1}) {
			t.Errorf("after a restart, targets by job are %v", got)
		}
	})
}
