package fleet

import (
	"cmp"
	"strings"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// Key identifies a component by its ClusterScaler.
type Key struct{ Namespace, Name, Component string }

// String formats the key for messages.
func (k Key) String() string { return k.Namespace + "/" + k.Name + " " + k.Component }

func (k Key) compare(other Key) int {
	return cmp.Or(strings.Compare(k.Namespace, other.Namespace), strings.Compare(k.Name, other.Name),
		strings.Compare(k.Component, other.Component))
}

// Candidate is a scale-down in the queue.
type Candidate struct {
	Key
	Group  string
	Since  time.Time     // when it entered the queue
	Saving model.Amounts // the requests that it frees, summed over all pods
	Risk   int64         // see RiskOf
	DryRun bool
	Told   bool      // the dry run has already been recorded
	Missed time.Time // when it was last admitted but not applied, or zero
}

// requeueDelay is how long a candidate waits after it was admitted but not applied.
const requeueDelay = time.Hour

// gibPerCore converts memory to CPU for comparing savings. Typical nodes have 4 to 8 GiB per core.
const gibPerCore = 4

func inMillicores(s model.Amounts) int64 { return s.CPU + s.Memory*1000/(gibPerCore<<30) }

// agedRisk subtracts a point for each day in the queue, so that risky candidates do not starve.
func (c *Candidate) agedRisk(now time.Time) int64 {
	if c.Since.IsZero() || now.Before(c.Since) {
		return c.Risk
	}
	return c.Risk - int64(now.Sub(c.Since)/(24*time.Hour))
}

// queueOrder sorts by lowest risk, then by largest saving, then by name.
func queueOrder(now time.Time) func(a, b *Candidate) int {
	return func(a, b *Candidate) int {
		return cmp.Or(cmp.Compare(a.agedRisk(now), b.agedRisk(now)),
			cmp.Compare(inMillicores(b.Saving), inMillicores(a.Saving)), a.compare(b.Key))
	}
}
