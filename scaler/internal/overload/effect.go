package overload

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/source/exposition"
)

const (
	cpuSeconds    = "process_cpu_seconds_total"
	residentBytes = "process_resident_memory_bytes"
	sentBytes     = "etcd_network_client_grpc_sent_bytes_total"
)

var families = exposition.Want(
	exposition.Family{Name: cpuSeconds, Kind: exposition.Counter}, exposition.Family{Name: residentBytes},
	exposition.Family{Name: sentBytes, Kind: exposition.Counter},
)

// snapshot holds the counters of a tenant's API servers and etcd members at one time.
type snapshot struct {
	at               time.Time
	apiServers, etcd counters
}

// counters are by pod. The entry of a pod that could not be scraped is nil.
type counters map[types.UID]*exposition.Answer

// takeSnapshot scrapes the processes themselves, because the metrics API lags by more than a storm may last.
func takeSnapshot(ctx context.Context, t *target.Target, trust *tls.Config, now time.Time) *snapshot {
	s := &snapshot{at: now, apiServers: counters{}, etcd: counters{}}
	var mu sync.Mutex
	var scrapes sync.WaitGroup
	scrape := func(into counters, pod *corev1.Pod, scheme, port string) {
		url := scheme + "://" + net.JoinHostPort(pod.Status.PodIP, port) + "/metrics"
		answer, _, _ := families.Ask(ctx, exposition.Question{URL: url, Trust: trust, Within: requestTimeout}, time.Now)
		mu.Lock()
		defer mu.Unlock()
		into[pod.UID] = answer
	}
	for _, c := range t.Components {
		for _, pod := range c.Pods {
			switch {
			case pod.Status.PodIP == "":
			case c.Name == apiServer:
				scrapes.Go(func() { scrape(s.apiServers, pod, "https", "6443") })
			case c.Quorum:
				scrapes.Go(func() { scrape(s.etcd, pod, "http", "2381") })
			}
		}
	}
	scrapes.Wait()
	return s
}

// rate is the increase per second summed over all pods. It is nil if a pod was not scraped both times or has restarted.
func (c counters) rate(earlier counters, family string) *resource.Quantity {
	var sum float64
	for uid, now := range c {
		then := earlier[uid]
		if now == nil || then == nil || !now.Tells(family) || now.Total(family) < then.Total(family) {
			return nil
		}
		sum += (now.Total(family) - then.Total(family)) / now.At.Sub(then.At).Seconds()
	}
	switch {
	case len(c) == 0:
		return nil
	case family == cpuSeconds:
		return resource.NewMilliQuantity(int64(sum*1000), resource.DecimalSI)
	}
	return resource.NewQuantity(int64(sum), resource.DecimalSI)
}

func (c counters) memory() *resource.Quantity {
	var sum int64
	for _, answer := range c {
		if answer == nil {
			return nil
		}
		sum += int64(answer.Total(residentBytes))
	}
	if sum == 0 {
		return nil
	}
	return resource.NewQuantity(sum>>20<<20, resource.BinarySI)
}

func (s *snapshot) loadSince(earlier *snapshot) *v1alpha1.ControlPlaneLoad {
	return &v1alpha1.ControlPlaneLoad{
		APIServer: v1alpha1.Quantities{CPU: s.apiServers.rate(earlier.apiServers, cpuSeconds), Memory: s.apiServers.memory()},
		Etcd:      v1alpha1.Quantities{CPU: s.etcd.rate(earlier.etcd, cpuSeconds), Memory: s.etcd.memory()},

		EtcdBytesPerSecond: s.etcd.rate(earlier.etcd, sentBytes),
	}
}

// change is one figure before and after a rule. Either may be nil.
type change struct {
	name, unit    string
	scale         float64
	before, after *resource.Quantity
}

func (c change) known() bool { return c.before != nil && c.after != nil }

func (c change) fell() bool {
	return c.known() && c.after.AsApproximateFloat64() < 0.8*c.before.AsApproximateFloat64()
}

func (c change) String() string {
	if !c.known() {
		return c.name + " unknown"
	}
	return fmt.Sprintf("%s %.2f -> %.2f %s",
		c.name, c.before.AsApproximateFloat64()/c.scale, c.after.AsApproximateFloat64()/c.scale, c.unit)
}

// conclude records the effect of a rule. It has helped if CPU usage or etcd's traffic fell by a fifth. Memory does not
// count, because Go returns it to the system only minutes later.
func conclude(s *v1alpha1.ScalingRecordStatus, after *v1alpha1.ControlPlaneLoad, now time.Time) {
	before := &v1alpha1.ControlPlaneLoad{}
	if s.Effect != nil && s.Effect.Before != nil {
		before = s.Effect.Before
	}
	rates := []change{
		{"API server CPU", "cores", 1, before.APIServer.CPU, after.APIServer.CPU},
		{"etcd CPU", "cores", 1, before.Etcd.CPU, after.Etcd.CPU},
		{"etcd traffic", "MB/s", 1e6, before.EtcdBytesPerSecond, after.EtcdBytesPerSecond},
	}
	var parts []string
	for _, c := range append(rates,
		change{"API server memory", "GiB", 1 << 30, before.APIServer.Memory, after.APIServer.Memory},
		change{"etcd memory", "GiB", 1 << 30, before.Etcd.Memory, after.Etcd.Memory}) {
		parts = append(parts, c.String())
	}
	good := slices.ContainsFunc(rates, change.fell)
	s.Effect = &v1alpha1.RuleEffect{Before: before, After: after}
	switch s.Message = strings.Join(parts, ", "); {
	case good:
		s.Phase = v1alpha1.PhaseVerified
	case slices.ContainsFunc(rates, change.known):
		s.Phase, s.Message = v1alpha1.PhaseDegraded, "the load did not fall: "+s.Message
	default:
		s.Phase, s.Message = v1alpha1.PhaseDegraded, "the effect is unknown, because the pods could not be scraped"
	}
	s.Outcomes = []v1alpha1.Outcome{{Check: "early", At: metav1.NewTime(now), Good: good, Says: s.Message}}
}
