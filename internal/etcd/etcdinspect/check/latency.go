package check

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"
)

// minSlowSamples keeps a few outliers on an idle member from counting as its 99th percentile.
const minSlowSamples = 5

// criticalLatency is etcd's default election timeout.
const criticalLatency = time.Second

const diskRemedy = "give etcd a dedicated SSD or more IOPS, and move other I/O off its disk"

// latencies lists the histograms. The thresholds are bucket bounds, so no percentile has to be interpolated.
var latencies = []struct {
	metric, name string
	warning      time.Duration
	remedy       string
}{
	{WALFsyncMetric, "WAL fsync", 64 * time.Millisecond, diskRemedy},
	{CommitMetric, "backend commit", 256 * time.Millisecond, diskRemedy},
	{PeerRoundTripMetric, "round trip", 102400 * time.Microsecond,
		"check the network and the CPU of both members, or raise --heartbeat-interval and --election-timeout"},
}

func checkLatency(d *Data, o *outcome) {
	for _, m := range d.scraped(o) {
		baseline, period := Metrics{}, "since the member started"
		if len(m.Earlier) > 0 {
			baseline = m.Earlier[len(m.Earlier)-1]
			period = "in the last " + formatDuration(m.Metrics.Time.Sub(baseline.Time))
		}
		for _, l := range latencies {
			series := m.Metrics.Histograms[l.metric]
			if len(series) == 0 && l.metric != PeerRoundTripMetric { // A peer has no series until it is probed.
				o.addMissingData(m.Name + " does not export " + l.metric)
			}
			for _, peer := range slices.Sorted(maps.Keys(series)) {
				bound := p99LowerBound(series[peer], baseline.Histograms[l.metric][peer])
				if name, current := d.peerSuffix(peer); current && bound >= l.warning {
					o.addFinding(latencySeverity(bound), m.Name+" "+l.name+name,
						fmt.Sprintf("the 99th percentile of the %s latency is above %s %s", l.name, bound, period), l.remedy)
				}
			}
		}
	}
	o.summary = "no slow disk or peer"
}

func latencySeverity(latency time.Duration) string {
	if latency >= criticalLatency {
		return critical
	}
	return warning
}

// peerSuffix names the peer of a series. current is false for a removed member, whose series etcd keeps.
func (d *Data) peerSuffix(peer string) (suffix string, current bool) {
	if peer == "" {
		return "", true
	}
	id, err := strconv.ParseUint(peer, 16, 64)
	return " to " + d.memberName(id), err == nil && slices.ContainsFunc(d.Members, func(m Member) bool { return m.ID == id })
}

// p99LowerBound returns the highest bucket bound that more than 1% of the observations since the baseline exceed.
func p99LowerBound(now, baseline Histogram) time.Duration {
	if now.Count < baseline.Count {
		baseline = Histogram{}
	}
	total, highest := int64(now.Count-baseline.Count), 0.0
	for bound, count := range now.Buckets {
		if slow := total - int64(count-baseline.Buckets[bound]); slow >= minSlowSamples && slow*100 > total {
			highest = max(highest, bound)
		}
	}
	return time.Duration(highest * float64(time.Second)).Round(time.Microsecond)
}
