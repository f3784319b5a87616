// Package plan decides what a TenantCluster needs: its credentials, objects, pod restarts and status.
//
// It is a pure function of the observed state: it uses no clock, randomness or I/O. The controller generates keys and
// compares the plan with live objects.
//
// The decisions are made in the packages of ../internal. This package selects their inputs, orders their steps, and
// assembles the status.
package plan
