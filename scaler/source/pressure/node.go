package pressure

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// nodeEvidence records the signs that one node ran out of memory.
type nodeEvidence struct {
	systemOOMs   []time.Time // when the kubelet reported the kernel's global OOM killer
	pressureFrom time.Time   // when MemoryPressure last became true; zero if never observed
	pressureTo   time.Time   // when MemoryPressure became false again; zero while it is true
}

const (
	// maxEventSkew is the largest gap between a kill and its SystemOOM event. Both times are in whole seconds.
	maxEventSkew = 3 * time.Second
	// conditionLag is how long after a shortage the kubelet may set MemoryPressure: it checks every ten seconds.
	conditionLag = 20 * time.Second
	// A container that used at least farBelowPercent of its limit is never treated as the victim of a node OOM.
	farBelowPercent = 50
)

// causedKill reports whether the node's memory shortage, and not the container's limit, caused an OOM kill. used is the
// container's last memory sample, or zero. Evidence from the kubelet is required: a low sample proves nothing, since a
// burst of LIST requests can fill a limit between two samples, and neither do simultaneous kills of other containers,
// which are common when many tenants are under load.
//
// Without a sample only a SystemOOM event counts, so that a container that crash-loops at its limit is scaled up even
// on a node that stays short of memory.
func (n *nodeEvidence) causedKill(k *model.Kill, used int64) bool {
	switch {
	case n == nil || model.NearLimit(used, k.Limit, farBelowPercent):
		return false
	case slices.ContainsFunc(n.systemOOMs, func(at time.Time) bool { return at.Sub(k.At).Abs() <= maxEventSkew }):
		return true
	}
	return used > 0 && n.underPressure(k.At)
}

func (n *nodeEvidence) underPressure(at time.Time) bool {
	return !n.pressureFrom.IsZero() && n.pressureFrom.Sub(at) <= conditionLag && (n.pressureTo.IsZero() || n.pressureTo.After(at))
}
