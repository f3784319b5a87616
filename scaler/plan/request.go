package plan

import (
	"slices"

	"github.com/metapilot/metapilot/scaler/model"
)

// growRequest drafts an urgent increase of the memory request below an unchanged limit, as after an eviction.
func growRequest(o *model.Observed, p *model.Policy, proposals []model.Proposal) *draft {
	i := slices.IndexFunc(proposals, func(one model.Proposal) bool { return one.Resource == model.MemoryRequest && one.Urgent })
	if i < 0 {
		return nil
	}
	return grow(o, p, model.MemoryRequest, proposals[i:i+1])
}

// requestAlone reports whether the memory request grows and the limit stays.
func requestAlone(from, to model.Size) bool {
	return from.Limits.Memory == to.Limits.Memory && from.Requests.Memory < to.Requests.Memory
}
