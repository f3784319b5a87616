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

// newComponent builds a component's snapshot entry from its status and its ScalingRecords, which may be nil. The entry
// has the sizes, resizes and OOM kills of the snapshot's period, h.From to h.To.
func newComponent(h *Header, cs *v1alpha1.ClusterScaler, c *v1alpha1.ScaledComponent, records *recordHistory) Component {
	props := target.PropertiesOf(cs, c.Name)
	component := Component{
		Name: c.Name, Quorum: props.Quorum, Replaced: props.Replaced,
		GoMemLimit: props.Told, // whether the container gets GOMEMLIMIT at startup
		Packed:     c.Packed, Replicas: c.Replicas, Size: *c.Size.DeepCopy(), Began: *c.Size.DeepCopy(),
	}
	kills := slices.Clone(c.Kills)
	if records != nil {
		kills = append(kills, records.kills...)
		component.Changes = slices.SortedStableFunc(slices.Values(records.changes), func(a, b Change) int { return a.At.Compare(b.At) })
	}
	if len(component.Changes) > 0 {
		component.Began = component.Changes[0].From // Began is the size at the start of the period.
		component.Changes = slices.DeleteFunc(component.Changes, func(c Change) bool { return c.At.After(h.To) })
	}
	seenContainerIDs := map[string]bool{} // The status and the records may list the same kill.
	for _, kill := range kills {
		// Keep only kills at the container's own memory limit (no Cause means OOMKilled): they show that it needed more.
		atLimit := kill.Cause == "" || kill.Cause == v1alpha1.KillCauseExitAtLimit
		if atLimit && !seenContainerIDs[kill.Container] && !kill.Time.Time.Before(h.From) && !kill.Time.After(h.To) {
			component.Kills = append(component.Kills, Kill{At: kill.Time.UTC(), Limit: kill.Limit})
		}
		seenContainerIDs[kill.Container] = true
	}
	slices.SortFunc(component.Kills, func(a, b Kill) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Limit, b.Limit)) })
	return component
}

// fillUsage sets a component's usage, from Prometheus or else from its WorkloadProfile's checkpoint, and the
// recommendations (Advice) computed from it. If there is no usage data, it stores the reason in c.Unknown.
func (g *Gatherer) fillUsage(h *Header, created time.Time, c *Component, p *profile, history *report.History) {
	container := history.Container
	switch {
	case g.Usage != nil: // Prometheus is configured. Usage is stored in millicores and MiB.
		c.CPU, c.Memory = resample(h, history.Usage[model.CPU], 1), resample(h, history.Usage[model.Memory], 1<<20)
	case p == nil:
		c.Unknown = "it has no WorkloadProfile, and no Prometheus URL was given"
		return
	default:
		var checkpoint []byte
		checkpoint, container = p.checkpointOf(container)
		if checkpoint == nil {
			c.Unknown = "its WorkloadProfile has no checkpoint for the container yet"
			return
		}
		var err error
		c.CPU, c.Memory, err = g.Recommender.Remembered(h, checkpoint) // decodes the usage in the checkpoint
		if err != nil {
			c.Unknown = "the checkpoint of its WorkloadProfile is unreadable"
			return
		}
	}
	c.trimToTenantLifetime(h, created)
	if c.Unknown != "" {
		return
	}
	spec, algorithm := &v1alpha1.WorkloadProfileSpec{}, ""
	if p != nil {
		spec, algorithm = &p.spec, p.algorithm
	}
	c.Advice = g.Recommender.Advise(h, container, spec, algorithm, c.CPU, c.Memory)
}

func hasSample(amount int32) bool { return amount >= 0 }

// checkpointOf returns a container's checkpoint and name. An empty name selects the only container.
func (p *profile) checkpointOf(container string) ([]byte, string) {
	for i := range p.containers {
		if c := &p.containers[i]; c.Name == container || container == "" && len(p.containers) == 1 {
			return c.State, c.Name
		}
	}
	return nil, container
}

// resample returns the peak of each sampling interval (h.Step), divided by unit and rounded up, or -1 for an interval
// without data. A point's timestamp marks the end of its interval.
func resample(h *Header, points []report.Point, unit int64) []int32 {
	peaks := slices.Repeat([]int32{-1}, h.Steps())
	for _, p := range points {
		if i := int(p.At.Sub(h.From)/h.Step()) - 1; i >= 0 && i < len(peaks) {
			peaks[i] = max(peaks[i], int32(min((p.Value+unit-1)/unit, 1<<31-1)))
		}
	}
	return peaks
}

// trimToTenantLifetime removes the usage and OOM kills from before a tenant's creation, which belong to an earlier
// tenant of the same name. If no usage remains, it stores the reason in c.Unknown.
func (c *Component) trimToTenantLifetime(h *Header, created time.Time) {
	for i := 0; i < min(len(c.CPU), len(c.Memory)) && h.From.Add(time.Duration(i)*h.Step()).Before(created); i++ {
		c.CPU[i], c.Memory[i] = -1, -1
	}
	c.Kills = slices.DeleteFunc(c.Kills, func(k Kill) bool { return k.At.Before(created) })
	switch {
	case !created.Before(h.To):
		c.Unknown = "the tenant was created after the end of this period"
	case !slices.ContainsFunc(c.Memory, hasSample) || !slices.ContainsFunc(c.CPU, hasSample):
		c.Unknown = "it has no usage samples in this period"
	default:
		return
	}
	c.CPU, c.Memory = nil, nil
}
