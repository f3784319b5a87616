package main

import (
	"os"
	"path"
	"path/filepath"
)

func run(input, dir string) error {
	text, err := os.ReadFile(input)
	if err != nil {
		return err
	}
	pages, err := split(string(text))
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(dir, pageDir), 0o755); err != nil {
		return err
	}
	for name, page := range pages {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(page), 0o644); err != nil {
			return err
		}
	}
	return removeStale(dir, pages)
}

// removeStale deletes the pages of kinds that no longer exist.
func removeStale(dir string, pages map[string]string) error {
	entries, err := os.ReadDir(filepath.Join(dir, pageDir))
	if err != nil {
		return err
	}
	for _, entry := range entries {
		name := path.Join(pageDir, entry.Name())
		if _, current := pages[name]; current || path.Ext(name) != ".md" {
			continue
		}
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}
