// Package notify tells an operations centre what was decided, what came of it, and what is wrong: as CloudEvents, by HTTP, at least once.
//
// Its outbox are the objects that the scaler writes anyway: ScalingRecords and the status of ClusterScalers. What has happened is read from them by pure
// functions, so a scaler that has started anew knows what may not have been delivered, and gives it the same ids. What no object keeps, the fleet's stops,
// is heard where it is recorded as a Kubernetes event. Nothing that decides or acts knows of this package, and nothing waits for it: what does not fit into its
// queue is dropped, the oldest first, and counted.
//
//	objects, recorder -> news -> queue (in order for each component) -> gate (shut while the receiver is in trouble) -> receiver
//
// docs/reference/cloudevents.md is the contract with receivers.
package notify
