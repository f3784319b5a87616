package model

import "time"

// Boost is a temporary CPU request for one running pod. It is never part of a Size.
type Boost struct {
	Pod, UID       string
	CPU            int64 // the whole request, in millicores
	Source, Reason string
	Until          time.Time
	DryRun         bool
}

// SourcePacking marks a CPU request that was raised to what a pod needs on a packed node.
const SourcePacking = "packing"
