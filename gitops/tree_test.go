package gitops

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/gitops/internal/source"
)

// repositoryWith files, in a folder below that of Git.
func repositoryWith(t *testing.T, files map[string]string) (folder string) {
	t.Helper()
	top := t.TempDir()
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	folder = filepath.Join(top, "fleet")
	for name, text := range files {
		write(t, filepath.Join(folder, name), text)
	}
	for _, args := range [][]string{{"init", "--quiet"}, {"add", "."}} {
		if _, err := source.Git(t.Context(), top, args...); err != nil {
			t.Fatal(err)
		}
	}
	commit(t, top)
	return folder
}

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func commit(t *testing.T, folder string) {
	t.Helper()
	t.Setenv("GIT_COMMITTER_DATE", "2026-01-02T03:04:05Z")
	if _, err := source.Git(t.Context(), folder, "-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "--quiet", "--all", "--message", "a"); err != nil {
		t.Fatal(err)
	}
}

func TestOpenRevision(t *testing.T) {
	folder := repositoryWith(t, map[string]string{"base/a.yaml": "old"})
	write(t, filepath.Join(folder, "base/a.yaml"), "new")
	for revision, want := range map[string]string{"HEAD": "old", "": "new"} {
		tree, err := Open(t.Context(), folder, revision)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := fs.ReadFile(tree, "base/a.yaml"); err != nil || string(got) != want {
			t.Errorf("revision %q has %q, not %q; %v", revision, got, want, err)
		}
		if committed := revision != ""; committed != (len(tree.Commit) == 40) || committed == tree.Time.IsZero() {
			t.Errorf("revision %q is of commit %q at %s", revision, tree.Commit, tree.Time)
		}
	}
	for _, wrong := range []string{"nowhere", "--output=x"} {
		if _, err := Open(t.Context(), folder, wrong); err == nil || !strings.Contains(err.Error(), wrong) {
			t.Errorf("revision %s: %v", wrong, err)
		}
	}
}

// TestLinks are followed within the Git repository, and never out of it.
func TestLinks(t *testing.T) {
	folder := repositoryWith(t, map[string]string{"base/a.yaml": "a", "../charts/region/Chart.yaml": "name: region"})
	outside := filepath.Join(t.TempDir(), "secret")
	write(t, outside, "secret")
	for name, to := range map[string]string{"charts": "../charts", "base/out.yaml": outside, "base/up.yaml": "../../../../../../../../../" + outside, "base/circle.yaml": "circle.yaml"} {
		if err := os.Symlink(to, filepath.Join(folder, name)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := source.Git(t.Context(), folder, "add", "."); err != nil {
		t.Fatal(err)
	}
	commit(t, folder)
	for _, revision := range []string{"", "HEAD"} {
		tree, err := Open(t.Context(), folder, revision)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := fs.ReadFile(tree, "charts/region/Chart.yaml"); err != nil || string(got) != "name: region" {
			t.Errorf("revision %q: the chart has %q; %v", revision, got, err)
		}
		for _, name := range []string{"base/out.yaml", "base/up.yaml", "base/circle.yaml"} {
			if got, err := fs.ReadFile(tree, name); err == nil {
				t.Errorf("revision %q: %s gives %q", revision, name, got)
			}
		}
	}
}

func TestFolderOfARepository(t *testing.T) {
	folder := repositoryWith(t, map[string]string{
		"../.gitattributes":            "*.yaml export-ignore",
		"../common/kustomization.yaml": "resources: [web.yaml]",
		"../common/web.yaml":           "{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: web}, spec: {}}",
		"prod/kustomization.yaml":      "{namespace: fleet, resources: [../../common]}",
		"flux.yaml": "{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, metadata: {name: prod, namespace: flux-system}, " +
			"spec: {path: ./fleet/prod}}",
	})
	for _, revision := range []string{"", "HEAD"} {
		tree, err := Open(t.Context(), folder, revision)
		if err != nil {
			t.Fatal(err)
		}
		f := render(t, tree)
		const want = "main/fleet: ClusterScaler fleet/web spec: {}\nmain/flux-system: Kustomization flux-system/prod\n"
		if got := summary(f, Diff(&Fleet{}, f)); got != want {
			t.Errorf("revision %q renders\n%s", revision, got)
		}
	}
}

func TestIgnoredFilesAreNotRendered(t *testing.T) {
	const scaler = "{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: web}, spec: {}}\n"
	folder := repositoryWith(t, map[string]string{
		".gitignore": "out/\n*.rendered.yaml\n", "prod/web.yaml": scaler, "prod/all.rendered.yaml": scaler, "out/all.yaml": scaler,
	})
	tree, err := Open(t.Context(), folder, "")
	if err != nil {
		t.Fatal(err)
	}
	f := render(t, tree)
	if got := summary(f, Diff(&Fleet{}, f)); got != "prod/default: ClusterScaler default/web spec: {}\n" {
		t.Errorf("the working tree renders\n%s", got)
	}
}
