package main

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"helm.sh/helm/v4/pkg/chart/loader/archive"
)

// fleetDir is the example GitOps repository: its directory below gitops, and the top directory of its archive.
const fleetDir = "fleet"

// fleetEntries returns the example repository's files, pointed at the release's registry. Its link to the checkout's
// charts is left out; fleetChartEntries supplies the packaged ones.
func (r *release) fleetEntries() ([]entry, error) {
	var entries []entry
	source := os.DirFS(filepath.Join(r.checkout, "gitops"))
	err := fs.WalkDir(source, fleetDir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		data, err := fs.ReadFile(source, name)
		if err != nil {
			return err
		}
		if r.registry != "" {
			data = bytes.ReplaceAll(data, []byte(exampleRegistry), []byte(r.registry))
		}
		mode := int64(0o644)
		if bytes.HasPrefix(data, []byte("#!")) {
			mode = 0o755
		}
		entries = append(entries, entry{name, mode, data})
		return nil
	})
	return entries, err
}

func fleetChartEntries(name string, packaged []byte) ([]entry, error) {
	files, err := archive.LoadArchiveFiles(bytes.NewReader(packaged))
	if err != nil {
		return nil, err
	}
	var entries []entry
	for _, f := range files {
		entries = append(entries, entry{path.Join(fleetDir, "charts", name, f.Name), 0o644, f.Data})
	}
	return entries, nil
}
