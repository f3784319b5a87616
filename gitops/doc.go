// Package gitops renders a GitOps repository: the objects that Flux, Argo CD or kubectl would apply from its files.
//
// It reads folders of manifests, kustomizations, Flux Kustomizations and HelmReleases, and Argo CD Applications.
// Rendering uses no cluster, network or clock, so the same files give the same bytes. A mistake is an error of its cell.
// What needs more than the repository, such as a remote chart, is left out with a warning.
//
// A repository with the fleet layout gets cells that are named after its folders:
//
//	base/                     shared by all regions: Metapilot, and values of products, versions and environments
//	regions/<region>/         cells: a product in a region
//	charts/                   the charts that HelmReleases install
//	clusters/<meta cluster>/  the Flux Kustomizations of a meta cluster
//
// This package finds the roots of a revision and groups objects into cells. Below internal, source reads the files,
// build has the shared model, kustomize, helm, flux and argocd render, and review judges what they cannot.
package gitops
