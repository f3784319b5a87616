package forecast

import (
	"cmp"
	"fmt"

	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// addFindings reports the parts of a change that could not be assessed. Such a part is an error (Report.Red) if it may
// contain Metapilot's objects: either FailsReview is set, or a snapshot of the live cluster has a tenant that no
// manifest renders. unrendered names one such tenant for each namespace.
func addFindings(r *report.Report, findings []rendered.Finding, unrendered map[string]string) {
	for _, f := range findings {
		r.Effects = append(r.Effects, report.Effect{Kind: report.NotAssessed, Name: f.Subject, Says: f.Reason})
		contents := "Metapilot's objects"
		if f.FailureHint != "" {
			contents += " (" + f.FailureHint + ")"
		}
		if !f.FailsReview {
			namespace := f.Namespace
			if namespace == "" && len(unrendered) > 0 { // The part may be for any namespace.
				namespace = sortedKeys(unrendered)[0]
			}
			if f.Inert || unrendered[namespace] == "" { // An inert part is known to define no tenant.
				continue
			}
			contents = fmt.Sprintf("the tenant %s/%s, which is in a snapshot but is rendered nowhere", namespace, unrendered[namespace])
		}
		r.Red = append(r.Red, fmt.Sprintf("not assessed: %s changes, and may hold %s: %s; "+
			"%s, or list %s in .metapilotignore in an earlier change", f.Subject, contents, f.Reason, f.Remedy, cmp.Or(f.File, "its path")))
	}
}
