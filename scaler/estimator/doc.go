// Package estimator proposes sizes from what was observed. Each estimator has its own file; registry.go lists them
// and explains how to add one.
//
// Estimators are pure functions. They only propose: package plan picks a proposal and runs it through the guards.
package estimator
