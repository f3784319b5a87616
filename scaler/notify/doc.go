// Package notify sends scaling decisions, their outcomes and faults to an HTTP receiver as CloudEvents, at least once.
// docs/reference/cloudevents.md is the contract with receivers.
//
// Events are derived from ScalingRecords and the status of ClusterScalers, so a restarted scaler can send them again
// with the same IDs. Fleet-wide events, which no object stores, are taken from the Kubernetes event recorder. Scaling
// never waits for delivery: a full queue drops its oldest event and counts it.
package notify
