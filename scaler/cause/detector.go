package cause

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// detector holds the input of one rule: the component's state and its policy. Its methods are helpers for the rules.
type detector struct {
	obs    *model.Observed
	policy *model.Policy
	active bool // the previous reconcile diagnosed the cause that this rule detects
}

// hysteresisPercent lowers the thresholds of a cause that is already diagnosed, so that the diagnosis does not flap.
const hysteresisPercent = 80

// exceeds compares a value with a threshold, with hysteresis. It is false for NaN.
func (d *detector) exceeds(value, threshold float64) bool {
	return value > threshold || d.active && value > threshold*hysteresisPercent/100
}

// maxSampleAge is the age from which a usage sample is stale.
const maxSampleAge = 2 * time.Minute

// eachAPIServer visits the API servers that have fresh metrics.
func (d *detector) eachAPIServer(visit func(*model.Pod, *model.Reading)) {
	for i := range d.obs.Pods {
		if r := d.obs.Pods[i].FreshReading(d.obs.Now); r != nil && r.APIServer != nil {
			visit(&d.obs.Pods[i], r)
		}
	}
}

// cpuRange is a pod's lowest and highest CPU usage during sources.cpu.for, in percent of its request.
type cpuRange struct {
	low, high int64
	known     bool
}

// cpuUsage returns a pod's recent CPU usage. It is unknown without a request, or with stale or too few samples.
func (d *detector) cpuUsage(pod *model.Pod) (c cpuRange) {
	request, n := pod.Actual.Requests.CPU, len(pod.Usage)
	if request == 0 || n == 0 || pod.Terminating || d.obs.Metrics != "" {
		return c
	}
	last := pod.Usage[n-1].At
	start := last.Add(-d.policy.CPU.For)
	low, high := pod.Usage[n-1].CPU, int64(0)
	for _, sample := range slices.Backward(pod.Usage) {
		low, high = min(low, sample.CPU), max(high, sample.CPU)
		if !sample.At.After(start) {
			c.known = d.obs.Now.Sub(last) <= maxSampleAge
			break
		}
	}
	c.low, c.high = low*100/request, high*100/request
	return c
}

// throttledPercent of the CFS periods is the threshold of kubernetes-mixin's alert CPUThrottlingHigh.
const throttledPercent = 25

// aboveCPUThreshold reports whether usage is high enough to trigger a scale-up. It applies no hysteresis if the CPU
// request tracks the daily load (follow.enabled), because the request is then raised at once.
func (d *detector) aboveCPUThreshold(used cpuRange) bool {
	if estimator.CPUFollowsLoad(d.obs, d.policy) {
		return used.known && used.low > d.cpuThreshold()
	}
	return used.known && d.exceeds(float64(used.low), float64(d.cpuThreshold()))
}

// cpuThreshold returns the usage that triggers a scale-up, in percent of the request.
func (d *detector) cpuThreshold() int64 {
	source, _ := estimator.CPUSource(d.obs, d.policy)
	return source.Above
}

// mayLackCPU reports whether a pod is throttled or uses about all of its request.
func (d *detector) mayLackCPU(pod *model.Pod) bool {
	c := d.cpuUsage(pod)
	return pod.Throttled >= throttledPercent || c.known && c.high >= max(spareCPUBelow, d.cpuThreshold())
}

// spareCPUBelow is the percentage of its request below which a pod cannot be waiting for CPU.
const spareCPUBelow = 90

// countOf converts a rate to the number of events between two scrapes.
func countOf(r *model.Reading, perSecond float64) float64 { return perSecond * r.Over.Seconds() }

// minP99Samples is the number of observations that a 99th percentile needs.
const minP99Samples = 100

func ms(d time.Duration) string { return fmt.Sprintf("%dms", d.Milliseconds()) }

// joinNames lists a few distinct names. It sorts them, so that the message is stable.
func joinNames(all []string) string {
	slices.Sort(all)
	all = slices.Compact(all)
	if n := len(all); n > maxNames {
		all = append(all[:maxNames:maxNames], "others")
	}
	if n := len(all); n > 1 {
		return strings.Join(all[:n-1], ", ") + " and " + all[n-1]
	}
	return strings.Join(all, "")
}

const (
	maxNames         = 3
	maxNameLength    = 100 // in bytes; tenants choose these names
	maxEvidenceLines = 8
)

func truncate(name string) string {
	if len(name) <= maxNameLength {
		return name
	}
	return strings.ToValidUTF8(name[:maxNameLength], "") + "..."
}
