package discovery

import (
	"context"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/discovery"
	_ "github.com/prometheus/prometheus/discovery/consul" // Each import registers its configuration type.
	_ "github.com/prometheus/prometheus/discovery/dns"
	_ "github.com/prometheus/prometheus/discovery/file"
	_ "github.com/prometheus/prometheus/discovery/http"
	_ "github.com/prometheus/prometheus/discovery/kubernetes"
	"github.com/prometheus/prometheus/discovery/targetgroup"
)

// syncMarkerSource names an artificial target group that marks a provider's initial result as complete, because
// Prometheus's manager does not distinguish a pending provider from an empty one. Being a group, the marker is
// delivered in order with the results.
const syncMarkerSource = "metapilot_kvass_answered"

// Some providers send their initial result in pieces. It is complete after a quietPeriod, or after maxSyncTime.
const (
	quietPeriod = 500 * time.Millisecond
	maxSyncTime = 10 * time.Second
)

// provider wraps a service discovery to add the sync marker. It is not a pointer, as the manager compares by value.
type provider struct{ discovery.Config }

// NewDiscoverer implements discovery.Config.
func (p provider) NewDiscoverer(o discovery.DiscovererOptions) (discovery.Discoverer, error) {
	d, err := p.Config.NewDiscoverer(o)
	if err != nil {
		return nil, err
	}
	return discoverer{d, p.Config}, nil
}

type discoverer struct {
	discovery.Discoverer
	config discovery.Config
}

// Run forwards the provider's groups, followed by the sync marker.
func (d discoverer) Run(ctx context.Context, up chan<- []*targetgroup.Group) {
	found := make(chan []*targetgroup.Group)
	go d.Discoverer.Run(ctx, found)
	var first time.Time
	var quiet <-chan time.Time
	emptyCheck := time.NewTimer(quietPeriod)
	defer emptyCheck.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case groups, more := <-found:
			if !more { // a static list
				send(ctx, up, syncMarker())
				return
			}
			if first.IsZero() {
				first = time.Now()
				emptyCheck.Stop()
			}
			if time.Since(first) < maxSyncTime {
				quiet = time.After(quietPeriod)
			}
			send(ctx, up, groups)
		case <-quiet:
			quiet = nil
			send(ctx, up, syncMarker())
		case <-emptyCheck.C:
			if isKnownEmpty(ctx, d.config) {
				send(ctx, up, syncMarker())
			} else {
				emptyCheck.Reset(maxSyncTime)
			}
		}
	}
}

func syncMarker() []*targetgroup.Group {
	return []*targetgroup.Group{{Source: syncMarkerSource, Targets: []model.LabelSet{{}}}} // The manager drops empty groups.
}

func send(ctx context.Context, up chan<- []*targetgroup.Group, groups []*targetgroup.Group) {
	select {
	case <-ctx.Done():
	case up <- groups:
	}
}
