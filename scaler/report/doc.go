// Package report summarizes a fleet's applied, pending and blocked changes, and the results of simulations. It renders
// them as text, Markdown, JSON, YAML or a self-contained HTML page.
//
// It takes objects one at a time and keeps only sums, so a fleet need not fit in memory. It uses no client or clock.
// Missing data is listed in FleetReport.status.unknown.
package report
