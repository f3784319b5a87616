package report

import (
	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/plan"
)

// Item is one of the changes that a report sums up. Exactly one of Record and Status is set.
type Item struct {
	Namespace, Tenant, Scaler, Component string
	// Groups has the name of the item's line for each grouping in Options.By.
	Groups []string
	// Record is set for an applied change.
	Record *v1alpha1.ScalingRecord
	// Status is set for a change that is pending, a dry run or blocked.
	Status *v1alpha1.ScaledComponent
	// Next is that unapplied change. It is set together with Status.
	Next *v1alpha1.Rehearsal
	// Saved is what the change frees over all pods. Worth converts it to cores, for ranking.
	Saved v1alpha1.Size
	Worth float64
}

// OnSaving makes the Builder call visit for each change that frees resources.
func (b *Builder) OnSaving(visit func(Item)) { b.onSaving = visit }

// reportSaving completes the item and passes it to the OnSaving callback, if the change frees resources.
func (b *Builder) reportSaving(comp *component, c change, item Item) {
	item.Worth = coreEquivalent(c.saved)
	if b.onSaving == nil || item.Worth == 0 {
		return
	}
	item.Namespace, item.Tenant, item.Scaler = comp.tenant.namespace, comp.tenant.name, comp.tenant.scaler
	item.Component, item.Saved = comp.name, plan.SizeToAPI(c.saved)
	for _, l := range comp.lines[1:] { // The first line is the fleet's total.
		item.Groups = append(item.Groups, truncate(l.name))
	}
	b.onSaving(item)
}
