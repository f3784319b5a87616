package estimator

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

// ListRoom keeps headroom for clients that list everything at once: an API server holds each response in memory until it
// is sent, and etcd does for a moment. Such a storm needs several times the memory within seconds, so no limit is lowered
// below a multiple of the recommendation or of the week's peak. With follow, the limit is also raised to the former.
func ListRoom(o *model.Observed, p *model.Policy) model.Proposal {
	target, limit := o.Profile.Memory.Target, o.Size.Limits.Memory
	switch {
	case !p.Profile:
		return abstain(model.Memory, disabled("estimators.profile"))
	case !answersLists[o.Component]:
		return abstain(model.Memory, o.Component+" does not serve LIST requests")
	case limit == 0 || limit <= o.Size.Requests.Memory:
		return abstain(model.Memory, "the request equals the limit, so headroom for LIST requests would be reserved on "+
			"the node")
	case target == 0 || o.Profile.Problem(o.Now) != "" || o.Profile.Memory.History(o.Now) < starting:
		return abstain(model.Memory, "there is no established memory recommendation to add LIST headroom to")
	}
	room := target * p.ListRoom / 100
	says := fmt.Sprintf("headroom for LIST requests: %d%% of the %s that WorkloadProfile %s recommends",
		p.ListRoom, model.Short(model.Memory, target), o.Profile.Name)
	if p.Follow && limit*100 < room*nearly {
		return model.Proposal{Resource: model.Memory, Value: room, Says: says, Source: "profile", Signal: o.Profile.LastSample}
	}
	if peak := o.Profile.Memory.Peak; peak > target { // the recommendation falls at a weekend, and is back on Monday
		room = peak * p.ListRoom / 100
		says = fmt.Sprintf("headroom for LIST requests: %d%% of the week's peak of %s (WorkloadProfile %s)",
			p.ListRoom, model.Short(model.Memory, peak), o.Profile.Name)
	}
	return model.Proposal{Resource: model.Memory, Value: min(room, limit), Floor: true, Says: says, Source: "profile"}
}

// nearly is how much of the room is enough, in percent: each new limit asks for a restart that tells the program.
const nearly = 80

var answersLists = map[string]bool{
	"etcd": true, "etcd-events": true, "etcd-leases": true, "etcd-pods": true, "kube-apiserver": true,
}
