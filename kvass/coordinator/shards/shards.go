// Package shards lists and scales the shards, as StatefulSets, local processes or a static list. It never deletes data.
package shards

import "context"

// Shard is one Prometheus, or several replicas with the same targets.
type Shard struct {
	Name string
	Zone string // optional
	// Replicas are the URLs of the sidecars. A shard without any uses the coordinator's HTTP SD, and reports no state.
	Replicas []string
	// Partial is true if the shard has fewer replicas than the others. Calling Scale with the current count repairs
	// that.
	Partial bool
}

// Provider manages the shards.
type Provider interface {
	// List returns the shards in a stable order.
	List(ctx context.Context) ([]Shard, error)
	// Scale sets the number of shards. It removes the last ones first.
	Scale(ctx context.Context, n int) error
}
