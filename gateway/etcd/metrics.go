package etcd

import (
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"google.golang.org/grpc/codes"
)

// The metrics that are read from the gateway's state at each scrape.
var (
	qosRequests = prometheus.NewDesc("metapilot_etcd_gateway_qos_requests_total",
		"Requests that matched a rule, by result: passed, queued, rejected, would_queue or would_reject.",
		[]string{"rule", "class", "result"}, nil)
	qosQueued = prometheus.NewDesc("metapilot_etcd_gateway_qos_queued_requests",
		"Requests that wait in a class.", []string{"class"}, nil)
	qosInFlight = prometheus.NewDesc("metapilot_etcd_gateway_qos_in_flight_requests",
		"Requests of a class that etcd works on.", []string{"class"}, nil)
	configValid = prometheus.NewDesc("metapilot_etcd_gateway_config_valid",
		"1 if the latest configuration was applied, and 0 if an earlier one is still in effect.", nil, nil)
	healthyMembers = prometheus.NewDesc("metapilot_etcd_gateway_healthy_members",
		"Members that respond and have a leader.", []string{"backend"}, nil)
	quotaUsed = prometheus.NewDesc("metapilot_etcd_gateway_quota_used_ratio",
		"Share of the quota in use on the fullest member. Absent while it is unknown.", []string{"backend"}, nil)
	fencedWrites = prometheus.NewDesc("metapilot_etcd_gateway_fenced_writes",
		"Writes that wait at a fence.", nil, nil)
)

type metrics struct {
	registry          *prometheus.Registry
	requests          *prometheus.CounterVec
	durations         *prometheus.HistogramVec
	responseBytes     *prometheus.CounterVec
	connections       prometheus.Gauge
	handshakeFailures prometheus.Counter
	methods           sync.Map // of *methodMetrics, by label
}

// methodMetrics saves looking up labels for each request.
type methodMetrics struct {
	ok, responseBytes prometheus.Counter
	duration          prometheus.Observer
}

func newMetrics(g *gateway) *metrics {
	m := &metrics{
		registry: prometheus.NewRegistry(),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "metapilot_etcd_gateway_requests_total", Help: "Finished requests and streams, by gRPC status code.",
		}, []string{"method", "code"}),
		durations: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "metapilot_etcd_gateway_request_duration_seconds", Help: "Duration of requests, with their time in queues.",
			Buckets: prometheus.ExponentialBuckets(0.001, 4, 8),
		}, []string{"method"}),
		responseBytes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "metapilot_etcd_gateway_response_bytes_total", Help: "Bytes of messages forwarded from etcd.",
		}, []string{"method"}),
		connections: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "metapilot_etcd_gateway_client_connections", Help: "Open connections of clients.",
		}),
		handshakeFailures: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "metapilot_etcd_gateway_handshake_failures_total", Help: "Connections that failed the TLS handshake.",
		}),
	}
	m.registry.MustRegister(m.requests, m.durations, m.responseBytes, m.connections, m.handshakeFailures,
		stateCollector{g}, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

// methodLabel has a fixed set of values, whatever clients send.
func methodLabel(path string) string {
	switch name := path[strings.LastIndexByte(path, '/')+1:]; name {
	case "Range", "RangeStream", "Put", "DeleteRange", "Txn", "Compact", "Watch", "LeaseGrant", "LeaseRevoke",
		"LeaseKeepAlive", "Authenticate", "Status", "Snapshot":
		return name
	}
	return "Other"
}

func (m *metrics) of(method string) *methodMetrics {
	found, ok := m.methods.Load(method)
	if !ok {
		found, _ = m.methods.LoadOrStore(method, &methodMetrics{
			m.requests.WithLabelValues(method, codes.OK.String()), m.responseBytes.WithLabelValues(method),
			m.durations.WithLabelValues(method),
		})
	}
	return found.(*methodMetrics)
}

type stateCollector struct{ *gateway }

func (c stateCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{qosRequests, qosQueued, qosInFlight, configValid, healthyMembers, quotaUsed, fencedWrites} {
		ch <- d
	}
}

func (c stateCollector) Collect(ch chan<- prometheus.Metric) {
	c.limiter.EachResult(func(rule, class, result string, count uint64) {
		ch <- prometheus.MustNewConstMetric(qosRequests, prometheus.CounterValue, float64(count), rule, class, result)
	})
	c.limiter.EachClass(func(class string, queued, inFlight int32) {
		ch <- prometheus.MustNewConstMetric(qosQueued, prometheus.GaugeValue, float64(queued), class)
		ch <- prometheus.MustNewConstMetric(qosInFlight, prometheus.GaugeValue, float64(inFlight), class)
	})
	fenced, valid := 0, 0.0
	for _, f := range c.router.Fences() {
		fenced += f.Queued
	}
	ch <- prometheus.MustNewConstMetric(fencedWrites, prometheus.GaugeValue, float64(fenced))
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.configError == nil {
		valid = 1
	}
	ch <- prometheus.MustNewConstMetric(configValid, prometheus.GaugeValue, valid)
	for name, cluster := range c.clusters {
		healthy, _ := cluster.Health()
		ch <- prometheus.MustNewConstMetric(healthyMembers, prometheus.GaugeValue, float64(healthy), name)
		if share, known := cluster.QuotaUsed(c.limiter.FallbackQuota()); known {
			ch <- prometheus.MustNewConstMetric(quotaUsed, prometheus.GaugeValue, share, name)
		}
	}
}
