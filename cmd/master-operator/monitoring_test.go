package main

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/internal/testing/monitoringtest"
)

func TestAlertsAndDashboardAskForWhatIsExported(t *testing.T) {
	monitoringtest.Check(t, "master-operator", metrics.Registry.(prometheus.Collector))
}
