// Package sizetable maps the scale of a tenant's cluster to the minimum size of its control plane. Users can replace
// the default table.
//
// Published sizes for the same scale differ tenfold, so a row is only a floor, and a starting point until usage is
// measured.
package sizetable
