// Package forecast forwards to github.com/metapilot/metapilot/forecast, which new code should import instead.
package forecast

import (
	"context"

	"github.com/metapilot/metapilot/forecast"
	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/gitops/proposal"
	"github.com/metapilot/metapilot/gitops/report"
)

// Config has the fields of [forecast.Config].
type Config forecast.Config

// Of forecasts the effect of changing the old cells to the next ones. It calls [forecast.Compare].
func Of(ctx context.Context, old, next []gitops.Cell, c *Config, r *report.Report) error {
	return forecast.Compare(ctx, old, next, (*forecast.Config)(c), r)
}

// Wishes returns the policy bounds that block scaling, by cell. It calls [forecast.BlockingBounds].
func Wishes(ctx context.Context, cells []gitops.Cell, c *Config) (wishes map[string][]proposal.Bound, others []string, err error) {
	return forecast.BlockingBounds(ctx, cells, (*forecast.Config)(c))
}
