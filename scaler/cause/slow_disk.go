package cause

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/scaler/model"
)

// The p99 latencies that etcd's documentation requires of a disk, and that of etcd-mixin's alert for slow requests.
const (
	slowFsync   = 10 * time.Millisecond
	slowCommit  = 25 * time.Millisecond
	slowStorage = 150 * time.Millisecond
)

// slowDisk detects high disk latency in etcd, or an API server that it slows down. Says is the finding, Helps the fix.
func slowDisk(d *detector) model.Cause {
	c := model.Cause{
		Says:  "etcd disk latency is high",
		Helps: "give etcd a faster or dedicated disk",
	}
	// Beside has the tenant's other components. A client of etcd is judged by all etcds' disks, an etcd by its own.
	if d.obs.Beside[etcdnames.TenantName] != nil && !etcdnames.IsEtcd(d.obs.Component) {
		var etcd []model.Pod
		for _, name := range slices.Sorted(maps.Keys(d.obs.Beside)) {
			if etcdnames.IsEtcd(name) {
				etcd = append(etcd, d.obs.Beside[name]...)
			}
		}
		return d.diagnoseAPIServer(etcd, c)
	}
	for i := range d.obs.Pods {
		d.checkDisk(&d.obs.Pods[i], &c)
	}
	lacksCPU := func(pod model.Pod) bool {
		used := d.cpuUsage(&pod)
		return pod.Throttled >= throttledPercent || used.known && used.low > d.cpuThreshold()
	}
	switch {
	case c.Confidence == 0:
		return none
	case slices.ContainsFunc(d.obs.Pods, lacksCPU): // That also inflates the measured latency.
		c.Confidence = lowConfidence
	default:
		c.Memory = model.CannotHelp
	}
	c.Evidence = append(c.Evidence, d.apiServerEvidence()...)
	return c
}

// checkDisk adds confidence and evidence to c if an etcd member's disk is slow.
func (d *detector) checkDisk(pod *model.Pod, c *model.Cause) {
	r := pod.FreshReading(d.obs.Now)
	if r == nil || r.Etcd == nil {
		return
	}
	fsync, commit := d.isSlow(r, &r.Etcd.Fsync, slowFsync), d.isSlow(r, &r.Etcd.Commit, slowCommit)
	if !fsync && !commit {
		return
	}
	c.Confidence = max(c.Confidence, mediumConfidence)
	if fsync && commit {
		c.Confidence = highConfidence
	}
	c.Evidence = append(c.Evidence, fmt.Sprintf("%s: WAL fsync p99 %s (%.0f/s; should be below 10ms), "+
		"backend commit p99 %s (%.0f/s; should be below 25ms)",
		pod.Name, ms(r.Etcd.Fsync.P99), r.Etcd.Fsync.Count, ms(r.Etcd.Commit.P99), r.Etcd.Commit.Count))
}

func (d *detector) isSlow(r *model.Reading, l *model.Latency, threshold time.Duration) bool {
	return countOf(r, l.Count) >= minP99Samples && d.exceeds(float64(l.P99), float64(threshold))
}

// apiServerEvidence describes the etcd latency that the tenant's API servers see.
func (d *detector) apiServerEvidence() (all []string) {
	servers := d.obs.Beside["kube-apiserver"]
	for i := range servers {
		if r := servers[i].FreshReading(d.obs.Now); r != nil && r.APIServer != nil && r.APIServer.Storage.Count > 0 {
			all = append(all, describeStorageLatency(&servers[i], &r.APIServer.Storage))
		}
	}
	return all
}

func describeStorageLatency(pod *model.Pod, l *model.Latency) string {
	return fmt.Sprintf("%s: etcd request latency p99 %s, mean %s (%.0f/s)", pod.Name, ms(l.P99), ms(l.Mean), l.Count)
}

// diagnoseAPIServer returns the cause for an API server, if both etcd's disk and its requests to etcd are slow.
func (d *detector) diagnoseAPIServer(etcd []model.Pod, c model.Cause) model.Cause {
	for i := range etcd {
		d.checkDisk(&etcd[i], &c)
	}
	slowRequests := false
	d.eachAPIServer(func(pod *model.Pod, r *model.Reading) {
		if d.isSlow(r, &r.APIServer.Storage, slowStorage) {
			slowRequests, c.Evidence = true, append(c.Evidence, describeStorageLatency(pod, &r.APIServer.Storage))
		}
	})
	if c.Confidence == 0 || !slowRequests {
		return none
	}
	c.Confidence -= 10 // slow requests can have other causes
	c.Says, c.CPU, c.Memory = "the API server is slowed down by high etcd disk latency", model.CannotHelp, model.CannotHelp
	return c
}
