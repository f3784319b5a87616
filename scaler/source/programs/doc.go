// Package programs reads the metrics of tenants' API servers and etcd members: requests, rejections, disk latency and
// database size. Missing metrics are reported as unknown, and never delay the response to an OOM kill.
package programs
