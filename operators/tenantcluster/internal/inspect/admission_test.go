package inspect

import (
	"context"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
)

// A hanging webhook with failurePolicy Ignore admits everything, but so slowly that the last dry run times out.
func TestTimeoutKeepsOnlyTheFindingAboutItsKind(t *testing.T) {
	for kind, wantKept := range map[string]bool{"pods": false, "Deployments": false, "ReplicaSets": true} {
		api := fake.NewClientset()
		api.PrependReactor("create", "replicasets", func(clienttesting.Action) (bool, runtime.Object, error) {
			return true, nil, context.DeadlineExceeded
		})
		tenant := Tenant{API: api, Previous: finding.Inspection{PodsBlocked: `the admission webhook "a" fails for ` + kind}}
		if got := tenant.podsBlocked(t.Context()); (got != "") != wantKept {
			t.Errorf("after a finding about %s: %q", kind, got)
		}
	}
}
