package sim

import (
	"cmp"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// usageJustifiesGrowth reports whether usage has stayed above the policy's threshold, or is projected to exceed the
// allocated amount. It reimplements the scaler's estimators to check them; the factor 0.999 allows for their rounding.
func usageJustifiesGrowth(usage []model.Sample, allocated int64, r model.Resource, p *model.Policy) bool {
	source := p.Memory
	if r == model.CPU {
		source = p.CPU
		source.Above = cmp.Or(source.Above, 80) // the lowest default; see needsCPU
	}
	if len(usage) == 0 {
		return false
	}
	last := usage[len(usage)-1].At
	allAbove, coversWindow := true, false
	for _, s := range usage {
		if last.Sub(s.At) > source.For {
			coversWindow = true
			continue
		}
		coversWindow = coversWindow || last.Sub(s.At) == source.For
		used := model.Amounts{CPU: s.CPU, Memory: s.Memory}.Of(r)
		allAbove = allAbove && float64(used) > 0.999*float64(allocated)*float64(source.Above)/100
	}
	return allAbove && coversWindow || source.Projection > 0 && projectedMemory(usage, source.Projection) > 0.999*float64(allocated)
}

// contended reports whether a pod competes for CPU. It is also true if the node's usage is unknown.
func contended(pod *model.Pod) bool {
	return pod.CPUWait >= 10 || pod.NodeCPU.Used*100 >= pod.NodeCPU.Allocatable*80
}

// needsCPU reports whether a pod's CPU usage justifies a temporary increase (a boost). Without a threshold in the
// policy or a CPU limit, that also requires contention on the node, or a pod that is unready or waits for CPU.
func needsCPU(pod *model.Pod, size model.Size, p *model.Policy) bool {
	switch {
	case !usageJustifiesGrowth(pod.Usage, size.Requests.CPU, model.CPU, p):
		return false
	case p.CPU.Above > 0 || size.Limits.CPU > 0 || !pod.Ready || pod.CPUWait >= 10:
		return true
	}
	return contended(pod) && lastCPUAbove(pod.Usage, size.Requests.CPU)
}

// startsContended reports whether a container is starting while it competes for CPU.
func startsContended(pod *model.Pod, now time.Time) bool {
	return (!pod.Ready || now.Sub(pod.Started) < time.Minute) && contended(pod)
}

// runsSaturated reports whether a pod has a small request on a node without idle CPU.
func runsSaturated(pod *model.Pod, size model.Size) bool {
	return pod.NodeCPU.Used > 0 && pod.NodeCPU.Used*100 >= pod.NodeCPU.Allocatable*95 && size.Requests.CPU < 200
}

// followsUsage reports whether the follow policy sets the CPU request. High usage then raises the request without a
// boost.
func (c *component) followsUsage() bool {
	return c.policy.Follow && c.policy.Estimate && c.size.Limits.CPU == 0
}

// projectedMemory extrapolates memory by linear regression. It returns 0 unless usage rises with R² >= 0.8.
func projectedMemory(usage []model.Sample, horizon time.Duration) float64 {
	n := float64(len(usage))
	var meanT, meanM float64
	for _, s := range usage {
		meanT, meanM = meanT+s.At.Sub(usage[0].At).Seconds()/n, meanM+float64(s.Memory)/n
	}
	var varTime, covariance, varMemory float64
	for _, s := range usage {
		t, m := s.At.Sub(usage[0].At).Seconds()-meanT, float64(s.Memory)-meanM
		varTime, covariance, varMemory = varTime+t*t, covariance+t*m, varMemory+m*m
	}
	if varTime == 0 || varMemory == 0 || covariance <= 0 || covariance*covariance/(varTime*varMemory) < 0.799 {
		return 0
	}
	return float64(usage[len(usage)-1].Memory) + covariance/varTime*horizon.Seconds()
}

// starvedOfMemory reports whether a running pod is not ready, and its last reading is close to the decided memory limit.
func starvedOfMemory(o *model.Observed, p *model.Policy) bool {
	threshold := 0.999 * float64(o.Size.Limits.Memory) * float64(p.Pressure.Threshold()) / 100
	return p.Pressure.Enabled && slices.ContainsFunc(o.Pods, func(pod model.Pod) bool {
		n := len(pod.Usage)
		return pod.Running && !pod.Ready && n > 0 && float64(pod.Usage[n-1].Memory) >= threshold
	})
}
