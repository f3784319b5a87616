package etcdinspection

import (
	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/gauges"
)

var gaugeSet gauges.Set

// The series of an EtcdInspection are bounded by the number of checks and by the length of status.resources.
var (
	findingsGauge = gaugeSet.Declare("metapilot_etcd_inspection_findings",
		"Number of findings of a check, by level (Info, Warning or Critical). Absent if there are none.", "cluster", "check", "level")
	unknownGauge = gaugeSet.Declare("metapilot_etcd_inspection_check_unknown",
		"1 if a check could not run, or not on all members, else 0.", "cluster", "check")
	dueGauge = gaugeSet.Declare("metapilot_etcd_inspection_due_timestamp_seconds",
		"Time at which the next inspection is due, in Unix seconds. A suspended EtcdInspection has no metrics.", "cluster")
	keysGauge = gaugeSet.Declare("metapilot_etcd_inspection_resource_keys",
		"Number of keys of each resource in status.resources, which has up to 30.", "cluster", "resource")
	bytesGauge = gaugeSet.Declare("metapilot_etcd_inspection_resource_bytes",
		"Size of the keys and values of each resource in status.resources, in bytes.", "cluster", "resource")
	writesGauge = gaugeSet.Declare("metapilot_etcd_inspection_resource_writes_per_second",
		"Sampled rate of puts and deletes of each resource in status.resources.", "cluster", "resource")
)

func recordMetrics(ei *v1alpha1.EtcdInspection) {
	series := gaugeSet.For(ei, ei.Spec.ClusterRef.Name)
	defer series.Publish()
	ready := apimeta.FindStatusCondition(ei.Status.Conditions, v1alpha1.ReadyCondition)
	if ei.Spec.Suspend || ready != nil && ready.Reason == v1alpha1.HibernatedReason {
		return
	}
	counts := map[[2]string]float64{}
	for _, f := range ei.Status.Findings {
		counts[[2]string{f.Check, f.Severity}]++
	}
	for labels, count := range counts {
		series.Add(findingsGauge, count, labels[:]...)
	}
	for _, result := range ei.Status.Checks {
		series.AddBool(unknownGauge, result.Result == v1alpha1.CheckUnknown, result.Name)
	}
	for _, usage := range ei.Status.Resources {
		series.Add(keysGauge, float64(usage.Keys), usage.Name)
		series.Add(bytesGauge, float64(usage.SizeBytes), usage.Name)
		series.Add(writesGauge, float64(usage.WritesPerMinute)/60, usage.Name)
	}
	if last := ei.Status.LastInspectionTime; last != nil {
		series.Add(dueGauge, float64(last.Add(interval(ei)).Unix()))
	}
}
