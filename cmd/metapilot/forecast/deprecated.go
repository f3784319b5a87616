// Package forecast keeps an import path and the names that an earlier release exported.
//
// Deprecated: use github.com/metapilot/metapilot/forecast.
package forecast

import (
	"context"

	"github.com/metapilot/metapilot/forecast"
	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/gitops/proposal"
	"github.com/metapilot/metapilot/gitops/report"
)

// Deprecated: use [forecast.Config].
type Config forecast.Config

// Deprecated: use [forecast.Compare].
func Of(ctx context.Context, old, next []gitops.Cell, c *Config, r *report.Report) error {
	return forecast.Compare(ctx, old, next, (*forecast.Config)(c), r)
}

// Deprecated: use [forecast.BlockingBounds].
func Wishes(ctx context.Context, cells []gitops.Cell, c *Config) (map[string][]proposal.Bound, []string, error) {
	return forecast.BlockingBounds(ctx, cells, (*forecast.Config)(c))
}
