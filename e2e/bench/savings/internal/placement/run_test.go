package placement

import (
	"fmt"
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

const (
	gi    = 1 << 30
	steps = 100
)

func testConfig() Config {
	return Config{Node: Resources{CPU: 8000, Memory: 16 * gi, Pods: 110, Volumes: 64}, Scored: steps, ScanInterval: 15 * time.Minute}
}

// tenants returns single pods that use and request one core and 1Gi, unless edit changes that.
func tenants(n int, edit func(tenant, step int, s *Sample)) (all []Component) {
	for tenant := range n {
		c := Component{Tenant: fmt.Sprint("tenant-", tenant), Name: "kube-scheduler", Replicas: 1}
		for step := range steps {
			s := Sample{Used: model.Amounts{CPU: 1000, Memory: gi}, Requests: model.Amounts{CPU: 1000, Memory: gi}}
			if edit != nil {
				edit(tenant, step, &s)
			}
			c.Samples = append(c.Samples, s)
		}
		all = append(all, c)
	}
	return all
}

func asEtcd(all []Component) []Component {
	for i := range all {
		all[i].Name, all[i].Replicas, all[i].Etcd = "etcd", 3, true
	}
	return all
}

func TestTheTightestLimitSetsTheNumberOfNodes(t *testing.T) {
	for bound, limit := range map[Resource]int64{CPU: 2000, Memory: 2 * gi, Pods: 2, Volumes: 2} {
		config := testConfig()
		config.Node[bound] = limit
		if r := Run(asEtcd(tenants(4, nil)), config); r.Nodes != 6 || r.Bound() != bound || r.PendingPercent+r.Moves.Total() > 0 {
			t.Errorf("two pods fill a node's %s: got %+v, want 6 nodes", bound, r)
		}
	}
}

func TestHibernationFreesNodesButKeepsMembersApart(t *testing.T) {
	config := testConfig()
	config.WarmUp, config.Scored = 50, 50
	r := Run(asEtcd(tenants(16, func(tenant, step int, s *Sample) {
		if tenant%8 > 0 && step > 10 {
			*s = Sample{}
		}
	})), config)
	if r.Nodes != 3 || r.Requested[CPU] != 0.25 {
		t.Errorf("got %+v, want 3 nodes with 2 members each", r)
	}
}

func TestOnlyAResizeThatDoesNotFitMovesThePod(t *testing.T) {
	for neighbour, moves := range map[int64]bool{500: false, 1000: true} {
		r := Run(tenants(8, func(tenant, step int, s *Sample) {
			if step >= 50 && tenant < 2 {
				s.Requests.CPU = []int64{1500, neighbour}[tenant]
			}
		}), testConfig())
		if (r.Moves.Resize > 0) != moves || (r.Nodes == 1.5) != moves {
			t.Errorf("beside a pod that goes to %dm: got %+v, want a move: %v", neighbour, r, moves)
		}
	}
}

func TestShortagesAreScored(t *testing.T) {
	config := testConfig()
	config.Burst = Burst{Start: 80, Steps: 20, Factor: 1.5}
	r := Run(tenants(8, func(_, step int, s *Sample) {
		if step < 8 {
			s.Used = model.Amounts{CPU: 1001, Memory: 3 * gi}
		}
	}), config)
	if r.OverloadPercent != 10 || r.OverloadWithBurstPercent != 28 || r.ExhaustedPercent != 8 {
		t.Errorf("got %+v, want an overload of 10%%, 28%% with the burst, and memory exhausted for 8%%", r)
	}
}

func TestPackingRelievesAHotNode(t *testing.T) {
	fleet := tenants(16, func(tenant, step int, s *Sample) {
		s.Used.CPU = 800
		if tenant == 0 && step >= 50 {
			s.Used.CPU = 3000
		}
	})
	config := testConfig()
	if r := Run(fleet, config); r.OverloadPercent != 25 || r.Moves.Total() > 0 {
		t.Errorf("without packing: %+v", r)
	}
	config.Packing = true
	if r := Run(fleet, config); r.OverloadPercent > 2 || r.Moves.Relief == 0 {
		t.Errorf("with packing: %+v", r)
	}
}
