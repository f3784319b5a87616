package component

import (
	"context"
	"errors"
	"os"
	"path/filepath"
)

// Root is the root file system of a local substitute for an upstream image, which runs as UID 0 with the default PATH.
// If the component has no binary of its own, the image contains only these files.
type Root struct {
	Packages []string          // Debian packages to extract, except for /usr/share
	Links    map[string]string // symbolic link -> target
	Files    map[string]string // path -> content
	Cmd      []string          // default arguments
}

func (r *Root) write(ctx context.Context, c Component, folder, logPath string) error {
	root := filepath.Join(folder, rootFolder)
	errs := os.MkdirAll(root, 0o755)
	if len(r.Packages) > 0 {
		if err := unpack(ctx, c.Name, r.Packages, root, logPath); err != nil {
			return err
		}
		errs = errors.Join(errs, os.RemoveAll(filepath.Join(root, "usr", "share")))
	}
	for link, target := range r.Links {
		path := filepath.Join(root, link)
		errs = errors.Join(errs, os.MkdirAll(filepath.Dir(path), 0o755), os.Symlink(target, path))
	}
	for name, content := range r.Files {
		path := filepath.Join(root, name)
		errs = errors.Join(errs, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o644))
	}
	return errs
}

// hasProgram reports whether the component has a binary, from a Go package (Package) or from Debian (Packages).
func (c Component) hasProgram() bool { return c.Package != "" || len(c.Packages) > 0 }
