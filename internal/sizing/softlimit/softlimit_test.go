package softlimit

import (
	"runtime/debug"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

func TestSoftLimitFollowsTheContainer(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	rule := Rule{Base: 80 << 20, At: 256 << 20}
	for _, step := range []struct {
		limit uint64
		err   error
		want  int64
	}{
		{256 << 20, nil, 80 << 20},
		{384 << 20, nil, 176 << 20},
		{0, memlimit.ErrNoLimit, 176 << 20},
		{128 << 20, nil, 80 << 20},
	} {
		rule.apply(func() (uint64, error) { return step.limit, step.err })
		if got := debug.SetMemoryLimit(-1); got != step.want {
			t.Errorf("limit %d MiB, error %v: got %d MiB, want %d", step.limit>>20, step.err, got>>20, step.want>>20)
		}
	}
}
