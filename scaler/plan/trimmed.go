package plan

import (
	"strings"

	"github.com/metapilot/metapilot/scaler/model"
)

// targetClause ends an estimator's message with the size that it aims at, as in ": scaling to 300% of 96Mi".
const targetClause = ": scaling to "

// judged runs a guard. If that trims a scale-up, the reason gets the guard's message in place of the estimator's target.
func (d *draft) judged(g guard) model.Verdict {
	value, size := d.value, d.size(d.on)
	v := g.judge(d)
	if v.Held || v.Says == "" || d.decision != model.Up || d.size(d.on) == size {
		return v
	}
	if evidence, target, found := strings.Cut(d.reason, targetClause); found && d.value != value {
		_, rest, _ := strings.Cut(target, "; ")
		d.reason = joined(evidence, rest)
	}
	d.reason = joined(d.reason, v.Says)
	return v
}
