package observe

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// enlarged returns a component whose limit is a percentage of its initial one. An age of zero means no rescue.
func enlarged(name string, percent int64, rescueAge time.Duration) Observation {
	o := model.Observed{Now: noon, Component: name, Quorum: name == "etcd" || name == "etcd-events"}
	o.Initial.Limits.Memory, o.Size.Limits.Memory = 100<<20, percent<<20
	if rescueAge > 0 {
		o.Rescued = noon.Add(-rescueAge)
	}
	return Observation{Observed: o, Policy: model.Policy{RepeatWithin: 30 * time.Minute}}
}

func TestPeers(t *testing.T) {
	peer := func(name string, percent int64) model.Peer {
		return model.Peer{Name: name, Rescued: noon.Add(-time.Minute), LimitPercent: percent}
	}
	unknownInitial := enlarged("etcd", 300, time.Minute)
	unknownInitial.Observed.Initial = model.Size{}
	migrated := unknownInitial
	migrated.Observed.Carried.From.Limits.Memory = 200 << 20
	for name, tc := range map[string]struct {
		others []Observation
		want   map[string]model.Peer
	}{
		"the API server follows the most enlarged etcd": {
			[]Observation{enlarged("etcd-events", 450, time.Minute), enlarged("etcd", 150, time.Minute), enlarged("kube-apiserver", 100, 0)},
			map[string]model.Peer{"kube-apiserver": peer("etcd-events", 450)},
		},
		"the etcd of events does not follow the API server": {
			[]Observation{enlarged("etcd", 100, 0), enlarged("etcd-events", 100, 0), enlarged("kube-apiserver", 200, time.Minute)},
			map[string]model.Peer{"etcd": peer("kube-apiserver", 200)},
		},
		"other dedicated etcds do": {
			[]Observation{enlarged("etcd-secrets", 100, 0), enlarged("etcd-pods", 100, 0), enlarged("kube-apiserver", 200, time.Minute)},
			map[string]model.Peer{"etcd-secrets": peer("kube-apiserver", 200), "etcd-pods": peer("kube-apiserver", 200)},
		},
		"the target of a migration": {
			[]Observation{migrated, enlarged("kube-apiserver", 100, 0)}, map[string]model.Peer{"kube-apiserver": peer("etcd", 150)},
		},
		"an old rescue":           {others: []Observation{enlarged("etcd", 300, 31*time.Minute), enlarged("kube-apiserver", 100, 0)}},
		"growth without a rescue": {others: []Observation{enlarged("etcd", 300, 0), enlarged("kube-apiserver", 100, 0)}},
		"an unknown initial size": {others: []Observation{unknownInitial, enlarged("kube-apiserver", 100, 0)}},
	} {
		// A scheduler has no peer, and is nobody's.
		all := append([]Observation{enlarged("kube-scheduler", 900, time.Minute)}, tc.others...)
		addPeers(all)
		for i := range all {
			if o := &all[i].Observed; o.Peer != tc.want[o.Component] {
				t.Errorf("%s: the peer of %s is %+v, want %+v", name, o.Component, o.Peer, tc.want[o.Component])
			}
		}
	}
}
