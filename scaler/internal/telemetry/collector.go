package telemetry

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/status"
)

// indexByIssue selects the few ClusterScalers with a blocked scale-up or a diagnosed cause.
const (
	indexByIssue = "metapilot.io/issue"
	hasIssue     = "true"
)

var (
	blockedDesc = prometheus.NewDesc("metapilot_scaler_held",
		"1 for each component whose scale-up is currently blocked by a guard.",
		[]string{"namespace", "name", "component", "guard"}, nil)
	causesDesc = prometheus.NewDesc("metapilot_scaler_causes",
		"1 for each cause of degradation that is currently diagnosed for a component.",
		[]string{"namespace", "name", "component", "cause"}, nil)
)

// AddIndex adds the cache index that the collector needs.
func AddIndex(ctx context.Context, indexer client.FieldIndexer) error {
	return indexer.IndexField(ctx, &v1alpha1.ClusterScaler{}, indexByIssue, func(o client.Object) []string {
		components := o.(*v1alpha1.ClusterScaler).Status.Components
		for i := range components {
			if c := &components[i]; status.ScaleUpBlocked(c) || len(c.Causes) > 0 {
				return []string{hasIssue}
			}
		}
		return nil
	})
}

// NewCollector returns a collector of the scale-ups that are blocked and the causes that are diagnosed right now. It
// reads them from the cached statuses, so that no series outlives its object, and is silent until elected is closed.
func NewCollector(cache client.Reader, elected <-chan struct{}) prometheus.Collector {
	return collector{cache: cache, elected: elected}
}

type collector struct {
	cache   client.Reader
	elected <-chan struct{}
}

func (collector) Describe(out chan<- *prometheus.Desc) {
	out <- blockedDesc
	out <- causesDesc
}

func (c collector) Collect(out chan<- prometheus.Metric) {
	select {
	case <-c.elected:
	default:
		return
	}
	var list v1alpha1.ClusterScalerList
	withIssue := client.MatchingFields{indexByIssue: hasIssue}
	err := c.cache.List(context.Background(), &list, withIssue, client.UnsafeDisableDeepCopy)
	if err != nil {
		return // reporting the error would fail the whole scrape
	}
	for i := range list.Items {
		cs := &list.Items[i]
		for j := range cs.Status.Components {
			component := &cs.Status.Components[j]
			gauge := func(desc *prometheus.Desc, label string) {
				out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, 1, cs.Namespace, cs.Name, component.Name, label)
			}
			if status.ScaleUpBlocked(component) {
				gauge(blockedDesc, component.Held.Guard)
			}
			for _, cause := range component.Causes {
				gauge(causesDesc, cause.Type)
			}
		}
	}
}
