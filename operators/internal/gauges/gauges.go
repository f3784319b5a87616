// Package gauges exports the state of objects. All series of an object are replaced at once, so that no scrape misses one
// that persists, which would reset its alerts.
package gauges

import (
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
)

// Set is the gauges of one kind of object.
type Set struct {
	objects sync.Map // client.ObjectKey -> *Batch
}

// Gauge is a metric with the labels namespace and name, and up to three more.
type Gauge struct {
	set    *Set
	desc   *prometheus.Desc
	labels int
}

// Declare registers a gauge.
func (s *Set) Declare(name, help string, labels ...string) *Gauge {
	g := &Gauge{s, prometheus.NewDesc(name, help, append([]string{"namespace", "name"}, labels...), nil), len(labels)}
	metrics.Registry.MustRegister(g)
	return g
}

// Forget removes the series of an object.
func (s *Set) Forget(key client.ObjectKey) { s.objects.Delete(key) }

// Retain removes the series of all other objects.
func (s *Set) Retain(keys []client.ObjectKey) {
	for key := range s.objects.Range {
		if !slices.Contains(keys, key.(client.ObjectKey)) {
			s.objects.Delete(key)
		}
	}
}

// Batch is the series of one object.
type Batch struct {
	set    *Set
	key    client.ObjectKey
	shared []string // label values that all series have
	values map[series]float64
}

type series struct {
	gauge  *Gauge
	labels [3]string // an array, so that series can be a map key
}

// For starts a Batch to replace an object's series. These label values precede those passed to Add.
func (s *Set) For(object client.Object, labels ...string) *Batch {
	return &Batch{s, client.ObjectKeyFromObject(object), labels, map[series]float64{}}
}

// Add sets one series.
func (b *Batch) Add(g *Gauge, value float64, labels ...string) {
	id := series{gauge: g}
	copy(id.labels[:], slices.Concat(b.shared, labels))
	b.values[id] = value
}

// AddBool sets one series to 1 or 0.
func (b *Batch) AddBool(g *Gauge, value bool, labels ...string) {
	b.Add(g, map[bool]float64{true: 1}[value], labels...)
}

// Publish replaces the object's series. The batch must not change afterwards.
func (b *Batch) Publish() { b.set.objects.Store(b.key, b) }

// Describe implements prometheus.Collector.
func (g *Gauge) Describe(out chan<- *prometheus.Desc) { out <- g.desc }

// Collect implements prometheus.Collector.
func (g *Gauge) Collect(out chan<- prometheus.Metric) {
	for _, stored := range g.set.objects.Range {
		b := stored.(*Batch)
		for id, value := range b.values {
			if id.gauge == g {
				labels := append([]string{b.key.Namespace, b.key.Name}, id.labels[:g.labels]...)
				out <- prometheus.MustNewConstMetric(g.desc, prometheus.GaugeValue, value, labels...)
			}
		}
	}
}
