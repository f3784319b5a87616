// Package source defines the interface of the recommender's usage sources, and merges their readings.
//
// To add a source:
//
//  1. Implement Source in a subpackage, and HistoryReader if it has past data. The constructor validates the configuration,
//     but sends no request.
//  2. Query only the given namespaces, honor the context, and limit the response size. Expect 10,000 containers.
//  3. Return amounts as reported; the model validates them. Never substitute a zero, an old value or the current time.
//     Describe missing data and its remedy in Result.Fault, which appears in the WorkloadProfile's status.
//  4. Run sourcetest.Contract against a fake server.
//  5. Add the source to cmd/workload-recommender and the docs.
package source

import (
	"context"
	"sync"
	"time"

	"github.com/metapilot/metapilot/recommender/model"
)

// Source reports current usage. It must be safe for concurrent use.
type Source interface {
	// Name identifies the source in flags, statuses and metrics, such as "metrics-server".
	Name() string
	// Read returns at most one reading per container and resource in the namespaces. If ctx is canceled, it returns the
	// readings so far.
	Read(ctx context.Context, namespaces []string) Result
}

// HistoryReader is a Source that also has past usage.
type HistoryReader interface {
	Source
	// History returns a namespace's peak usage in [from, to], in steps of at most five minutes and in the server's order.
	// Repeated calls return the same timestamps. The whole result is held in memory.
	History(ctx context.Context, namespace string, from, to time.Time) Result
}

// StartupFilter is a HistoryReader that can leave out past container startups. A pod's status shows only the latest.
type StartupFilter interface {
	// HistoryWithoutStartup is History without the CPU usage during model.Startup after each start and restart.
	HistoryWithoutStartup(ctx context.Context, namespace string, from, to time.Time) Result
}

// Result is the outcome of querying a source.
type Result struct {
	Readings []Reading
	// Fault explains to the user why readings are missing or unreliable. It is empty on success.
	Fault string
	// Partial is true if a retry may return more readings.
	Partial bool
}

// Reading is one measurement of a container's resource.
type Reading struct {
	Namespace, Pod, Container string
	Resource                  model.Resource
	At                        time.Time
	Amount                    float64       // millicores or bytes, not validated
	Window                    time.Duration // before At, over which Read measured the amount; 0 if it is not known
}

// NamedResult is a Result with the name of its source.
type NamedResult struct {
	Source string
	Answer Result
}

// ReadAll queries the sources concurrently, and returns the results in the same order.
func ReadAll(ctx context.Context, sources []Source, namespaces []string) []NamedResult {
	results := make([]NamedResult, len(sources))
	var wg sync.WaitGroup
	for i, s := range sources {
		wg.Go(func() { results[i] = NamedResult{s.Name(), s.Read(ctx, namespaces)} })
	}
	wg.Wait()
	return results
}
