package source

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Subtree is a folder of a Git repository. Its manifests may refer to files elsewhere in that repository.
type Subtree struct {
	fs.FS
	Top        fs.FS
	Checkout   string // The folder of the Git repository.
	Commit     string // Empty for the working tree.
	Prefix     string
	Remotes    []string
	GitIgnored map[string]bool
}

// IgnoredPaths returns the untracked files and folders that Git ignores, from the top. A folder outside Git has none.
func IgnoredPaths(ctx context.Context, top string) map[string]bool {
	out, _ := Git(ctx, top, "ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory")
	paths := map[string]bool{}
	for name := range strings.SplitSeq(string(out), "\x00") {
		paths[strings.TrimSuffix(name, "/")] = true
	}
	return paths
}

// RemoteURLs returns the network addresses of a repository's remotes. A folder outside Git has none.
func RemoteURLs(ctx context.Context, top string) (urls []string) {
	out, _ := Git(ctx, top, "config", "--local", "--get-regexp", `^remote\..*\.url$`)
	for line := range strings.Lines(string(out)) {
		_, url, _ := strings.Cut(strings.TrimSpace(line), " ")
		if IsRemote(url) && !strings.HasPrefix(url, "file:") {
			urls = append(urls, url)
		}
	}
	return urls
}

// Checkout returns the top of the Git repository that contains a folder, or the folder itself if there is none.
func Checkout(folder string) string {
	for above := folder; ; above = filepath.Dir(above) {
		if _, err := os.Stat(filepath.Join(above, ".git")); err == nil {
			return above
		}
		if above == filepath.Dir(above) {
			return folder
		}
	}
}

// MergeBase returns the commit at which two revisions diverge.
func MergeBase(ctx context.Context, top, from, to string) (string, error) {
	for _, revision := range []string{from, to} {
		if _, err := Git(ctx, top, "rev-parse", "--verify", "--end-of-options", revision+"^{commit}"); err != nil {
			return "", fmt.Errorf("unknown revision %s: %w", revision, err)
		}
	}
	base, err := Git(ctx, top, "merge-base", "--end-of-options", from, to)
	if err != nil {
		return "", fmt.Errorf("%s and %s have no merge base; in a shallow clone, run git fetch --unshallow", from, to)
	}
	return strings.TrimSpace(string(base)), nil
}

// changedSince returns the files that differ from a commit, as paths from the top. For no commit, it returns all files.
func (t *Subtree) changedSince(ctx context.Context, commit string) (names []string, err error) {
	diff := []string{"diff", "--name-only", "--no-renames", "--no-relative", "--no-ext-diff", "--ignore-submodules=dirty", "-z"}
	untracked := []string{"ls-files", "-z", "--others", "--exclude-standard"}
	commands := [][]string{slices.Concat(diff, []string{commit, t.Commit, "--"})}
	switch {
	case commit == "":
		commands = [][]string{append(untracked, "--cached")}
	case t.Commit == "":
		commands = [][]string{append(diff, commit, "--"), untracked}
	}
	for _, args := range commands {
		out, err := Git(ctx, t.Checkout, args...)
		if err != nil {
			return nil, err
		}
		names = append(names, strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 })...)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// Git runs a command in a folder, and returns its output.
func Git(ctx context.Context, folder string, args ...string) ([]byte, error) {
	return GitWithInput(ctx, folder, nil, nil, args...)
}

// GitWithInput is Git with additional environment variables and standard input.
func GitWithInput(ctx context.Context, folder string, env []string, stdin []byte, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, "git", append([]string{"-C", folder}, args...)...)
	cmd.Env, cmd.Stdin = append(os.Environ(), env...), bytes.NewReader(stdin)
	out, err := cmd.Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		return nil, fmt.Errorf("git %s in %s: %s", args[0], folder, bytes.TrimSpace(failed.Stderr))
	}
	if err != nil {
		return nil, fmt.Errorf("running git, which is required to read revisions: %w", err)
	}
	return out, nil
}

// ChangedFrom returns the sorted files that differ from those of an earlier revision.
func (s *Files) ChangedFrom(ctx context.Context, old *Files) ([]string, error) {
	if s.git == nil {
		return nil, errors.New("a review needs revisions of a Git repository")
	}
	names, err := s.git.changedSince(ctx, cmp.Or(old.git, &Subtree{}).Commit)
	for i := range names {
		names[i] = s.Relative(names[i])
	}
	slices.Sort(names)
	return names, err
}

var submodulePath = regexp.MustCompile(`(?mi)^\s*path\s*=\s*"?([^"#;\r\n]+)`)

// Submodules returns the folders that .gitmodules lists.
func (s *Files) Submodules() (folders []string) {
	for _, match := range submodulePath.FindAllSubmatch(s.Text(s.Relative(".gitmodules")), -1) {
		folders = append(folders, s.Relative(strings.TrimSpace(string(match[1]))))
	}
	return folders
}
