// Package sim runs the real decisions of scaler/plan on a simulated fleet, in virtual time.
//
// It models loads, nodes, kubelets, the operator and the scaler's controller. These run late, read stale caches and crash,
// in an order that a seed determines. Every action is checked against the invariants in invariants.go.
package sim
