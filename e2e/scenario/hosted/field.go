package hosted

import (
	"context"
	"encoding/json"
	"strings"

	"k8s.io/client-go/util/jsonpath"
)

// Field evaluates a JSONPath template on the TenantCluster, as kubectl does. Polling with kubectl itself would take a
// core from the tenant.
func (tc *Tenant) Field(ctx context.Context, template string) (string, error) {
	raw, err := tc.Client.RESTClient().Get().
		AbsPath("/apis/metapilot.io/v1alpha1/namespaces", tc.Namespace, "tenantclusters", tc.Name).DoRaw(ctx)
	if err != nil {
		return "", err
	}
	var object any
	if err := json.Unmarshal(raw, &object); err != nil {
		return "", err
	}
	path := jsonpath.New("field").AllowMissingKeys(true)
	if err := path.Parse(template); err != nil {
		return "", err
	}
	var out strings.Builder
	err = path.Execute(&out, object)
	return out.String(), err
}
