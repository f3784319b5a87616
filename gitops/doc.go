// Package gitops renders a GitOps repository: it computes the objects that Flux, Argo CD or kubectl would apply.
//
// It reads folders of manifests, kustomizations, Flux Kustomizations and HelmReleases, and Argo CD Applications.
// Rendering uses no cluster, network or clock, so the same files always give the same output.
//
// The package uses these terms:
//
//	root   a folder that nothing else refers to, where rendering starts, such as a kustomize overlay
//	owner  a Flux Kustomization, HelmRelease or Argo CD Application, which applies other objects
//	cell   the objects that one region puts into one namespace; an invalid file fails only its own cell
//
// A part of the repository that is valid but cannot be rendered, such as a remote chart, only causes a warning.
//
// The fleet layout is the folder structure that metapilot gitops init creates. Its cells are named after its folders:
//
//	base/                     shared by all regions: Metapilot, and values of products, versions and environments
//	regions/<region>/         one cell for each product in the region
//	charts/                   the charts that HelmReleases install
//	clusters/<meta cluster>/  the Flux Kustomizations of a meta cluster
//
// This package finds the roots and groups the objects into cells. The packages below internal read the files (source),
// render them (kustomize, helm, flux, argocd), and assess changes to what is not rendered (review).
package gitops
