// Package oom reads OOM kills from pod statuses. It is stateless; older kills come from the ClusterScaler's status.
package oom

import (
	"context"

	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

// Source implements source.Source.
type Source struct{}

var _ source.Source = Source{}

// Start only waits, because the controller already watches pods.
func (Source) Start(ctx context.Context, _ func()) error {
	<-ctx.Done()
	return nil
}

// Look adds the OOM kills from the pods' container statuses that o does not list yet.
func (Source) Look(c source.Component, o *model.Observed) {
	known := map[string]bool{}
	for _, k := range o.Kills {
		known[k.Container] = true
	}
	for _, pod := range c.Pods {
		for _, k := range podresize.Kills(pod, c.Container) {
			if !known[k.Container] {
				o.Kills = append(o.Kills, source.OOMKill(pod, c.Container, k))
			}
		}
	}
}
