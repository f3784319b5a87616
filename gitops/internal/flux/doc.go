// Package flux renders what Kustomizations and HelmReleases apply, and finds what they would read if it cannot.
package flux
