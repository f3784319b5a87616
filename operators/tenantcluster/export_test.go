package tenantcluster

import (
	"testing"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// InstallSizingPolicy applies the chart's admission policy.
func InstallSizingPolicy(t *testing.T, c client.Client, config *rest.Config) {
	(&sizerFixture{T: t, c: c}).installPolicy(config)
}
