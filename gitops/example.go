package gitops

import (
	"embed"
	"io/fs"
)

//go:embed fleet/README.md fleet/.gitignore fleet/.metapilotignore fleet/.github fleet/argocd fleet/base fleet/ci fleet/clusters fleet/nodes fleet/regions
var exampleFiles embed.FS

// Example returns the files of the example repository, except for its charts.
func Example() (fs.FS, error) { return fs.Sub(exampleFiles, "fleet") }
