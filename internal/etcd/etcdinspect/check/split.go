package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// A resource dominates if it has more than half of the data or of the writes, and enough of them to be worth a cluster.
const (
	splitBytes           = 256 << 20
	splitWritesPerSecond = 100
)

func checkSplit(d *Data, o *outcome) {
	if d.Cluster.Tenant == "" {
		o.notApplicable, o.summary = true, "only the main etcd of a tenant can be split"
		return
	}
	o.addMissingData(d.Keyspace.Error)
	o.addMissingData(d.Writes.Error)
	var bytes, writes float64
	for _, name := range d.resourceNames() {
		bytes, writes = bytes+float64(d.Keyspace.Resources[name].Bytes), writes+d.Writes.PerSecond[name]
	}
	for _, name := range d.resourceNames() {
		if shares := d.dominance(name, bytes, writes); len(shares) > 0 && d.canSplit(name) {
			o.addFinding(info, name, fmt.Sprintf("%s account for %s", name, strings.Join(shares, " and ")), fmt.Sprintf(
				"give them an etcd of their own: metapilot -n %s etcd split %s %s", d.Cluster.Namespace, d.Cluster.Tenant, name))
		}
	}
	o.summary = "no resource that can be split dominates"
}

// dominance describes the resource's shares that are too large. A share of an incomplete scan would be meaningless.
func (d *Data) dominance(name string, allBytes, allWrites float64) (shares []string) {
	if size := d.Keyspace.Resources[name].Bytes; d.Keyspace.Error == "" && size >= splitBytes && 2*float64(size) > allBytes {
		shares = append(shares, fmt.Sprintf("%.0f%% of the data (%s)", 100*float64(size)/allBytes, FormatBytes(size)))
	}
	if rate := d.Writes.PerSecond[name]; d.Writes.Error == "" && rate >= splitWritesPerSecond && 2*rate > allWrites {
		shares = append(shares, fmt.Sprintf("%.0f%% of the writes (%.0f per second)", 100*rate/allWrites, rate))
	}
	return shares
}

// canSplit is false for a resource that is split already, whose old keys stay until the cleanup.
func (d *Data) canSplit(name string) bool {
	resource := v1alpha1.DedicatedResource(name)
	return slices.Contains(v1alpha1.DedicatedResources(), resource) && !slices.Contains(d.Cluster.Dedicated, resource)
}
