package coordinator

import (
	"errors"
	"testing"

	"github.com/metapilot/metapilot/kvass/wire"
)

// The order may have been applied, so the new target goes to no other shard until this one has reported its state.
func TestOrderWhoseResponseIsLost(t *testing.T) {
	for name, tc := range map[string]struct {
		answer error
		want   int
	}{
		"lost":    {errors.New("connection reset by peer"), 2},
		"refused": {&wire.Problem{Reason: wire.Failed}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			p := &peer{}
			p.recordResponse(&wire.State{Targets: []wire.Status{{Key: 1}}}, nil)
			p.recordOrder(&wire.Order{Add: []wire.Target{{Key: 2}}})
			p.recordResponse(nil, tc.answer)
			p.recordResponse(nil, &wire.Problem{Reason: wire.Unauthorized}) // that is about another question
			if got := p.snapshot().held; len(got) != tc.want {
				t.Errorf("it is taken to have %v, want %d targets", got, tc.want)
			}
		})
	}
}
