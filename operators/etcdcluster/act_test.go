package etcdcluster

import (
	"errors"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

func TestRefusalLastsUntilAnotherOutcome(t *testing.T) {
	start := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, last := range []error{nil, errors.New("another cause")} {
		s, action := &state{}, plan.Action{Operation: plan.AddLearner}
		s.record(action, rpctypes.ErrUnhealthy, start)
		s.record(action, rpctypes.ErrUnhealthy, start.Add(time.Minute))
		if got := s.history.RefusedSince; !got.Equal(start) {
			t.Errorf("refused since %v, want %v", got, start)
		}
		s.record(action, last, start.Add(2*time.Minute))
		if got := s.history.RefusedSince; !got.IsZero() {
			t.Errorf("after %v: refused since %v", last, got)
		}
	}
}
