package web_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/kvass/coordinator"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/estimate"
	"github.com/metapilot/metapilot/kvass/coordinator/shards"
	"github.com/metapilot/metapilot/kvass/coordinator/web"
)

// TestAllIsWellOnlyWhereAllIsFound: targets of a service discovery that is not known are missing among those that are counted.
func TestAllIsWellOnlyWhereAllIsFound(t *testing.T) {
	for kind, want := range map[string]string{
		"static_configs": `<p class="verdict">All 0 targets are scraped`,
		"own_sd_configs": `<p class="verdict warn">All 0 discovered targets are scraped`,
	} {
		synctest.Test(t, func(t *testing.T) {
			folder := t.TempDir()
			list, file := filepath.Join(folder, "shards.yml"), filepath.Join(folder, "prometheus.yml")
			for path, text := range map[string]string{list: "shards: [{name: a}]", file: fmt.Sprintf("scrape_configs: [{job_name: a, %s: []}]", kind)} {
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			log, registry := slog.New(slog.DiscardHandler), prometheus.NewRegistry()
			found, err := discovery.New(t.Context(), log, registry, discovery.RemovalDelay{})
			if err != nil {
				t.Fatal(err)
			}
			c := coordinator.New(coordinator.Options{Look: time.Second}, coordinator.Deps{
				Discovery: found, Estimator: estimate.New(t.Context(), log, estimate.Options{}), Shards: shards.Static{Path: list}, Log: log, Registry: registry,
			})
			if err := c.Follow(t.Context(), file); err != nil {
				t.Fatal(err)
			}
			go found.Run(t.Context())
			go c.Run(t.Context())
			time.Sleep(time.Minute)
			page := httptest.NewRecorder()
			web.Handler(c, registry, func(next http.Handler) http.Handler { return next }).ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/", nil))
			if !strings.Contains(page.Body.String(), want) {
				t.Errorf("with %s there is no %s in %s", kind, want, page.Body)
			}
		})
	}
}
