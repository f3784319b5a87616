package plan

import (
	"cmp"
	"fmt"
	"math"

	"github.com/metapilot/metapilot/scaler/model"
)

// admissionCheck checks sizes against a component's constraints, as the ResourceQuota and LimitRanger plugins would.
type admissionCheck struct {
	obs     *model.Observed
	from    model.Size // the size that the pods have now
	surge   bool       // quotas must leave room for the surge pod of a rolling update
	newPods bool       // new pods are created, so quotas also count amounts that do not grow
}

// violated returns the first ResourceQuota or LimitRange constraint that rejects the size, or nil.
func (a admissionCheck) violated(size model.Size) *model.Constraint {
	for i := range a.obs.Admission.Constraints {
		if c := &a.obs.Admission.Constraints[i]; !a.admits(c, size) {
			return c
		}
	}
	return nil
}

// admits reports whether a constraint accepts the size. An exceeded quota still accepts a resize that does not grow.
func (a admissionCheck) admits(c *model.Constraint, size model.Size) bool {
	need := a.need(c, size)
	if c.Kind == model.MinRequest {
		return need >= c.Amount
	}
	return need <= c.Amount || c.Quota && !a.newPods && need <= a.need(c, a.from)
}

// need returns the value that is compared with c.Amount: a ratio, one pod's amount, or the namespace's quota usage.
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
	case model.MaxRequest, model.MinRequest: // these count the request
	}
	if !c.Quota {
		return perPod
	}
	return c.Used + perPod*a.pods(size) + a.headroom(c, perPod)
}

// perPod returns the request and limit of one pod or container, as the constraint counts them.
func (a admissionCheck) perPod(c *model.Constraint, size model.Size) (request, limit int64) {
	r, defaults := c.Resource, &a.obs.Admission.Defaults
	request = cmp.Or(size.Requests.Of(r), defaults.Requests.Of(r)) + c.Others.Requests.Of(r)
	limit = cmp.Or(size.Limits.Of(r), defaults.Limits.Of(r)) + c.Others.Limits.Of(r)
	return max(request, c.Init.Requests.Of(r)), max(limit, c.Init.Limits.Of(r))
}

// pods returns how many pods get the size. During a rollout, an in-place resize may reach more pods than replicas.
func (a admissionCheck) pods(size model.Size) int64 {
	n := cmp.Or(size.Replicas, int64(a.obs.Replicas))
	if !a.newPods {
		n = max(n, int64(a.obs.Live()))
	}
	return max(n, 1)
}

// headroom returns how much of a quota must stay free for the surge pod of a rolling update.
func (a admissionCheck) headroom(c *model.Constraint, perPod int64) int64 {
	switch {
	case !a.surge:
		return 0
	case a.obs.Admission.Surge:
		return max(perPod, c.Reserve)
	}
	return c.Reserve // kept for a surge pod of the tenant's other components
}

// requestRange returns the memory requests that are admitted together with the size's memory limit.
func (a admissionCheck) requestRange(size model.Size) (low, high int64) {
	high = size.Limits.Memory - memoryUnit
	for i := range a.obs.Admission.Constraints {
		c := &a.obs.Admission.Constraints[i]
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
			high = min(high, closestAllowed(0, high, memoryUnit, func(request int64) bool {
				size.Requests.Memory = request
				return a.admits(c, size)
			}))
		case model.MaxLimit, model.MaxPods: // these do not restrict the request
		}
	}
	return roundUp(model.Memory, low), high
}

// closestAllowed searches from start towards want for the value closest to want for which ok holds, or else returns
// start. Once ok is false, it must stay false up to want. Values between the two ends are multiples of unit.
func closestAllowed(start, want, unit int64, ok func(int64) bool) int64 {
	if ok(want) {
		return want
	}
	good, bad := start, want
	for {
		low, high := min(good, bad), max(good, bad)
		middle := max((low+(high-low)/2)/unit, low/unit+1) * unit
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
		case model.MaxRequest, model.MaxLimit, model.MinRequest: // amounts of a resource, formatted below
		}
		return model.FormatAmount(c.Resource, amount)
	}
	text := fmt.Sprintf("%s sets %s to %s, but the new size would come to %s",
		c.Source, c.Field, show(c.Amount), show(need))
	if c.Quota && a.headroom(c, 1) > 0 {
		text += " including the surge pod of a rolling update"
	}
	return text
}
