package component

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/logtail"
)

// rootFolder is the build subdirectory with an image's files other than its binary, such as the C library.
const rootFolder = "root"

// fetch extracts the component's binary and libraries from Debian packages. It installs nothing on the host.
func (s Store) fetch(ctx context.Context, c Component, folder, log string) error {
	tree := filepath.Join(folder, "tree")
	defer os.RemoveAll(tree)
	if err := unpack(ctx, c.Name, c.Packages, tree, log); err != nil {
		return err
	}
	root := filepath.Join(folder, rootFolder)
	errs := errors.Join(os.Rename(filepath.Join(tree, "usr", "bin", c.Name), filepath.Join(folder, c.Name)), os.MkdirAll(filepath.Join(root, "usr"), 0o755))
	for _, libraries := range []string{"lib", "lib64", "usr/lib", "usr/lib64"} {
		errs = errors.Join(errs, os.Rename(filepath.Join(tree, libraries), filepath.Join(root, libraries)))
	}
	return errs
}

// unpack downloads Debian packages and extracts them into a folder. /bin and /lib are links into /usr there, so it does not
// matter which of the two paths a distribution's packages use.
func unpack(ctx context.Context, component string, packages []string, tree, log string) error {
	downloads, err := os.MkdirTemp(filepath.Dir(tree), "packages-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(downloads)
	script := `tree=$1; shift
apt-get -o APT::Sandbox::User=root download "$@" || { apt-get -o DPkg::Lock::Timeout=300 update && apt-get -o APT::Sandbox::User=root download "$@"; }
set -o pipefail
for folder in bin sbin lib lib64; do mkdir -p "$tree/usr/$folder" && ln -sfn "usr/$folder" "$tree/$folder" || exit 1; done
for package in *.deb; do dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C "$tree" || exit 1; done`
	cmd := exec.CommandContext(ctx, "bash", append([]string{"-c", script, "fetch", tree}, packages...)...)
	cmd.Dir = downloads
	out, err := cmd.CombinedOutput()
	if err := errors.Join(os.MkdirAll(filepath.Dir(log), 0o755), os.WriteFile(log, out, 0o644)); err != nil {
		return err
	}
	if err != nil {
		return fmt.Errorf("fetching %s from Debian: %w; last lines of %s:\n%s", component, err, log, logtail.Last(log))
	}
	return nil
}

// addRoot writes the files of rootFolder, if it exists, to an image layer with fixed owners and timestamps.
func (b Built) addRoot(w *tar.Writer) error {
	root := filepath.Join(b.Dir, rootFolder)
	if _, err := os.Stat(root); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == root {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		link := ""
		if info.Mode()&fs.ModeSymlink != 0 {
			if link, err = os.Readlink(path); err != nil {
				return err
			}
		}
		header, err := tar.FileInfoHeader(info, link)
		if err != nil {
			return err
		}
		if header.Name, err = filepath.Rel(root, path); err != nil {
			return err
		}
		header.ModTime, header.Uid, header.Gid, header.Uname, header.Gname = time.Unix(0, 0), 0, 0, "", ""
		if err := w.WriteHeader(header); err != nil || !info.Mode().IsRegular() {
			return err
		}
		raw, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		_, err = w.Write(raw)
		return err
	})
}
