// Package softlimit keeps the Go runtime's soft memory limit in step with a container that is resized in place.
package softlimit

import (
	"context"
	"os"
	"runtime/debug"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

const period = 5 * time.Second

// Rule derives the soft limit: Base, plus three quarters of the amount by which the container's limit exceeds At.
type Rule struct{ Base, At int64 }

// Follow applies the rule until the context ends. Outside a pod, or without a readable limit, it changes nothing.
func (r Rule) Follow(ctx context.Context) {
	if os.Getenv("KUBERNETES_SERVICE_HOST") == "" { // The cgroup is shared with other processes.
		return
	}
	ticker := time.NewTicker(period)
	defer ticker.Stop()
	for {
		r.apply(memlimit.FromCgroup)
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func (r Rule) apply(read memlimit.Provider) {
	if limit, err := read(); err == nil && limit > 0 {
		debug.SetMemoryLimit(r.Base + max(int64(limit)-r.At, 0)/4*3)
	}
}
