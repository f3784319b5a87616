package exclusive

import (
	"context"
	"testing"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/testing/gatetest"
)

// holders has an object of every name, with that name as its UID.
type holders struct{ client.Reader }

func (holders) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	into.SetUID(types.UID(key.Name))
	return nil
}

func TestClaimsFollowTheGate(t *testing.T) {
	for op, readOnly := range map[disruption.Operation]bool{disruption.Mirror: false, disruption.MirrorSource: true} {
		gatetest.Check(t, op, func(begin gatetest.Begin) bool {
			ec, claim := &v1alpha1.EtcdCluster{}, v1alpha1.EtcdOperationClaim{Kind: "EtcdMirror", UID: "own", ReadOnly: readOnly}
			begin(&v1alpha1.TenantCluster{}, ec)
			other, err := Conflict(t.Context(), holders{}, ec, claim)
			return other == "" && err == nil
		})
	}
	gatetest.Check(t, disruption.Restore, func(begin gatetest.Begin) bool {
		ec := &v1alpha1.EtcdCluster{}
		begin(&v1alpha1.TenantCluster{}, ec)
		others, err := Others(t.Context(), holders{}, ec, "")
		return others.Blocker(disruption.Restore) == "" && err == nil
	}, disruption.Restore) // The scenarios of the restore's plan have that pair.
}
