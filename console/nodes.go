package console

import "github.com/metapilot/metapilot/api/v1alpha1"

func nodeGroups(r *request) (any, error) {
	return list(r, func(reg *region) *store { return reg.nodeGroups }, nameOrder[*v1alpha1.NodeGroup])
}

func nodeOperations(r *request) (any, error) {
	return list(r, func(reg *region) *store { return reg.nodeOperations }, newestFirst[*v1alpha1.NodeOperation])
}

func nodeOperation(r *request) (any, error) { return get(r, &v1alpha1.NodeOperation{}) }
