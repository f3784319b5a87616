package model

import "time"

const (
	// Startup is how long after each start a container's CPU usage is left out of the history.
	Startup = 2 * time.Minute
	// crashLoop is how long a container must have only restarted before its startup CPU usage is recommended.
	crashLoop = 10 * time.Minute
)

// DuringStartup reports whether a CPU sample, averaged over the window that ends at the time at, includes the startup
// of a container that started at the time started.
func DuringStartup(started, at time.Time, window time.Duration) bool {
	return at.Add(-window).Before(started.Add(Startup))
}

// AddStartup records a CPU sample from the container's startup. It only affects StartupCPU, not the history.
func (c *Container) AddStartup(s Sample) {
	if s.valid(CPU) && c.usage[CPU].samples == 0 && c.usage[Memory].Span() >= crashLoop {
		c.startupCPU = max(c.startupCPU, float32(s.Amount), 1)
	}
}

// StartupCPU returns the peak usage, in millicores, from a time in which the container kept restarting and had never
// got past its startup. It is 0 if there was no such time.
func (c *Container) StartupCPU() float64 { return float64(c.startupCPU) }
