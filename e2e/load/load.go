// Package load generates the overloads that the demo, the suites and the benchmarks apply to a tenant. Its list storm
// is the same as that of the command "metapilot storm".
package load

import (
	"context"

	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/internal/overload/liststorm"
)

type (
	// Target selects the component whose memory a storm fills.
	Target = liststorm.Target
	// StormCounts counts the successful and failed requests of a storm so far.
	StormCounts = liststorm.Counts
)

// The targets of a storm.
const (
	APIServer = liststorm.APIServer
	Etcd      = liststorm.Etcd
	EtcdScan  = liststorm.EtcdScan
)

const namespace = liststorm.Namespace

// Fill creates the objects that the target lists.
func Fill(ctx context.Context, config *rest.Config, target Target, objects, bytes int) error {
	return liststorm.Fill(ctx, config, target, objects, bytes)
}

// Storm starts clients that list the target's objects until the context ends.
func Storm(ctx context.Context, config *rest.Config, target Target, clients int) (*StormCounts, error) {
	return liststorm.Start(ctx, target.List, clients, config)
}
