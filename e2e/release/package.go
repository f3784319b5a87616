package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/google/renameio/v2"
)

const (
	cli           = "metapilot"
	checksumsFile = "checksums.txt"
)

// writePackages writes the release into dir. Other files in dir are kept, and get no checksum.
func (r *release) writePackages(ctx context.Context, dir string) error {
	if dir == "" {
		return errors.New("--out is empty: name the directory to write to")
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	files, err := r.packages(ctx)
	if err != nil {
		return err
	}
	var checksums []byte
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := r.writeFile(dir, name, files[name]); err != nil {
			return err
		}
		checksums = fmt.Appendf(checksums, "%x  %s\n", sha256.Sum256(files[name]), name)
	}
	if r.registry == "" {
		fmt.Fprintln(r.log, "no REGISTRY was given: install the metapilot chart with --set images.repository=<registry>")
	}
	return r.writeFile(dir, checksumsFile, checksums)
}

func (r *release) writeFile(dir, name string, data []byte) error {
	if err := renameio.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
		return err
	}
	fmt.Fprintln(r.log, "wrote", name)
	return nil
}

// packages returns the files of the release by name.
func (r *release) packages(ctx context.Context) (map[string][]byte, error) {
	files, err := r.chartPackages()
	if err != nil {
		return nil, err
	}
	for _, p := range r.platforms {
		name := fmt.Sprintf("%s_%s_%s_%s.tar.gz", cli, r.semver(), p.os, p.arch)
		if files[name], err = r.cliArchive(ctx, p); err != nil {
			return nil, err
		}
	}
	return files, nil
}

func (r *release) cliArchive(ctx context.Context, p platform) ([]byte, error) {
	license, err := os.ReadFile(filepath.Join(r.checkout, "LICENSE"))
	if err != nil {
		return nil, err
	}
	binaries, err := r.compile(ctx, p, cli)
	if err != nil {
		return nil, err
	}
	return tarGzip(entry{"LICENSE", 0o644, license}, entry{cli, 0o755, binaries[cli]})
}
