package manifest

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Stdin is the path that stands for standard input.
const Stdin = "-"

// IsManifest reports whether kubectl would read a file of this name from a directory.
func IsManifest(name string) bool {
	return slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(name)))
}

// Input is the result of [Read].
type Input struct {
	Objects []Object
	// Ignored lists the subdirectories that were not entered and the kustomization files that were not applied.
	Ignored []string
}

// Read decodes files, directories and standard input, as kubectl's --filename does. Hidden entries of directories are
// skipped. Objects that could be decoded are returned even if there is an error.
func Read(paths []string, recursive bool, stdin io.Reader) (Input, error) {
	r := reader{recursive: recursive}
	for _, path := range paths {
		if path == Stdin {
			r.decode("stdin", stdin)
		} else if info, err := os.Stat(path); err == nil && info.IsDir() {
			r.readDirectory(path)
		} else {
			r.readFile(path)
		}
	}
	return r.Input, errors.Join(r.errs...)
}

type reader struct {
	Input
	recursive bool
	errs      []error
}

func (r *reader) readDirectory(directory string) {
	entries, err := os.ReadDir(directory)
	r.errs = append(r.errs, err)
	for _, entry := range entries {
		switch path := filepath.Join(directory, entry.Name()); {
		case strings.HasPrefix(entry.Name(), "."):
		case entry.IsDir() && r.recursive:
			r.readDirectory(path)
		case isDirectory(path, entry), entry.Name() == "kustomization.yaml", entry.Name() == "kustomization.yml":
			r.Ignored = append(r.Ignored, path)
		case IsManifest(path):
			r.readFile(path)
		}
	}
}

// isDirectory includes symbolic links to directories, which are never entered because they can form cycles.
func isDirectory(path string, entry fs.DirEntry) bool {
	info, err := os.Stat(path)
	return entry.IsDir() || err == nil && info.IsDir()
}

func (r *reader) readFile(path string) {
	file, err := os.Open(path)
	if err != nil {
		r.errs = append(r.errs, err)
		return
	}
	defer file.Close()
	r.decode(path, file)
}

func (r *reader) decode(name string, in io.Reader) {
	text, err := io.ReadAll(io.LimitReader(in, MaxFileBytes+1))
	if err != nil {
		r.errs = append(r.errs, fmt.Errorf("reading %s: %w", name, err))
		return
	}
	objects, err := Decode(name, text)
	r.Objects, r.errs = append(r.Objects, objects...), append(r.errs, err)
}
