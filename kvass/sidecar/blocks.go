package sidecar

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// shipperMetaFile is where the Thanos sidecar lists the blocks that it has uploaded.
const shipperMetaFile = "thanos.shipper.json"

// hasUnshippedBlocks reports whether a TSDB directory has blocks that are not in object storage. It ignores the head.
func hasUnshippedBlocks(folder string) (bool, error) {
	var uploads struct {
		Uploaded []string `json:"uploaded"`
	}
	raw, err := os.ReadFile(filepath.Join(folder, shipperMetaFile))
	if err == nil {
		err = json.Unmarshal(raw, &uploads)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return true, err
	}
	blocks, err := filepath.Glob(filepath.Join(folder, "*", "meta.json"))
	return slices.ContainsFunc(blocks, func(path string) bool {
		return !slices.Contains(uploads.Uploaded, filepath.Base(filepath.Dir(path)))
	}), err
}
