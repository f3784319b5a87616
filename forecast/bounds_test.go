package forecast

import (
	"testing"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/simulate"
)

func TestProposalForEtcdDoesNotTightenADedicatedEtcd(t *testing.T) {
	for podsHas, proposed := range map[int64]int{2 << 30: 1, 16 << 30: 0, 0: 0} {
		s := newBoundSearch(nil, nil, nil)
		s.cells["fleet"] = "eu-1/general"
		s.add(&simulate.Bound{Namespace: "fleet", Component: "etcd", Which: "max", Resource: model.Memory, Has: 2 << 30, Wants: 3 << 30})
		s.add(&simulate.Bound{Namespace: "fleet", Component: "etcd-pods", Which: "max", Resource: model.Memory, Has: podsHas})
		s.skipMixedBounds()
		if got := s.blocking["eu-1/general"]; len(got) != proposed || len(s.skipped) != 1-proposed {
			t.Errorf("with a maximum of %d for etcd-pods, it proposes %v and skips %v", podsHas, got, s.skipped)
		}
	}
}
