// Package cache configures the informer cache of the cluster-scaler: which fields it keeps, how it is indexed, and when
// a replica counts as ready.
//
// A field that a transform drops reads as empty everywhere in the scaler. To use a new field, keep it in trim.go.
package cache
