package etcdinspection

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// The series of an EtcdInspection are bounded by the number of checks and by the length of status.resources.
var (
	findingsDesc = prometheus.NewDesc("metapilot_etcd_inspection_findings",
		"Number of findings of a check, by level (Info, Warning or Critical). Absent if there are none.",
		[]string{"namespace", "name", "cluster", "check", "level"}, nil)
	unknownDesc = prometheus.NewDesc("metapilot_etcd_inspection_check_unknown",
		"1 if a check could not run, or not on all members, else 0.",
		[]string{"namespace", "name", "cluster", "check"}, nil)
	dueDesc = prometheus.NewDesc("metapilot_etcd_inspection_due_timestamp_seconds",
		"Time at which the next inspection is due, in Unix seconds. A suspended EtcdInspection has no metrics.",
		[]string{"namespace", "name", "cluster"}, nil)
	keysDesc = prometheus.NewDesc("metapilot_etcd_inspection_resource_keys",
		"Number of keys of each resource in status.resources, which has up to 30.",
		[]string{"namespace", "name", "cluster", "resource"}, nil)
	bytesDesc = prometheus.NewDesc("metapilot_etcd_inspection_resource_bytes",
		"Size of the keys and values of each resource in status.resources, in bytes.",
		[]string{"namespace", "name", "cluster", "resource"}, nil)
	writesDesc = prometheus.NewDesc("metapilot_etcd_inspection_resource_writes_per_second",
		"Sampled rate of puts and deletes of each resource in status.resources.",
		[]string{"namespace", "name", "cluster", "resource"}, nil)
)

// collector replaces all series of an EtcdInspection at once, so that no scrape misses a finding that persists.
type collector struct {
	series sync.Map // client.ObjectKey -> []prometheus.Metric
}

var exported = &collector{}

func init() { metrics.Registry.MustRegister(exported) }

func (c *collector) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{findingsDesc, unknownDesc, dueDesc, keysDesc, bytesDesc, writesDesc} {
		out <- desc
	}
}

func (c *collector) Collect(out chan<- prometheus.Metric) {
	for _, series := range c.series.Range {
		for _, metric := range series.([]prometheus.Metric) {
			out <- metric
		}
	}
}

func (c *collector) forget(key client.ObjectKey) { c.series.Delete(key) }

func (c *collector) set(ei *v1alpha1.EtcdInspection) {
	ready := apimeta.FindStatusCondition(ei.Status.Conditions, v1alpha1.ReadyCondition)
	if ei.Spec.Suspend || ready != nil && ready.Reason == v1alpha1.HibernatedReason {
		c.forget(client.ObjectKeyFromObject(ei))
		return
	}
	var series []prometheus.Metric
	add := func(desc *prometheus.Desc, value float64, labels ...string) {
		labels = append([]string{ei.Namespace, ei.Name, ei.Spec.ClusterRef.Name}, labels...)
		series = append(series, prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, labels...))
	}
	counts := map[[2]string]float64{}
	for _, f := range ei.Status.Findings {
		counts[[2]string{f.Check, f.Severity}]++
	}
	for labels, count := range counts {
		add(findingsDesc, count, labels[:]...)
	}
	for _, result := range ei.Status.Checks {
		add(unknownDesc, map[string]float64{v1alpha1.CheckUnknown: 1}[result.Result], result.Name)
	}
	for _, usage := range ei.Status.Resources {
		add(keysDesc, float64(usage.Keys), usage.Name)
		add(bytesDesc, float64(usage.SizeBytes), usage.Name)
		add(writesDesc, float64(usage.WritesPerMinute)/60, usage.Name)
	}
	if last := ei.Status.LastInspectionTime; last != nil {
		add(dueDesc, float64(last.Add(interval(ei)).Unix()))
	}
	c.series.Store(client.ObjectKeyFromObject(ei), series)
}
