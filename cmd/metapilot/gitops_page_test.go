package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestMain: under the name of the program this binary is the program, so that scripts can call it and nothing has to be built.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "metapilot" {
		main()
		return
	}
	os.Exit(m.Run())
}

// programs makes scripts find metapilot, and others that are given as scripts themselves.
func programs(t *testing.T, others map[string]string) {
	t.Helper()
	bin := t.TempDir()
	self, err := os.Executable()
	must(t, err)
	must(t, os.Symlink(self, filepath.Join(bin, "metapilot")))
	for name, script := range others {
		must(t, os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+script), 0o755))
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
}

// TestPageOfFleets types what docs/guides/gitops.md says, in its order, with a repository of this machine in the place of the remote one. What needs a cluster is left to e2e:
// flux does to the remote what its bootstrap does, and kubectl writes where the page says that Git may have the same.
func TestPageOfFleets(t *testing.T) {
	provider(t) // for who commits
	programs(t, map[string]string{
		"flux": `set -e
for arg; do case "$arg" in --url=*) url="${arg#*=}";; --branch=*) branch="${arg#*=}";; --path=*) path="${arg#*=}";; esac; done
git clone --quiet --branch "$branch" "$url" "$HOME/bootstrap"
cd "$HOME/bootstrap/$path"
grep -q 'path: ./regions' *.yaml
mkdir flux-system
cat > flux-system/gotk-sync.yaml <<END
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: flux-system, namespace: flux-system}
spec: {url: "$url", ref: {branch: $branch}}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: flux-system, namespace: flux-system}
spec: {path: ./$path, sourceRef: {kind: GitRepository, name: flux-system}}
END
git add --all
git commit --quiet --message "Add Flux"
git push --quiet`,
		"kubectl": `[ "$1" = apply ] && cat > clusters/main/emergency.yaml`,
	})
	t.Setenv("HOME", t.TempDir())
	remote := filepath.Join(t.TempDir(), "fleet.git")
	sh(t, ".", "git", "init", "--quiet", "--bare", "--initial-branch=main", remote)
	for key, value := range map[string]string{"COUNT": "1", "KEY_0": "url." + remote + ".insteadOf", "VALUE_0": "ssh://git@git.example.org/platform/fleet"} {
		t.Setenv("GIT_CONFIG_"+key, value)
	}
	page, err := os.ReadFile("../../docs/guides/gitops.md")
	must(t, err)
	commands := ""
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		commands += block[1]
	}
	out := sh(t, t.TempDir(), "bash", "-euo", "pipefail", "-c", commands+"metapilot gitops diff\n")
	for _, want := range []string{"\n+++ TenantCluster ap-1-general/first\n", "\n+++ ScalingPolicy us-1-general/emergency\n"} {
		if !strings.Contains(out, want) {
			t.Errorf("there is no %q in\n%s", want, out)
		}
	}
	if files := sh(t, remote, "git", "ls-tree", "-r", "--name-only", "main"); !strings.Contains(files, "clusters/main/flux-system/gotk-sync.yaml") || !strings.Contains(files, "regions/ap-1/region.yaml") {
		t.Errorf("Flux finds in the remote repository\n%s", files)
	}
}

func TestQuickStartOfTheREADME(t *testing.T) {
	provider(t) // For the author of the commit.
	programs(t, nil)
	page, err := os.ReadFile("../../README.md")
	must(t, err)
	commands := regexp.MustCompile("(?s)```sh\n(metapilot gitops init.*?)```").FindSubmatch(page)
	if out := sh(t, t.TempDir(), "bash", "-euc", string(commands[1])); !strings.Contains(out, "Scaled up") {
		t.Errorf("the first report shows no effect:\n%s", out)
	}
}

// TestPipelineOfTheExample: the scripts report on a change and keep one comment up to date. GitHub is a script that knows whether there is a comment.
func TestPipelineOfTheExample(t *testing.T) {
	folder := provider(t)
	edit(t, folder, "base/environments/production.yaml", "down: DryRun", "down: Auto")
	commit(t, folder)
	programs(t, map[string]string{"gh": `echo "$*" >> asked
case "$*" in
*--paginate*) [ ! -e made ] || echo 7 ;;
*POST*) touch made ;;
esac`})
	if printed := sh(t, folder, "ci/report", "HEAD~1", "HEAD"); !strings.Contains(printed, "8 scaled down") {
		t.Errorf("the report says\n%s", printed)
	}
	for range 2 {
		sh(t, folder, "ci/comment", "5", "report.md")
	}
	asked, err := os.ReadFile(filepath.Join(folder, "asked"))
	must(t, err)
	for _, want := range []string{"--method POST repos/{owner}/{repo}/issues/5/comments", "--method PATCH repos/{owner}/{repo}/issues/comments/7"} {
		if strings.Count(string(asked), want) != 1 {
			t.Errorf("GitHub was not asked once for %s, but\n%s", want, asked)
		}
	}
	script, err := os.ReadFile(filepath.Join(folder, "ci/comment"))
	must(t, err)
	report, err := os.ReadFile(filepath.Join(folder, "report.md"))
	must(t, err)
	if mark, _, _ := strings.Cut(string(report), "\n"); !strings.Contains(string(script), "'"+mark+"'") {
		t.Errorf("the comment is not found again by the report's first line, %s", mark)
	}
}

func TestPipelineInstallsOnlyAPinnedCLI(t *testing.T) {
	programs(t, map[string]string{"go": `echo "go $*"`})
	for version, want := range map[string]string{
		"":       "set this repository variable",
		"latest": "set this repository variable",
		"main":   "set this repository variable",
		"v0.2.0": "go install github.com/metapilot/metapilot/cmd/metapilot@v0.2.0",
	} {
		t.Setenv("METAPILOT_VERSION", version)
		out, err := exec.CommandContext(t.Context(), "../../gitops/fleet/ci/install").CombinedOutput()
		if !strings.Contains(string(out), want) || (err == nil) != (version == "v0.2.0") {
			t.Errorf("version %q: got %v, %s; want %q", version, err, out, want)
		}
	}
}
