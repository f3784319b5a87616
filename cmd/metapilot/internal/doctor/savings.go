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
	switch missed := fleet.Report(); {
	case len(scalers) == 0:
		return skip("no tenant is autoscaled"), nil
	case missed == nil:
		return pass("no autoscaled tenant runs without scale-down and packing"), nil
	case missed.Measured == 0: // No tenant has enough usage history yet.
		return skip(missed.Message + "; " + missed.Remedy), nil
	case missed.Nodes == nil || *missed.Nodes == 0:
		return pass("%s; %s", missed.Message, missed.Remedy), nil
	default:
		return warn(missed.Message, missed.Remedy), nil
	}
}
