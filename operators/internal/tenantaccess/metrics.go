package tenantaccess

import (
	"context"
	"strings"

	clientmetrics "k8s.io/client-go/tools/metrics"
	_ "sigs.k8s.io/controller-runtime/pkg/metrics" // It registers the counter that is wrapped.

	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func init() { clientmetrics.RequestResult = fleetCounter{clientmetrics.RequestResult} }

// fleetCounter reports all tenants as one host in rest_client_requests_total, because its series are never deleted.
type fleetCounter struct{ next clientmetrics.ResultMetric }

func (c fleetCounter) Increment(ctx context.Context, code, method, host string) {
	if strings.HasPrefix(host, plan.APIServer+".") && strings.Contains(host, ".svc:") {
		host = "tenants"
	}
	c.next.Increment(ctx, code, method, host)
}
