package component

import (
	"context"
	"errors"
	"os"
	"path/filepath"
)

// Root is the file system of an image that stands in for an upstream image. Such an image runs as root, with the
// usual PATH. A component without a Package has nothing else.
type Root struct {
	Packages []string          // Debian packages, unpacked whole
	Links    map[string]string // symbolic link -> target
	Files    map[string]string // path -> content
	Cmd      []string          // default arguments
}

func (r *Root) write(ctx context.Context, c Component, folder, log string) error {
	root := filepath.Join(folder, rootFolder)
	problem := os.MkdirAll(root, 0o755)
	if len(r.Packages) > 0 {
		if err := unpack(ctx, c.Name, r.Packages, root, log); err != nil {
			return err
		}
		problem = errors.Join(problem, os.RemoveAll(filepath.Join(root, "usr", "share")))
	}
	for link, target := range r.Links {
		path := filepath.Join(root, link)
		problem = errors.Join(problem, os.MkdirAll(filepath.Dir(path), 0o755), os.Symlink(target, path))
	}
	for name, content := range r.Files {
		path := filepath.Join(root, name)
		problem = errors.Join(problem, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o644))
	}
	return problem
}

// hasProgram is false for an image that consists of its Root alone.
func (c Component) hasProgram() bool { return c.Package != "" || len(c.Packages) > 0 }
