// Package status builds and writes the status of a ClusterScaler.
//
// Build is a function of its arguments and modifies none of them. Writer decides whether a new status is worth a request
// and sends it as a single patch.
package status
