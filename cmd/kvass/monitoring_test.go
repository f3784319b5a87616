package main

import (
	"log/slog"
	"net/http"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/internal/testing/monitoringtest"
	"github.com/metapilot/metapilot/kvass/coordinator"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
)

func TestAlertsAndDashboardAskForWhatIsExported(t *testing.T) {
	registry := prometheus.NewRegistry()
	coordinator.New(coordinator.Options{}, coordinator.Deps{HTTP: http.DefaultClient, Log: slog.New(slog.DiscardHandler), Registry: registry})
	if _, err := discovery.New(t.Context(), slog.New(slog.DiscardHandler), registry, discovery.RemovalDelay{}); err != nil {
		t.Fatal(err)
	}
	monitoringtest.Check(t, "kvass", registry)
}
