// Package probes checks each tenant's API through its public endpoint, and detects fleet-wide outages.
//
// A probe uses one short-lived connection and stores nothing in the tenant. A missing result is unknown, not healthy.
package probes
