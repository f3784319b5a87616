// Package enqueue decides when a ClusterScaler is reconciled, and with which priority.
//
// From highest to lowest: watch events such as an OOM kill; alarms from sources, new recommendations and active
// targets; policy changes and what a periodic check has found. In a fleet of thousands, an OOM kill must never wait
// behind the last group.
package enqueue
