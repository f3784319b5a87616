package snapshot

import (
	"cmp"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/report"
)

// componentOf returns a component's sizes, resizes and OOM kills. Records may be nil.
func componentOf(h *Header, cs *v1alpha1.ClusterScaler, c *v1alpha1.ScaledComponent, records *recordHistory) Component {
	part := target.PropertiesOf(cs, c.Name)
	component := Component{
		Name: c.Name, Quorum: part.Quorum, Replaced: part.Replaced, GoMemLimit: part.Told, // Told: GOMEMLIMIT is set.
		Packed: c.Packed, Replicas: c.Replicas, Size: *c.Size.DeepCopy(), Began: *c.Size.DeepCopy(),
	}
	kills := slices.Clone(c.Kills)
	if records != nil {
		kills = append(kills, records.kills...)
		component.Changes = slices.SortedStableFunc(slices.Values(records.changes), func(a, b Change) int { return a.At.Compare(b.At) })
	}
	if len(component.Changes) > 0 {
		component.Began = component.Changes[0].From // The size before the first change, even one after the period.
		component.Changes = slices.DeleteFunc(component.Changes, func(c Change) bool { return c.At.After(h.To) })
	}
	seen := map[string]bool{}
	for _, k := range kills {
		// Only kills at the limit count, because a replay takes that limit as a lower bound of the demand.
		atLimit := k.Cause == "" || k.Cause == v1alpha1.KillCauseExitAtLimit
		if atLimit && !seen[k.Container] && !k.Time.Time.Before(h.From) && !k.Time.After(h.To) {
			component.Kills = append(component.Kills, Kill{At: k.Time.UTC(), Limit: k.Limit})
		}
		seen[k.Container] = true
	}
	slices.SortFunc(component.Kills, func(a, b Kill) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Limit, b.Limit)) })
	return component
}

// fillUsage fills in a component's usage and recommendations, or sets Unknown.
func (g *Gatherer) fillUsage(h *Header, created time.Time, c *Component, p *profile, history *report.History) {
	container := history.Container
	switch {
	case g.Usage != nil:
		c.CPU, c.Memory = resample(h, history.Usage[model.CPU], 1), resample(h, history.Usage[model.Memory], 1<<20)
	case p == nil:
		c.Unknown = "it has no WorkloadProfile, and no Prometheus URL was given"
		return
	default:
		state := []byte(nil)
		state, container = p.checkpointOf(container)
		if state == nil {
			c.Unknown = "its WorkloadProfile has no checkpoint for the container yet"
			return
		}
		var err error
		c.CPU, c.Memory, err = g.Recommender.Remembered(h, state) // decodes the usage in the checkpoint
		if err != nil {
			c.Unknown = "the checkpoint of its WorkloadProfile is unreadable"
			return
		}
	}
	c.dropBefore(h, created)
	if c.Unknown != "" {
		return
	}
	spec, algorithm := &v1alpha1.WorkloadProfileSpec{}, ""
	if p != nil {
		spec, algorithm = &p.spec, p.algorithm
	}
	c.Advice = g.Recommender.Advise(h, container, spec, algorithm, c.CPU, c.Memory)
}

func isKnown(amount int32) bool { return amount >= 0 }

// checkpointOf returns a container's checkpoint and name. An empty name selects the only container.
func (p *profile) checkpointOf(container string) ([]byte, string) {
	for i := range p.containers {
		if c := &p.containers[i]; c.Name == container || container == "" && len(p.containers) == 1 {
			return c.State, c.Name
		}
	}
	return nil, container
}

// resample returns the highest value of each step, in the given unit. A point belongs to the step that ends at its
// time, and a step without a point is -1.
func resample(h *Header, points []report.Point, unit int64) []int32 {
	all := slices.Repeat([]int32{-1}, h.Steps())
	for _, p := range points {
		if i := int(p.At.Sub(h.From)/h.Step()) - 1; i >= 0 && i < len(all) {
			all[i] = max(all[i], int32(min((p.Value+unit-1)/unit, 1<<31-1)))
		}
	}
	return all
}

// dropBefore removes the usage and OOM kills that precede a tenant's creation. Those belong to an earlier tenant of the
// same name. It sets Unknown if no usage remains.
func (c *Component) dropBefore(h *Header, created time.Time) {
	for i := 0; i < min(len(c.CPU), len(c.Memory)) && h.From.Add(time.Duration(i)*h.Step()).Before(created); i++ {
		c.CPU[i], c.Memory[i] = -1, -1
	}
	c.Kills = slices.DeleteFunc(c.Kills, func(k Kill) bool { return k.At.Before(created) })
	switch {
	case !created.Before(h.To):
		c.Unknown = "the tenant was created after the end of this period"
	case !slices.ContainsFunc(c.Memory, isKnown) || !slices.ContainsFunc(c.CPU, isKnown):
		c.Unknown = "it has no usage samples in this period"
	default:
		return
	}
	c.CPU, c.Memory = nil, nil
}
