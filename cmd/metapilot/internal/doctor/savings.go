package doctor

import (
	"context"
	"errors"

	"github.com/metapilot/metapilot/internal/sizing/savings"
)

// checkSavings reports how much capacity could be saved by enabling scale-down or packing. It warns if the saving is at
// least one node.
func (c *cluster) checkSavings(context.Context) (Result, error) {
	scalers, scalersErr := c.scalers()
	nodes, nodesErr := c.nodes()
	if err := errors.Join(scalersErr, nodesErr); err != nil {
		return Result{}, err
	}
	var fleet savings.Fleet
	fleet.AddNodes(nodes)
	for i := range scalers {
		fleet.AddScaler(&scalers[i])
	}
	switch unused := fleet.Report(); {
	case len(scalers) == 0:
		return skip("no tenant is autoscaled"), nil
	case unused == nil:
		return pass("no autoscaled tenant runs without scale-down and packing"), nil
	case unused.Measured == 0:
		return skip(unused.Message + "; " + unused.Remedy), nil
	case unused.Nodes == nil || *unused.Nodes == 0:
		return pass("%s; %s", unused.Message, unused.Remedy), nil
	default:
		return warn(unused.Message, unused.Remedy), nil
	}
}
