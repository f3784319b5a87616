package model

import (
	"math"
	"time"
)

// Resource is CPU or Memory. Its values are array indices.
type Resource uint8

// The resources. Resources is their number.
const (
	CPU    Resource = iota // in millicores
	Memory                 // in bytes, working set
	Resources
)

func (r Resource) String() string {
	if r == CPU {
		return "cpu"
	}
	return "memory"
}

// Sample is one measurement of a container in one pod.
type Sample struct {
	Replica string // name of the pod
	At      time.Time
	Amount  float64 // millicores or bytes
}

// Fault is the reason why a sample was rejected.
type Fault uint8

// The possible results of adding a sample.
const (
	None       Fault = iota
	Invalid          // negative, NaN or implausibly large
	Duplicate        // same timestamp as the replica's last sample
	OutOfOrder       // older than the replica's last sample
	Future           // timestamp is in the future
	ClockJump        // the clock went backwards and the history was rewound; the sample was accepted
	faultCount
)

func (f Fault) String() string {
	return [faultCount]string{"None", "Invalid", "Duplicate", "OutOfOrder", "Future", "ClockJump"}[f]
}

const (
	// maxClockSkew is how far in the future a timestamp may be.
	maxClockSkew = time.Minute
	// The largest valid samples: a million cores and a pebibyte.
	maxCPU, maxMemory = 1e9, 1 << 50
)

func (s Sample) valid(r Resource) bool {
	bound := float64(maxCPU)
	if r == Memory {
		bound = maxMemory
	}
	return !math.IsNaN(s.Amount) && s.Amount >= 0 && s.Amount <= bound && s.At.Unix() > 0
}
