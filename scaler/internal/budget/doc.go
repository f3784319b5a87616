// Package budget enforces the limits that apply across the fleet: the disruption budgets, the budgets for added API
// servers, and the scale-down queue.
//
// A Tracker is fed by informer events, so reconciling one tenant never reads all of them. It keeps no state of its own
// across restarts: it rebuilds everything from ClusterScalers and ScalingRecords before it admits a scale-down. The
// order of the queue is computed by the pure package scaler/fleet.
//
// With shards, each one has a Tracker of the whole fleet, and a Ledger tells it the reservations of the others.
package budget
