package model

import (
	"fmt"
	"time"
)

// Scale is the size of a tenant's cluster, according to the metrics of its API servers and etcd.
type Scale struct {
	Unknown  string // why it is not known; empty if it is
	At       time.Time
	Nodes    int64
	Pods     int64
	Objects  int64 // of all resources
	Bytes    int64 // in use in etcd's database
	Requests int64 // per second, without watches and rejected requests
}

// Describe formats the scale for messages.
func (s *Scale) Describe() string {
	text := fmt.Sprintf("%d nodes, %d pods, %d objects", s.Nodes, s.Pods, s.Objects)
	if s.Bytes > 0 {
		text += ", " + FormatAmount(Memory, s.Bytes) + " in etcd"
	}
	return fmt.Sprintf("%s, %d requests/s", text, s.Requests)
}

// BySize is what a component typically needs in a cluster of this scale. It never causes a scale-down, because tenants
// of equal scale can differ tenfold.
type BySize struct {
	Unknown string    // why it is not known; empty if it is
	Floor   Amounts   // minimum from the size table
	Row     string    // the table row that applies
	Fleet   Estimates // learned from the other tenants
}

// Estimates are the predictions of the models that were trained on this fleet.
type Estimates struct{ CPU, Memory Estimate }

// Of returns the estimate for a resource.
func (e *Estimates) Of(r Resource) *Estimate {
	if r == CPU {
		return &e.CPU
	}
	return &e.Memory
}

// Estimate is one model's prediction.
type Estimate struct {
	Amount  int64 // zero if there is none
	Error   int64 // 90th percentile of the cross-validated error, in percent
	Tenants int   // size of the training set
}
