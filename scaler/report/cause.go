package report

import (
	"cmp"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// addCauses counts a component's root causes. It keeps the alphabetically first remedy (Helps), for a stable result.
func (b *Builder) addCauses(c *v1alpha1.ScaledComponent) {
	for i := range c.Causes {
		cause := &c.Causes[i]
		if b.causes[cause.Type] == nil {
			b.causes[cause.Type] = &v1alpha1.ReportCause{Helps: cause.Helps}
		}
		total := b.causes[cause.Type]
		total.Components++
		total.Helps = min(total.Helps, cause.Helps)
	}
}

func (b *Builder) topCauses() (all []v1alpha1.ReportCause) {
	for name, c := range b.causes {
		all = append(all, v1alpha1.ReportCause{Type: truncate(name), Components: c.Components, Helps: truncate(c.Helps)})
	}
	slices.SortFunc(all, func(x, y v1alpha1.ReportCause) int {
		return cmp.Or(cmp.Compare(y.Components, x.Components), cmp.Compare(x.Type, y.Type))
	})
	return all[:min(len(all), b.options.Top)]
}
