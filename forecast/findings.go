package forecast

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// addFindings reports what a change touches that is not assessed. That is an error if it may hold Metapilot's objects,
// which it also may if a snapshot has a tenant that is rendered nowhere. Unrendered has one of those for each namespace.
func addFindings(r *report.Report, findings []rendered.Finding, unrendered map[string]string) {
	for _, f := range findings {
		r.Effects = append(r.Effects, report.Effect{Kind: report.NotAssessed, Name: f.Subject, Says: f.Reason})
		held := "Metapilot's objects"
		if f.Sign != "" {
			held += " (" + f.Sign + ")"
		}
		if !f.Suspect {
			namespace := cmp.Or(f.Namespace, slices.Min(append(sortedKeys(unrendered), "~")))
			if f.Inert || unrendered[namespace] == "" {
				continue
			}
			held = fmt.Sprintf("the tenant %s/%s, which is in a snapshot but is rendered nowhere", namespace, unrendered[namespace])
		}
		r.Red = append(r.Red, fmt.Sprintf("not assessed: %s changes, and may hold %s: %s; "+
			"%s, or list %s in .metapilotignore in an earlier change", f.Subject, held, f.Reason, f.Remedy, cmp.Or(f.File, "its path")))
	}
}
