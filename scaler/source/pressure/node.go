package pressure

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// node is the evidence that one node ran out of memory.
type node struct {
	systemOOMs   []time.Time // when the kubelet reported the kernel's global OOM killer
	pressureFrom time.Time   // when the condition MemoryPressure last became true; zero if it was not seen so
	pressureTo   time.Time   // when it stopped being true; zero while it is
}

const (
	// simultaneous is how far apart two things may be to belong to one incident; times have whole seconds.
	simultaneous = 3 * time.Second
	// conditionLag is how long after a shortage the kubelet may set MemoryPressure: it checks every ten seconds.
	conditionLag = 20 * time.Second
	// farBelowPercent of its limit is the most that a container may have used to count as a bystander.
	farBelowPercent = 50
)

// killed reports whether the node, and not the container's limit, caused an OOM kill. That takes evidence from the
// kubelet. A low last sample proves nothing, since a list storm fills a limit between two samples. Nor do simultaneous
// kills of neighbors, which are common when many tenants are under load.
//
// Without any sample only a SystemOOM event counts, so a container that crash-loops at its limit is rescued even on a
// node that stays short of memory.
func (n *node) killed(k *model.Kill, used int64) bool {
	switch {
	case n == nil || model.NearLimit(used, k.Limit, farBelowPercent):
		return false
	case slices.ContainsFunc(n.systemOOMs, func(at time.Time) bool { return at.Sub(k.At).Abs() <= simultaneous }):
		return true
	}
	return used > 0 && n.underPressure(k.At)
}

func (n *node) underPressure(at time.Time) bool {
	return !n.pressureFrom.IsZero() && n.pressureFrom.Sub(at) <= conditionLag && (n.pressureTo.IsZero() || n.pressureTo.After(at))
}
