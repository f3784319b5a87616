package plan

import (
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// guardFreeze: in times that matter to people nothing is done by choice. Who was killed is rescued all the same, and who needs more memory has it before
// that, for in place it disturbs nobody; unless they want rescues to wait, too. So has CPU that follows, or a freeze would keep it at what a night needs. A freeze
// that nobody can read holds what only disturbs, and no growth: that would cost more than it.
func guardFreeze(d *draft) model.Verdict {
	f, wait := &d.o.Freeze, d.o.Freeze.Choices
	memory := d.resource == model.Memory || d.resource == model.MemoryRequest
	inPlace := memory && !d.o.Replaced || d.resource == model.CPU && estimator.Follows(d.o, d.p)
	if d.prompt() || d.decision == model.Up && inPlace {
		wait = f.Rescues
	}
	switch {
	case wait.Says != "":
		return model.Verdict{Held: true, Says: wait.Says, Until: wait.Until}
	case f.Doubt != "" && (d.lowers() || d.decision == model.Restart):
		return hold(f.Doubt)
	}
	return passed
}
