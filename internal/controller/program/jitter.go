package program

import (
	"fmt"
	"math/rand"

	"github.com/fluxcd/pkg/runtime/jitter"
	"github.com/spf13/pflag"
)

// Jitter configures jitter.JitteredIntervalDuration for the process, so that objects created together are not
// reconciled in lockstep.
type Jitter struct {
	options jitter.IntervalOptions
}

// Register adds --interval-jitter-percentage.
func (j *Jitter) Register(f *pflag.FlagSet) {
	j.options.BindFlags(f)
	f.Lookup("interval-jitter-percentage").Usage = "Random variation of periodic reconcile intervals, in percent (0 to 99)."
}

// Apply validates the flag and enables the jitter. Call it before any controller starts.
func (j *Jitter) Apply() error {
	if err := j.options.SetGlobalJitter(rand.New(concurrentSource{})); err != nil {
		return fmt.Errorf("invalid --interval-jitter-percentage %d: %w", j.options.Percentage, err)
	}
	return nil
}

// concurrentSource is safe for concurrent workers, unlike the source that Flux uses by default.
type concurrentSource struct{}

func (concurrentSource) Int63() int64 { return rand.Int63() }

func (concurrentSource) Seed(int64) {}
