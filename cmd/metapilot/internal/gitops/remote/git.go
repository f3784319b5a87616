package remote

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Repository returns the files of a Git repository at a branch, tag or commit. An empty ref means its default branch.
func (c *Cache) Repository(address, ref string) (fs.FS, error) {
	ref = cmp.Or(ref, "HEAD")
	folder := c.pathOf("git", strings.TrimSuffix(strings.TrimSuffix(address, "/"), ".git")) + "@" + url.PathEscape(ref)
	if err := c.fetchOnce(folder, func(ctx context.Context) error { return checkOut(ctx, address, ref, folder) }); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(folder) // Symbolic links must not escape the folder.
	if err != nil {
		return nil, notCached(folder)
	}
	return root.FS(), nil
}

// checkOut replaces a folder by the files of a ref. The address comes from the change under review, so it may not name
// a local path or a transport that runs a program.
func checkOut(ctx context.Context, address, ref, folder string) error {
	if err := os.MkdirAll(filepath.Dir(folder), 0o755); err != nil {
		return err
	}
	scratch, err := os.MkdirTemp(filepath.Dir(folder), ".fetch-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	for _, args := range [][]string{
		{"init", "--quiet"}, {"fetch", "--quiet", "--depth=1", "--end-of-options", address, ref}, {"checkout", "--quiet", "FETCH_HEAD"},
	} {
		cmd := exec.CommandContext(ctx, "git", append([]string{"-C", scratch, "--git-dir=.git", "--work-tree=."}, args...)...)
		cmd.Env = append(os.Environ(), "GIT_ALLOW_PROTOCOL=https:http:ssh", "GIT_TERMINAL_PROMPT=0", "GIT_INDEX_FILE=.git/index")
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("git %s: %w: %s", args[0], err, bytes.TrimSpace(out))
		}
	}
	if err := cmp.Or(os.RemoveAll(filepath.Join(scratch, ".git")), os.RemoveAll(folder)); err != nil {
		return err
	}
	return os.Rename(scratch, folder)
}
