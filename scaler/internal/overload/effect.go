package overload

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/overload/listcost"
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
	reports          reports
}

// interval is what happened between two snapshots.
type interval struct {
	length          time.Duration
	load            *v1alpha1.ControlPlaneLoad
	secondsByClient map[listcost.Key]float64 // seconds, by client
}

// counters holds one scrape per pod. The entry of a pod that could not be scraped is nil.
type counters map[types.UID]*exposition.Scrape

// takeSnapshot scrapes the processes themselves, because the metrics API lags by more than a storm may last.
func takeSnapshot(ctx context.Context, t *target.Target, trust *tls.Config, now time.Time) *snapshot {
	s := &snapshot{at: now, apiServers: counters{}, etcd: counters{}}
	var mu sync.Mutex
	var scrapes sync.WaitGroup
	scrape := func(into counters, pod *corev1.Pod, scheme, port string) {
		url := scheme + "://" + net.JoinHostPort(pod.Status.PodIP, port) + "/metrics"
		result, _, _ := families.Fetch(ctx, exposition.Request{URL: url, Trust: trust, Within: requestTimeout}, time.Now)
		mu.Lock()
		defer mu.Unlock()
		into[pod.UID] = result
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
		if now == nil || then == nil || !now.Has(family) || now.Total(family) < then.Total(family) {
			return nil
		}
		sum += (now.Total(family) - then.Total(family)) / now.At.Sub(then.At).Seconds()
	}
	switch {
	case len(c) == 0, len(c) != len(earlier):
		return nil
	case family == cpuSeconds:
		return resource.NewMilliQuantity(int64(sum*1000), resource.DecimalSI)
	}
	return resource.NewQuantity(int64(sum), resource.DecimalSI)
}

func (c counters) memory() *resource.Quantity {
	var sum int64
	for _, scrape := range c {
		if scrape == nil {
			return nil
		}
		sum += int64(scrape.Total(residentBytes))
	}
	if sum == 0 {
		return nil
	}
	return resource.NewQuantity(sum>>20<<20, resource.BinarySI)
}

func (s *snapshot) since(earlier *snapshot) *interval {
	load := &v1alpha1.ControlPlaneLoad{
		APIServer: v1alpha1.Quantities{CPU: s.apiServers.rate(earlier.apiServers, cpuSeconds), Memory: s.apiServers.memory()},
		Etcd:      v1alpha1.Quantities{CPU: s.etcd.rate(earlier.etcd, cpuSeconds), Memory: s.etcd.memory()},

		EtcdBytesPerSecond: s.etcd.rate(earlier.etcd, sentBytes),
	}
	return &interval{length: s.at.Sub(earlier.at), load: load, secondsByClient: s.reports.since(earlier.reports)}
}

// measurable reports whether the load from now on can be attributed to the record's rule.
func (o *observed) measurable(r *v1alpha1.ScalingRecord, s *v1alpha1.ScalingRecordStatus) bool {
	return s.Phase == v1alpha1.PhaseEffective && s.EffectiveAt != nil && o.now.Sub(s.EffectiveAt.Time) >= drainTime &&
		(o.hasHits(r.Spec.Rule) || o.settleTimeElapsed(r))
}

// unit defines how a measured value is printed. A difference of up to noise units is neither a rise nor a fall.
type unit struct {
	symbol       string
	scale, noise float64
}

var cores, megabytesPerSecond, gibibytes = unit{"cores", 1, 0.02}, unit{"MB/s", 1e6, 0.1}, unit{"GiB", 1 << 30, 0}

func (u unit) of(q *resource.Quantity) float64 { return q.AsApproximateFloat64() / u.scale }

// change is one measured value before and after a rule. Either may be nil if it is unknown.
type change struct {
	name string
	unit
	before, after *resource.Quantity
}

func (c change) known() bool            { return c.before != nil && c.after != nil }
func (c change) missingAfterRule() bool { return c.before != nil && c.after == nil }
func (c change) rose() bool             { return c.known() && c.of(c.after) > c.of(c.before)+c.noise }

func (c change) fell() bool {
	return c.known() && c.of(c.before)-c.of(c.after) > max(c.noise, c.of(c.before)/5)
}

func (c change) String() string {
	if !c.known() {
		return c.name + " unknown"
	}
	return fmt.Sprintf("%s %.2f -> %.2f %s", c.name, c.of(c.before), c.of(c.after), c.symbol)
}

// limitsAnother reports whether another rule limits a client. Its requests are then rare and expensive, so the few seconds
// before a rule can miss them, and the longer interval after it need not.
func (o *observed) limitsAnother(r *v1alpha1.ScalingRecord) bool {
	return slices.ContainsFunc(o.desiredRules(), func(other v1alpha1.APIGatewayRule) bool {
		return other.Name != r.Spec.Rule.Name && other.Action == v1alpha1.ActionLimit
	})
}

// recordEffect writes a rule's effect to the status. The rule helped if a CPU usage or etcd's traffic fell by 20% and
// none rose because of it. Memory is ignored, because Go releases it only minutes later. An outage lowers the load too, so if
// a pod could not be scraped, the status is left for another measurement, until the rule has settled.
func (o *observed) recordEffect(r *v1alpha1.ScalingRecord, s *v1alpha1.ScalingRecordStatus, after *v1alpha1.ControlPlaneLoad) {
	before := &v1alpha1.ControlPlaneLoad{}
	if s.Effect != nil && s.Effect.Before != nil {
		before = s.Effect.Before
	}
	rates := []change{
		{"API server CPU", cores, before.APIServer.CPU, after.APIServer.CPU},
		{"etcd CPU", cores, before.Etcd.CPU, after.Etcd.CPU},
		{"etcd traffic", megabytesPerSecond, before.EtcdBytesPerSecond, after.EtcdBytesPerSecond},
	}
	figures := fmt.Sprintf("%s, %s, %s, %s, %s", rates[0], rates[1], rates[2],
		change{"API server memory", gibibytes, before.APIServer.Memory, after.APIServer.Memory},
		change{"etcd memory", gibibytes, before.Etcd.Memory, after.Etcd.Memory})
	switch missing, firstRise := slices.ContainsFunc(rates, change.missingAfterRule), slices.IndexFunc(rates, change.rose); {
	case missing && !o.settleTimeElapsed(r):
		return
	case missing || !slices.ContainsFunc(rates, change.known):
		s.Phase, s.Message = v1alpha1.PhaseDegraded, "the effect is unknown, because a pod restarted or could not be scraped"
	case firstRise >= 0 && !o.limitsAnother(r):
		s.Phase, s.Message = v1alpha1.PhaseDegraded, rates[firstRise].name+" rose: "+figures
	case slices.ContainsFunc(rates, change.fell):
		s.Phase, s.Message = v1alpha1.PhaseVerified, figures
	default:
		s.Phase, s.Message = v1alpha1.PhaseDegraded, "the load did not fall: "+figures
	}
	s.Effect = &v1alpha1.RuleEffect{Before: before, After: after}
	good := s.Phase == v1alpha1.PhaseVerified
	s.Outcomes = []v1alpha1.Outcome{{Check: "early", At: metav1.NewTime(o.now), Good: good, Says: s.Message}}
}
