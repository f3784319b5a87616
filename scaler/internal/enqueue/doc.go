// Package enqueue decides when a ClusterScaler is reconciled, and with which priority.
//
// Watch events such as an OOM kill come first. Next are high usage, probe changes, new recommendations and frequently
// checked targets. Policy changes and periodic checks come last, so that they never delay the response to an OOM kill.
package enqueue
