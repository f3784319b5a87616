// Package manifest reads Kubernetes objects from files as kubectl does, and validates them without a cluster, using the
// CRDs and the API server's own libraries. Errors name the file and line.
//
// The kinds directory has copies of the CRDs, because go:embed cannot reach the chart. make generate updates them.
package manifest
