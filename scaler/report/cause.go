package report

import (
	"cmp"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// causesOf a component. Of what helps, the first by the alphabet stays, whichever comes first.
func (b *Builder) causesOf(c *v1alpha1.ScaledComponent) {
	for i := range c.Causes {
		one := &c.Causes[i]
		if b.causes[one.Type] == nil {
			b.causes[one.Type] = &v1alpha1.ReportCause{Helps: one.Helps}
		}
		found := b.causes[one.Type]
		found.Components++
		found.Helps = min(found.Helps, one.Helps)
	}
}

func (b *Builder) causesFound() (all []v1alpha1.ReportCause) {
	for name, c := range b.causes {
		all = append(all, v1alpha1.ReportCause{Type: short(name), Components: c.Components, Helps: short(c.Helps)})
	}
	slices.SortFunc(all, func(x, y v1alpha1.ReportCause) int {
		return cmp.Or(cmp.Compare(y.Components, x.Components), cmp.Compare(x.Type, y.Type))
	})
	return all[:min(len(all), b.options.Top)]
}
