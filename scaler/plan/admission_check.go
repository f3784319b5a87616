package plan

import (
	"cmp"
	"fmt"
	"math"

	"github.com/metapilot/metapilot/scaler/model"
)

// admissionCheck checks sizes against a component's constraints, as the ResourceQuota and LimitRanger plugins would.
type admissionCheck struct {
	o       *model.Observed
	from    model.Size // what the pods have
	surge   bool       // quotas must leave room for the surge pod of a rolling update
	newPods bool       // new pods are created, so quotas also count amounts that do not grow
}

// violated returns the first constraint that rejects the size, or nil.
func (a admissionCheck) violated(size model.Size) *model.Constraint {
	for i := range a.o.Admission.Constraints {
		if c := &a.o.Admission.Constraints[i]; !a.admits(c, size) {
			return c
		}
	}
	return nil
}

func (a admissionCheck) admits(c *model.Constraint, size model.Size) bool {
	need := a.need(c, size)
	if c.Kind == model.MinRequest {
		return need >= c.Amount
	}
	return need <= c.Amount || c.Quota && !a.newPods && need <= a.need(c, a.from)
}

// need is the value that the constraint compares with its amount.
func (a admissionCheck) need(c *model.Constraint, size model.Size) int64 {
	request, limit := a.perPod(c, size)
	perPod := request
	switch c.Kind {
	case model.MaxRatio:
		return int64(math.Ceil(float64(limit) * 1000 / float64(max(request, 1))))
	case model.MaxLimit:
		perPod = limit
	case model.MaxPods:
		perPod = 1
	case model.MaxRequest, model.MinRequest:
	}
	if !c.Quota {
		return perPod
	}
	return c.Used + perPod*a.pods(size) + a.headroom(c, perPod)
}

// perPod returns the request and limit of one pod or container, as the constraint counts them.
func (a admissionCheck) perPod(c *model.Constraint, size model.Size) (request, limit int64) {
	r, defaults := c.Resource, &a.o.Admission.Defaults
	request = cmp.Or(size.Requests.Of(r), defaults.Requests.Of(r)) + c.Others.Requests.Of(r)
	limit = cmp.Or(size.Limits.Of(r), defaults.Limits.Of(r)) + c.Others.Limits.Of(r)
	return max(request, c.Init.Requests.Of(r)), max(limit, c.Init.Limits.Of(r))
}

// pods is how many pods get the size. Pods that are resized in place may be more than the replicas during a rollout.
func (a admissionCheck) pods(size model.Size) int64 {
	n := cmp.Or(size.Replicas, int64(a.o.Replicas))
	if !a.newPods {
		n = max(n, int64(a.o.Live()))
	}
	return max(n, 1)
}

// headroom is the quota that stays free for one surge pod.
func (a admissionCheck) headroom(c *model.Constraint, perPod int64) int64 {
	switch {
	case !a.surge:
		return 0
	case a.o.Admission.Surge:
		return max(perPod, c.Reserve)
	}
	return c.Reserve
}

// requestRange returns the memory requests that are admitted together with the size's memory limit.
func (a admissionCheck) requestRange(size model.Size) (low, high int64) {
	high = size.Limits.Memory - memoryUnit
	for i := range a.o.Admission.Constraints {
		c := &a.o.Admission.Constraints[i]
		if c.Resource != model.Memory {
			continue
		}
		others := c.Others.Requests.Memory
		switch c.Kind {
		case model.MinRequest:
			low = max(low, c.Amount-others)
		case model.MaxRatio:
			_, limit := a.perPod(c, size)
			low = max(low, int64(math.Ceil(float64(limit)*1000/float64(c.Amount)))-others)
		case model.MaxRequest:
			high = min(high, furthest(0, high, memoryUnit, func(request int64) bool {
				size.Requests.Memory = request
				return a.admits(c, size)
			}))
		case model.MaxLimit, model.MaxPods:
		}
	}
	return roundUp(model.Memory, low), high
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
func (a admissionCheck) explain(c *model.Constraint, size model.Size) string {
	need := a.need(c, size)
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
	if c.Quota && a.headroom(c, 1) > 0 {
		text += " including the surge pod of a rolling update"
	}
	return text
}
