package main

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/internal/testing/monitoringtest"
	"github.com/metapilot/metapilot/scaler"
)

func TestAlertsAndDashboardAskForWhatIsExported(t *testing.T) {
	monitoringtest.Check(t, "cluster-scaler", metrics.Registry.(prometheus.Collector), scaler.HeldChanges(nil, nil))
}
