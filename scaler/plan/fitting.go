package plan

import (
	"cmp"
	"fmt"
	"math"

	"github.com/metapilot/metapilot/scaler/model"
)

// fitting checks sizes against a component's constraints, as the ResourceQuota and LimitRanger plugins would.
type fitting struct {
	o     *model.Observed
	from  model.Size // what the pods have
	surge bool       // quotas must leave room for the surge pod of a rolling update
	whole bool       // new pods are created, so quotas also count amounts that do not grow
}

// violated returns the first constraint that rejects the size, or nil.
func (f fitting) violated(size model.Size) *model.Constraint {
	for i := range f.o.Admission.Constraints {
		if c := &f.o.Admission.Constraints[i]; !f.admits(c, size) {
			return c
		}
	}
	return nil
}

func (f fitting) admits(c *model.Constraint, size model.Size) bool {
	need := f.need(c, size)
	if c.Kind == model.MinRequest {
		return need >= c.Amount
	}
	return need <= c.Amount || c.Quota && !f.whole && need <= f.need(c, f.from)
}

// need is the value that the constraint compares with its amount.
func (f fitting) need(c *model.Constraint, size model.Size) int64 {
	request, limit := f.perPod(c, size)
	each := request
	switch c.Kind {
	case model.MaxRatio:
		return int64(math.Ceil(float64(limit) * 1000 / float64(max(request, 1))))
	case model.MaxLimit:
		each = limit
	case model.MaxPods:
		each = 1
	case model.MaxRequest, model.MinRequest:
	}
	if !c.Quota {
		return each
	}
	return c.Used + each*f.pods(size) + f.headroom(c, each)
}

// perPod returns the request and limit of one pod or container, as the constraint counts them.
func (f fitting) perPod(c *model.Constraint, size model.Size) (request, limit int64) {
	r, defaults := c.Resource, &f.o.Admission.Defaults
	request = cmp.Or(size.Requests.Of(r), defaults.Requests.Of(r)) + c.Others.Requests.Of(r)
	limit = cmp.Or(size.Limits.Of(r), defaults.Limits.Of(r)) + c.Others.Limits.Of(r)
	return max(request, c.Init.Requests.Of(r)), max(limit, c.Init.Limits.Of(r))
}

// pods is how many pods get the size. Pods that are resized in place may be more than the replicas during a rollout.
func (f fitting) pods(size model.Size) int64 {
	n := cmp.Or(size.Replicas, int64(f.o.Replicas))
	if !f.whole {
		n = max(n, int64(f.o.Live()))
	}
	return max(n, 1)
}

// headroom is the quota that stays free for one surge pod.
func (f fitting) headroom(c *model.Constraint, each int64) int64 {
	switch {
	case !f.surge:
		return 0
	case f.o.Admission.Surge:
		return max(each, c.Reserve)
	}
	return c.Reserve
}

// requestRange returns the memory requests that are admitted together with the size's memory limit.
func (f fitting) requestRange(size model.Size) (least, most int64) {
	most = size.Limits.Memory - memoryGrain
	for i := range f.o.Admission.Constraints {
		c := &f.o.Admission.Constraints[i]
		if c.Resource != model.Memory {
			continue
		}
		others := c.Others.Requests.Memory
		switch c.Kind {
		case model.MinRequest:
			least = max(least, c.Amount-others)
		case model.MaxRatio:
			_, limit := f.perPod(c, size)
			least = max(least, int64(math.Ceil(float64(limit)*1000/float64(c.Amount)))-others)
		case model.MaxRequest:
			most = min(most, furthest(0, most, memoryGrain, func(request int64) bool {
				size.Requests.Memory = request
				return f.admits(c, size)
			}))
		case model.MaxLimit, model.MaxPods:
		}
	}
	return round(model.Memory, least), most
}

// furthest returns the value closest to want, on the way there from start, for which ok holds; start if there is none.
// Once ok is false on that way, it must stay false. Values between the two ends are multiples of grain.
func furthest(start, want, grain int64, ok func(int64) bool) int64 {
	if ok(want) {
		return want
	}
	good, bad := start, want
	for {
		low, high := min(good, bad), max(good, bad)
		middle := max((low+(high-low)/2)/grain, low/grain+1) * grain
		switch {
		case middle >= high:
			return good
		case ok(middle):
			good = middle
		default:
			bad = middle
		}
	}
}

// explain names the constraint that rejects a size, and what would have to change.
func (f fitting) explain(c *model.Constraint, size model.Size) string {
	need := f.need(c, size)
	show := func(amount int64) string {
		switch c.Kind {
		case model.MaxRatio:
			return fmt.Sprintf("%g", float64(amount)/1000)
		case model.MaxPods:
			return fmt.Sprint(amount)
		case model.MaxRequest, model.MaxLimit, model.MinRequest:
		}
		return model.Short(c.Resource, amount)
	}
	text := fmt.Sprintf("%s sets %s to %s, but the new size would come to %s",
		c.Source, c.Field, show(c.Amount), show(need))
	if c.Quota && f.headroom(c, 1) > 0 {
		text += " including the surge pod of a rolling update"
	}
	return text
}
