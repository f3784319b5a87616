package estimator

import (
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/scaler/model"
)

// initialLimitFloor keeps a memory limit at or above its initial value. A limit reserves no node capacity, so a lower
// one would save nothing and only make an OOM kill more likely.
func initialLimitFloor(o *model.Observed, _ *model.Policy) model.Proposal {
	limit := o.Size.Limits.Memory
	floor := model.Proposal{Resource: model.Memory, Value: limit, Floor: true, Source: "profile"}
	switch initial := o.Initial.Limits.Memory; {
	case limit == 0:
		return abstain(model.Memory, "the container has no memory limit")
	case initial > 0:
		floor.Value = min(initial, limit)
		floor.Says = "the limit is not lowered below its initial " + model.FormatAmount(model.Memory, initial)
	case limit <= o.Size.Requests.Memory:
		return abstain(model.Memory, "the request equals the limit, so it can only be lowered together with it")
	default:
		floor.Says = "the limit is not lowered, because it reserves nothing"
	}
	return floor
}

// sourcePeer marks a memory limit that was raised because the component's etcd or API server ran out of memory.
const sourcePeer = "peer"

// limitFromPeer raises an API server's memory limit in proportion after its etcd ran out of memory, and vice versa.
// Both hold the same LIST responses in memory, so once one survives a burst of lists, the other is OOM-killed next.
func limitFromPeer(o *model.Observed, p *model.Policy) model.Proposal {
	limit, initial := o.Size.Limits.Memory, o.Initial.Limits.Memory
	limitQuota := func(c model.Constraint) bool {
		return c.Quota && c.Kind == model.MaxLimit && c.Resource == model.Memory
	}
	switch {
	case !p.OOM:
		return abstain(model.Memory, disabled("sources.oom"))
	case o.Peer.Name == "" || o.Now.Sub(o.Peer.Rescued) > p.RepeatWithin: // Rescued is when its limit was raised.
		return abstain(model.Memory, "no etcd or API server that it exchanges lists with was rescued")
	case o.Replaced: // The component cannot be resized in place.
		return abstain(model.Memory, "changing the limit would replace the pods")
	case limit <= o.Size.Requests.Memory:
		return abstain(model.Memory, "the container has no memory limit above its request")
	case slices.ContainsFunc(o.Admission.Constraints, limitQuota):
		return abstain(model.Memory, "the quota for memory limits is kept for emergency scale-ups")
	}
	withListHeadroom := max(initial, o.Profile.Memory.Peak) / 100 * p.ListRoom // ListRoom is a percentage.
	value := min(initial/100*o.Peer.LimitPercent, withListHeadroom)
	if p.Max.Memory > 0 {
		value = min(value, p.Max.Memory)
	}
	if value*100 < limit*(100+p.Tolerance) {
		return abstain(model.Memory, "the limit is already in proportion to that of "+o.Peer.Name)
	}
	return model.Proposal{
		Resource: model.Memory, Value: value, Source: sourcePeer, Signal: o.Peer.Rescued,
		Says: fmt.Sprintf("%s ran out of memory and was raised to %d%% of its initial limit; both hold the same lists",
			o.Peer.Name, o.Peer.LimitPercent),
	}
}

// ListHeadroom keeps memory headroom for large LIST requests, which an API server and etcd buffer until they are sent.
// A burst of lists multiplies usage within seconds, so no limit is lowered below a multiple of the recommendation or of
// the week's peak. With follow.enabled, the limit is also raised to that multiple of the recommendation.
func ListHeadroom(o *model.Observed, p *model.Policy) model.Proposal {
	target, limit := o.Profile.Memory.Target, o.Size.Limits.Memory
	switch {
	case !p.Profile:
		return abstain(model.Memory, disabled("estimators.profile"))
	case o.Component != "kube-apiserver" && !etcdnames.IsEtcd(o.Component):
		return abstain(model.Memory, o.Component+" does not serve LIST requests")
	case limit == 0 || limit <= o.Size.Requests.Memory:
		return abstain(model.Memory, "the request equals the limit, so headroom for LIST requests would be reserved on "+
			"the node")
	case target == 0 || o.Profile.Problem(o.Now) != "" || o.Profile.Memory.History(o.Now) < minProfileHistory:
		return abstain(model.Memory, "there is no established memory recommendation to add LIST headroom to")
	}
	withHeadroom := target * p.ListRoom / 100
	message := fmt.Sprintf("headroom for LIST requests: %d%% of the %s that WorkloadProfile %s recommends",
		p.ListRoom, model.FormatAmount(model.Memory, target), o.Profile.Name)
	if p.Follow && limit*100 < withHeadroom*sufficientHeadroomPercent {
		return model.Proposal{Resource: model.Memory, Value: withHeadroom, Says: message, Source: "profile", Signal: o.Profile.LastSample}
	}
	if peak := o.Profile.Memory.Peak; peak > target { // the recommendation drops over a weekend, but the load returns
		withHeadroom = peak * p.ListRoom / 100
		message = fmt.Sprintf("headroom for LIST requests: %d%% of the week's peak of %s (WorkloadProfile %s)",
			p.ListRoom, model.FormatAmount(model.Memory, peak), o.Profile.Name)
	}
	return model.Proposal{Resource: model.Memory, Value: min(withHeadroom, limit), Floor: true, Says: message, Source: "profile"}
}

// sufficientHeadroomPercent of the wanted headroom is accepted, because a larger limit may need a restart (GOMEMLIMIT).
const sufficientHeadroomPercent = 80
