package podspec

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Seconds between two readiness probes. The kubelet also runs one as soon as the startup probe has passed.
const (
	// ServerReadiness is for etcd and kube-apiserver. They can be alive long before they are ready, and become ready
	// again after an outage, so clients wait for the next probe.
	ServerReadiness = 5
	// GatewayReadiness is for gateways, which are ready once they have started.
	GatewayReadiness = 10
	// ControllerReadiness is for containers that have no clients.
	ControllerReadiness = 30
)

// RelaxProbes slows the probes that run for a container's whole life. One that hangs is restarted after a minute.
func RelaxProbes(c *corev1.Container, readinessPeriod int32) {
	OverrideProbes(c, &v1alpha1.ContainerProbes{
		Liveness:  v1alpha1.ProbeTiming{PeriodSeconds: 20, FailureThreshold: 3},
		Readiness: v1alpha1.ProbeTiming{PeriodSeconds: readinessPeriod, FailureThreshold: 2},
	})
}

// OverrideProbes applies the timing, which may be nil, to the probes that the container has.
func OverrideProbes(c *corev1.Container, timing *v1alpha1.ContainerProbes) {
	if timing != nil {
		overrideProbe(c.StartupProbe, timing.Startup)
		overrideProbe(c.LivenessProbe, timing.Liveness)
		overrideProbe(c.ReadinessProbe, timing.Readiness)
	}
}

func overrideProbe(probe *corev1.Probe, timing v1alpha1.ProbeTiming) {
	if probe != nil {
		probe.PeriodSeconds = cmp.Or(timing.PeriodSeconds, probe.PeriodSeconds)
		probe.TimeoutSeconds = cmp.Or(timing.TimeoutSeconds, probe.TimeoutSeconds)
		probe.FailureThreshold = cmp.Or(timing.FailureThreshold, probe.FailureThreshold)
	}
}
