package observe

import (
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
)

// addPeers tells an API server about a rescued etcd, and its main etcd about a rescued API server.
func addPeers(all []Observation) {
	for i := range all {
		o := &all[i].Observed
		for j := range all {
			other := &all[j].Observed
			peers := o.Component == target.APIServer && other.Quorum || o.Component == target.Etcd && other.Component == target.APIServer
			initial := other.Initial.Limits.Memory
			if !peers || initial == 0 || o.Now.Sub(other.Rescued) > all[i].Policy.RepeatWithin {
				continue
			}
			if percent := other.Size.Limits.Memory * 100 / initial; percent > o.Peer.LimitPercent {
				o.Peer = model.Peer{Name: other.Component, Rescued: other.Rescued, LimitPercent: percent}
			}
		}
	}
}
