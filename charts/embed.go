// Package charts embeds the Helm charts, so that metapilot gitops init needs no checkout.
package charts

import "embed"

// Files has one directory for each chart.
//
//go:embed all:metapilot all:metapilot-crds all:region
var Files embed.FS
