package plan

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// draft is a decision about one resource, or about all pods, on its way through the guards, which may trim it.
type draft struct {
	o        *model.Observed
	p        *model.Policy
	causes   []model.Cause
	decision model.Decision
	resource model.Resource
	value    int64 // steered amount
	proven   int64 // what was seen to be needed
	most     int64 // that a memory request may be; 0 for no bound
	least    int64 // that a memory request has to be
	back     model.Size
	on       model.Size // what the drafts before this one made of the size
	manual   bool       // it carries out or reverts an override
	urgent   bool       // it rests on a kill
	step     int64      // percent of the present size that it may reach
	reason   string
	source   string // that calls for it
	signal   time.Time

	request   int64 // of memory, that a larger limit brings with it
	givesBack bool  // it returns CPU that the scaler added
	boost     bool  // it begins or ends a CPU boost, and passes only the boostGuards
}

// prompt reports whether the draft must not wait for cooldowns, healthy pods or earlier changes. Unlike an urgent one,
// a precaution leaves quota for rollouts, and does not stall the ClusterScaler when it is blocked.
func (d *draft) prompt() bool { return d.urgent || d.decision == model.Up && isPrecaution(d.source) }

func isPrecaution(source string) bool {
	return source == "peer" || source == "startup" || source == "saturation"
}

// raisesRequest reports whether the draft only corrects a reservation: the memory request, or CPU on a packed node.
func (d *draft) raisesRequest() bool {
	return d.decision == model.Up && !d.urgent && (d.resource == model.MemoryRequest || d.source == model.SourcePacking)
}

// replacesPods reports whether applying the draft causes a rollout.
func (d *draft) replacesPods() bool {
	return d.decision == model.Restart || d.o.Replaced && !d.boost
}

// size is what the draft makes of a size.
func (d *draft) size(on model.Size) model.Size {
	switch d.decision {
	case model.Revert:
		return d.back
	case model.Restart:
		return on
	case model.Up, model.Down, model.Follow, model.Stay, model.Hold:
	}
	next := on.With(d.resource, d.value, max(d.request, on.Requests.Memory))
	if d.most > 0 && d.resource == model.Memory {
		next.Requests.Memory = min(next.Requests.Memory, max(d.most, on.Requests.Memory))
	}
	next.Requests.Memory = max(next.Requests.Memory, d.least)
	return next
}

// lowers tells whether there is less of something then.
func (d *draft) lowers() bool { return d.decision == model.Down || d.decision == model.Follow }

// mode is what is done with the drafted decision. Restarts, regrets, reverts and the return of added CPU belong to growing; and what may not grow again does not shrink, so of
// the two modes the stricter one counts.
func (d *draft) mode() model.Mode {
	switch {
	case d.manual:
		return model.Auto
	case !d.lowers() || d.givesBack || d.p.Up == model.Off || d.p.Down == model.Auto:
		return d.p.Up
	case d.p.Down == model.Off || d.p.Up == model.Auto:
		return d.p.Down
	}
	return model.DryRun
}
