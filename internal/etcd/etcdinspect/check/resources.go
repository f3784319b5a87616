package check

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
)

const (
	// defaultKeysPerResource is the number of pods that Kubernetes is tested with.
	defaultKeysPerResource = 150_000
	defaultWritesPerSecond = 500
	topResourceCount       = 10
)

func checkResources(d *Data, o *outcome) {
	o.addMissingData(d.Keyspace.Error)
	o.addMissingData(d.Writes.Error)
	var total Usage
	for _, name := range d.resourceNames() {
		usage, rate := d.Keyspace.Resources[name], d.Writes.PerSecond[name]
		total.Keys, total.Bytes = total.Keys+usage.Keys, total.Bytes+usage.Bytes
		if IsEvents(name) {
			continue
		}
		if usage.Keys >= cmp.Or(d.Thresholds.KeysPerResource, defaultKeysPerResource) {
			o.addFinding(warning, name+" keys", fmt.Sprintf("%s take %s, which makes lists slow and expensive",
				render.Count(usage.Keys, "key"), FormatBytes(usage.Bytes)),
				"delete the objects that are no longer needed, and limit their number with a ResourceQuota")
		}
		if rate >= float64(cmp.Or(d.Thresholds.WritesPerSecond, defaultWritesPerSecond)) {
			o.addFinding(warning, name+" writes", fmt.Sprintf("%.0f writes per second grow the history and load every watcher", rate),
				"find the client in the API server's audit log; often two controllers overwrite each other")
		}
	}
	o.summary = fmt.Sprintf("%s with %s", render.Count(total.Keys, "key"), FormatBytes(total.Bytes))
}

// resourceNames returns the resources that have keys or writes, sorted.
func (d *Data) resourceNames() []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(d.Keyspace.Resources)), maps.Keys(d.Writes.PerSecond))
	slices.Sort(names)
	return slices.Compact(names)
}

// topResources returns the resources with the most keys, bytes and writes, largest first. It returns none if either
// measurement is incomplete, because zero would stand for unknown.
func topResources(d *Data) (top []v1alpha1.EtcdResourceUsage) {
	if d.Keyspace.Error != "" || d.Writes.Error != "" || d.Writes.PerSecond == nil {
		return nil
	}
	type usage = v1alpha1.EtcdResourceUsage
	var usages []usage
	for _, name := range d.resourceNames() {
		usages = append(usages, usage{
			Name: name, Keys: d.Keyspace.Resources[name].Keys, SizeBytes: d.Keyspace.Resources[name].Bytes,
			WritesPerMinute: int64(math.Round(d.Writes.PerSecond[name] * 60)),
		})
	}
	selected := map[string]bool{}
	for _, amount := range []func(usage) int64{
		func(u usage) int64 { return u.WritesPerMinute },
		func(u usage) int64 { return u.Keys },
		func(u usage) int64 { return u.SizeBytes },
	} {
		slices.SortStableFunc(usages, func(a, b usage) int { return cmp.Compare(amount(b), amount(a)) })
		for _, u := range usages[:min(len(usages), topResourceCount)] {
			selected[u.Name] = selected[u.Name] || amount(u) > 0
		}
	}
	return slices.DeleteFunc(usages, func(u usage) bool { return !selected[u.Name] })
}
