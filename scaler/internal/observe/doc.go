// Package observe gathers the inputs of a decision: pods, usage, probes, profiles and the history of a component.
//
// It reads only from the cache and from in-memory sources. Nodes and admission constraints are expensive and rarely
// matter, so they have methods of their own that the controller calls on demand.
package observe
