// Package nodefleet registers the controllers of the meta cluster's nodes, which share a cache.
package nodefleet

import (
	"errors"

	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/operators/internal/nodecache"
	"github.com/metapilot/metapilot/operators/nodegroup"
	"github.com/metapilot/metapilot/operators/nodeoperation"
)

// Options configure the controllers.
type Options struct {
	// Namespace is the only one whose objects may change nodes.
	Namespace string
	// FollowDrains moves tenants off the nodes that other tools are emptying.
	FollowDrains bool
}

// SetupWithManager registers the controllers. The name is the source of their events.
func SetupWithManager(m ctrl.Manager, name string, o Options) error {
	cache, err := nodecache.New(m)
	if err != nil {
		return err
	}
	cached, apiReader, recorder, clk := m.GetClient(), m.GetAPIReader(), m.GetEventRecorder(name), clock.RealClock{}
	groups := &nodegroup.Reconciler{
		Client: cached, Cluster: cache, Direct: apiReader, Recorder: recorder, Clock: clk, Namespace: o.Namespace,
	}
	operations := &nodeoperation.Reconciler{
		Client: cached, Cluster: cache, Direct: apiReader, Recorder: recorder, Clock: clk, Namespace: o.Namespace,
	}
	if o.FollowDrains {
		err = (&nodeoperation.Follower{Client: cached, Nodes: cache, Namespace: o.Namespace}).SetupWithManager(m)
	}
	return errors.Join(err, groups.SetupWithManager(m), operations.SetupWithManager(m))
}
