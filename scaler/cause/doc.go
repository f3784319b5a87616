// Package cause diagnoses why a component is degraded and what would help. Each cause has its own file with its rule
// and thresholds; registry.go lists them and explains how to add one.
//
// Rules are pure functions and never decide a size. Missing data never counts as evidence for a cause.
package cause
