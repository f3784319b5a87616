// Package flux renders what Flux Kustomizations and HelmReleases apply, or else finds the files they would read.
package flux
