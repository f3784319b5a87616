package config

import (
	"fmt"
	"maps"
)

// Flags is a set of flags by name.
type Flags map[string]string

func (f Flags) values() Values {
	all := Values{}
	for name, value := range f {
		all[name] = []string{value}
	}
	return all
}

// Args lists the flags in a stable order.
func (f Flags) Args() []string { return f.values().args() }

// Add sets more flags, and returns f.
func (f Flags) Add(more Flags) Flags {
	maps.Copy(f, more)
	return f
}

// APIServerDefaults returns the flags of preset S (docs/reference/presets.md). The in-flight limits are Kubernetes'
// defaults. The shutdown delay lets the Service stop routing to a terminating pod. The other flags limit the
// resources that one client can hold.
func APIServerDefaults() Flags {
	return Flags{
		"max-requests-inflight":                   "400",
		"max-mutating-requests-inflight":          "200",
		"goaway-chance":                           "0",
		"event-ttl":                               "1h",
		"min-request-timeout":                     "1800",
		"request-timeout":                         "60s",
		"delete-collection-workers":               "1",
		"etcd-compaction-interval":                "5m",
		"etcd-count-metric-poll-period":           "1m",
		"storage-media-type":                      "application/vnd.kubernetes.protobuf",
		"http2-max-streams-per-connection":        "1000",
		"shutdown-delay-duration":                 fmt.Sprintf("%ds", ShutdownDelay),
		"shutdown-send-retry-after":               "true",
		"shutdown-watch-termination-grace-period": fmt.Sprintf("%ds", WatchDrain),
		"profiling":                               "false",
	}
}

// The steps of an API server's graceful shutdown, in seconds: it keeps serving for ShutdownDelay, and then closes its
// watches over WatchDrain.
const (
	ShutdownDelay = 15
	WatchDrain    = 25
)

// ControllerDefaults are the flags of the controller manager that a user may replace.
func ControllerDefaults() Flags {
	return Flags{
		"kube-api-qps": "50", "kube-api-burst": "100",
		"concurrent-deployment-syncs": "5", "concurrent-replicaset-syncs": "5", "concurrent-service-endpoint-syncs": "5",
		"concurrent-gc-syncs": "20", "concurrent-job-syncs": "5", "concurrent-namespace-syncs": "10",
		"profiling": "false",
	}
}
