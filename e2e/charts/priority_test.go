package charts

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	flowcontrolv1 "k8s.io/api/flowcontrol/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
)

// flowSchemaOf returns the FlowSchema into which the API server classifies a request, which need not succeed.
func (f installation) flowSchemaOf(account, method, path string) string {
	config := rest.CopyConfig(f.config)
	config.Impersonate.UserName = "system:serviceaccount:" + systemNamespace + ":" + account
	c, err := rest.HTTPClientFor(config)
	f.must(err)
	request, err := http.NewRequestWithContext(f.Context(), method, strings.TrimSuffix(config.Host, "/")+path, http.NoBody)
	f.must(err)
	response, err := c.Do(request)
	f.must(err)
	f.must(response.Body.Close())
	var schemas flowcontrolv1.FlowSchemaList
	f.must(f.admin.List(f.Context(), &schemas))
	for _, schema := range schemas.Items {
		if string(schema.UID) == response.Header.Get(flowcontrolv1.ResponseHeaderMatchedFlowSchemaUID) {
			return schema.Name
		}
	}
	return ""
}

func TestResizesDoNotShareAFlowWithCreations(t *testing.T) {
	f := newInstallation(t)
	f.installValues("{images: {repository: a}, apiPriority: {enabled: true}}")
	const (
		tenant = "/apis/metapilot.io/v1alpha1/namespaces/other/tenantclusters/a"
		leases = "/apis/coordination.k8s.io/v1/namespaces/metapilot-system/leases"
	)
	for _, tc := range []struct{ account, method, path, want string }{
		{"cluster-scaler", http.MethodPost, "/apis/metapilot.io/v1alpha1/namespaces/other/scalingrecords", "metapilot-resize"},
		{"cluster-scaler", http.MethodPatch, tenant, "metapilot-resize"},
		{"master-operator", http.MethodPost, "/api/v1/namespaces/other/pods?dryRun=All", "metapilot-resize"},
		{"master-operator", http.MethodPatch, "/api/v1/namespaces/other", "metapilot-resize"},
		{"master-operator", http.MethodPatch, "/api/v1/namespaces/other/pods/etcd-0/resize", "metapilot-resize"},
		{"workload-recommender", http.MethodPut, leases + "/workload-recommender", "metapilot-leases"},
		{"master-operator", http.MethodPost, "/api/v1/namespaces/other/secrets", "service-accounts"},
		{"master-operator", http.MethodPatch, "/apis/apps/v1/namespaces/other/deployments/a", "service-accounts"},
		{"master-operator", http.MethodPatch, tenant + "/status", "service-accounts"},
		{"cluster-scaler", http.MethodGet, "/api/v1/pods", "service-accounts"},
	} {
		var got string
		err := wait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, 30*time.Second, true, func(context.Context) (bool, error) {
			got = f.flowSchemaOf(tc.account, tc.method, tc.path)
			return got == tc.want, nil
		})
		if err != nil {
			t.Errorf("%s %s by %s has the FlowSchema %q, want %q", tc.method, tc.path, tc.account, got, tc.want)
		}
	}
}
