package tenants

import "strings"

// MetricSet names a selection of a control plane's metrics.
type MetricSet string

// The metric sets. Each contains the ones before it.
const (
	// Minimal has what Metapilot's queries, alerts and dashboards read.
	Minimal MetricSet = "Minimal"
	// Standard adds every series that is not a histogram bucket.
	Standard MetricSet = "Standard"
	// All has every series.
	All MetricSet = "All"
)

// The suffixes of a tenant's two job names.
const (
	apiServerJob = "kube-apiserver"
	othersJob    = "others"
)

// selectorLabels are joined by ";" and matched against the expressions of a set. Before Kubernetes 1.34, storage
// metrics have the resource in the label type.
var selectorLabels = []string{"__name__", "operation", "resource", "type"}

// minimal has the expressions of the Minimal set for each job. A shard compiles them for every tenant on each reload,
// so common prefixes are factored out.
var minimal = map[string][]string{
	apiServerJob: {
		named(
			"process_start_time_seconds", "kubernetes_build_info", "metapilot_.+",
			"apiserver_(request_total|(resource|storage)_objects)",
			"apiserver_admission_webhook_(admission_duration|rejection|fail_open)_.+",
			"apiserver_flowcontrol_(nominal_limit_seats|current_(executing_seats|inqueue_requests)|"+
				"(rejected|dispatched)_requests_total|work_estimated_seats_sum|watch_count_samples_(sum|count))",
		),
		// API latency by flow schema has about a twentieth of the series of that by resource and verb.
		"apiserver_flowcontrol_request_execution_seconds_.+;regular",
		// Every cluster renews Leases all the time, so they sample the latency of etcd.
		"etcd_request_duration_seconds_.+;(get|update);;?leases.*",
	},
	othersJob: {
		named(
			"process_start_time_seconds", "metapilot_.+", "etcd_mvcc_db_total_size_in_.+",
			"etcd_disk_(wal_fsync|backend_commit)_duration_seconds_.+",
			"etcd_server_(quota_backend_bytes|has_leader|leader_changes_seen_total|proposals_(failed_total|pending))",
		),
	},
}

// named matches the series whose metric name matches one of the expressions.
func named(expressions ...string) string { return "(" + strings.Join(expressions, "|") + ");.*" }
