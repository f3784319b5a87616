// Package exposition scrapes metrics in the Prometheus text format, computes rates, and schedules the scrapes of a fleet.
//
// Targets are untrusted, so it limits the time and memory of each scrape, their concurrency and their total bandwidth. An
// incomplete or malformed response is discarded as a whole.
package exposition
