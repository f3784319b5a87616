package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/forecast"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// provider is the example repository, committed, with a snapshot of what runs in eu-1.
func provider(t *testing.T) string {
	t.Helper()
	for key, value := range map[string]string{
		"GIT_CONFIG_GLOBAL": os.DevNull, "GIT_AUTHOR_NAME": "a", "GIT_AUTHOR_EMAIL": "a@example.org", "GIT_COMMITTER_NAME": "a", "GIT_COMMITTER_EMAIL": "a@example.org",
		"GIT_AUTHOR_DATE": "2026-12-07T09:00:00Z", "GIT_COMMITTER_DATE": "2026-12-07T09:00:00Z",
	} {
		t.Setenv(key, value)
	}
	folder := t.TempDir()
	sh(t, folder, "cp", "-rL", absolute(t, "../../gitops/fleet")+"/.", folder)
	edit(t, folder, "base/environments/production.yaml", "{up: Auto}", "{up: Auto, down: DryRun}")
	must(t, os.Mkdir(filepath.Join(folder, "snapshots"), 0o755))
	out, err := os.Create(filepath.Join(folder, "snapshots/eu-1.snapshot"))
	must(t, err)
	h := weekHeader()
	h.To = h.From.Add(72 * time.Hour)
	w, err := snapshot.NewWriter(out, *h)
	must(t, err)
	for _, tenant := range []string{"first", "second"} {
		s := &snapshot.Scaler{Namespace: "eu-1-general", Name: tenant, Tenant: tenant}
		for _, name := range scaler.Components {
			s.Components = append(s.Components, idle(h, name))
		}
		must(t, w.Scaler(s))
	}
	must(t, errors.Join(w.Close(), out.Close()))
	sh(t, folder, "git", "init", "-q", "-b", "main")
	commit(t, folder)
	return folder
}

// idle component of 1 core and 4 GiB that uses a tenth of that. It started smaller.
func idle(h *snapshot.Header, name string) snapshot.Component {
	c := snapshot.Component{Name: name, Quorum: name == "etcd", GoMemLimit: name == "kube-apiserver", Replicas: 1, Size: sized(1000, 4096)}
	for range h.Steps() {
		c.CPU, c.Memory = append(c.CPU, 100), append(c.Memory, 400)
	}
	c.Began, c.Initial = c.Size, sized(100, 512)
	c.Advice = forecast.Recommender{}.Advise(h, name, &v1alpha1.WorkloadProfileSpec{}, "peak-trend", c.CPU, c.Memory)
	return c
}

func absolute(t *testing.T, path string) string {
	all, err := filepath.Abs(path)
	must(t, err)
	return all
}

func sh(t *testing.T, folder, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir = folder
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v: %s", name, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func commit(t *testing.T, folder string) {
	t.Helper()
	sh(t, folder, "git", "add", "-A")
	sh(t, folder, "git", "commit", "-q", "-m", "x")
}

// edit a file: what it has once gives way to something else.
func edit(t *testing.T, folder, file, old, next string) {
	t.Helper()
	path := filepath.Join(folder, file)
	text, err := os.ReadFile(path)
	must(t, err)
	if !strings.Contains(string(text), old) {
		t.Fatalf("%s has no %q", file, old)
	}
	must(t, os.WriteFile(path, []byte(strings.Replace(string(text), old, next, 1)), 0o600))
}

func codeOf(err error) int {
	var c cli.ExitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &c):
		return c.Code
	}
	return 1
}

func TestReportOnAChange(t *testing.T) {
	folder := provider(t)
	report := func(args ...string) (string, int) {
		t.Helper()
		printed, _, err := metapilot(t, append([]string{"gitops", "report", "-C", folder}, args...)...)
		if err != nil {
			printed += err.Error()
		}
		return printed, codeOf(err)
	}
	expect := func(name, printed string, code, want int, says ...string) {
		t.Helper()
		for _, one := range says {
			if !strings.Contains(printed, one) {
				t.Errorf("%s: there is no %q in\n%s", name, one, printed)
			}
		}
		if code != want {
			t.Errorf("%s: it ends with %d instead of %d\n%s", name, code, want, printed)
		}
	}
	printed, code := report("--fail-on", "risk")
	expect("nothing", printed, code, 0, "no known impact", "0 objects changed")

	edit(t, folder, "base/environments/production.yaml", "down: DryRun", "down: Auto")
	printed, code = report("--fail-on", "error")
	expect("a policy", printed, code, 0, "Replayed week:  8 scaled down\n", "eu-1-general/first", "the age of snapshots")
	checkTableWidth(t, "gitops report", printed)

	edit(t, folder, "base/versions/1.35.yaml", "v1.35.4", "v1.35.5")
	commit(t, folder)
	printed, code = report("HEAD~1", "HEAD", "--fail-on", "risk", "-o", "markdown")
	expect("a version", printed, code, 3, "us-1-general/try", "v1.35.4 -&gt; v1.35.5", "[!WARNING]")
	if again, _ := report("HEAD~1", "HEAD", "--fail-on", "risk", "-o", "markdown"); again != printed {
		t.Errorf("the same revisions give\n%s\nand then\n%s", printed, again)
	}

	edit(t, folder, "regions/us-1/region.yaml", "tenants:", "tennants:")
	printed, code = report("-o", "markdown="+filepath.Join(folder, "report.md"))
	expect("a typo", printed, code, 2, "cell us-1/general fails to render", "regions/us-1/region.yaml:", "tennants")
	if text, err := os.ReadFile(filepath.Join(folder, "report.md")); err != nil || !strings.Contains(string(text), "Errors") {
		t.Errorf("a red report is written as well: %v %s", err, text)
	}
	edit(t, folder, "base/products/general.yaml", "defaults:", "<<<<<<< HEAD\ndefaults:")
	printed, code = report()
	expect("a merge that was not finished", printed, code, 2, "cell base fails to render: base/products/general.yaml:", "unresolved merge conflict", "cell eu-1/general fails to render")
	printed, code = report("nowhere")
	expect("no such revision", printed, code, 1, "nowhere")
	printed, code = report("-o", "pdf")
	expect("another form", printed, code, 1, "must be one of html, json, markdown, table")
}

func TestReportForecastsTheSavingsValue(t *testing.T) {
	folder := provider(t)
	edit(t, folder, "base/environments/production.yaml", ", down: DryRun", "")
	edit(t, folder, "base/metapilot.yaml", "savings: {enabled: true}", "savings: {enabled: false}")
	commit(t, folder)
	edit(t, folder, "base/metapilot.yaml", "savings: {enabled: false}", "savings: {enabled: true}")
	expectGitops(t, folder, 0, []string{"report"}, "8 scaled down", "metapilot-savings")
}

// Bounds keep etcd from what it needs. A branch mends that, once.
func TestProposal(t *testing.T) {
	folder := provider(t)
	edit(t, folder, "base/environments/production.yaml", "down: DryRun", "down: Auto")
	edit(t, folder, "base/environments/production.yaml", "policies:\n", "policies:\n  small:\n    components: [{name: kube-apiserver, bounds: {min: {memory: 8Gi}}}]\n    defaults: {scaleDown: {belowPercent: 60}, bounds: {min: {cpu: 1}}}\n")
	commit(t, folder)
	before := sh(t, folder, "git", "rev-parse", "HEAD")
	propose := func() (string, string, error) { return metapilot(t, "gitops", "propose", "-C", folder) }
	branch, told, err := propose()
	if err != nil || branch != "proposals/eu-1/general\n" || !strings.Contains(told, "eu-1/general: kube-apiserver: bounds.min.cpu 1000m -> 500m") {
		t.Fatalf("got %q, %s, %v", branch, told, err)
	}
	first := sh(t, folder, "git", "rev-parse", "proposals/eu-1/general")
	if said := sh(t, folder, "git", "show", "--format=%B", "--stat", first); !strings.Contains(said, "Proposed-Until: 2027-01-06") || !strings.Contains(said, "1 file changed") {
		t.Errorf("the commit is\n%s", said)
	}
	if status := sh(t, folder, "git", "status", "--porcelain"); status != "" || sh(t, folder, "git", "rev-parse", "HEAD") != before {
		t.Errorf("what is checked out has changed: %s", status)
	}
	printed, _, err := metapilot(t, "gitops", "report", "-C", folder, "HEAD", "proposals/eu-1/general")
	if err != nil || !strings.Contains(printed, "Scaled down") {
		t.Errorf("%v: what is proposed does nothing:\n%s", err, printed)
	}
	if _, _, err := propose(); err != nil || sh(t, folder, "git", "rev-parse", "proposals/eu-1/general") != first {
		t.Errorf("%v: proposed again it is another commit", err)
	}
	checkBranchPrefix(t, folder)
	workedOn(t, folder)
	checkProposeScript(t, folder)
}

// What cannot be rendered is told, and the other cells have their branches.
func TestProposalBesideABrokenRegion(t *testing.T) {
	folder := provider(t)
	edit(t, folder, "base/environments/production.yaml", "down: DryRun", "down: Auto")
	edit(t, folder, "base/environments/production.yaml", "policies:\n", "policies:\n  small: {defaults: {scaleDown: {belowPercent: 60}, bounds: {min: {cpu: 1}}}}\n")
	edit(t, folder, "regions/us-1/region.yaml", "tenants:", "tennants:")
	commit(t, folder)
	branch, _, err := metapilot(t, "gitops", "propose", "-C", folder)
	if branch != "proposals/eu-1/general\n" || err == nil || !strings.Contains(err.Error(), "regions/us-1/region.yaml:") {
		t.Errorf("it proposes %q, and fails with %v", branch, err)
	}
}

// Where nothing is proposed, the command's example pushes nothing: not what is checked out either.
func TestNothingProposedIsNothingPushed(t *testing.T) {
	folder := provider(t)
	programs(t, nil)
	remote := filepath.Join(t.TempDir(), "fleet.git")
	sh(t, folder, "git", "clone", "-q", "--bare", ".", remote)
	sh(t, folder, "git", "remote", "add", "origin", remote)
	sh(t, folder, "git", "push", "-q", "--set-upstream", "origin", "main")
	before := sh(t, remote, "git", "for-each-ref")
	edit(t, folder, "README.md", "Flux", "flux")
	commit(t, folder)
	propose, _, err := command().Find([]string{"gitops", "propose"})
	must(t, err)
	sh(t, folder, "bash", "-euo", "pipefail", "-c", propose.Example)
	if after := sh(t, remote, "git", "for-each-ref"); after != before {
		t.Errorf("the remote repository had\n%s\nand has\n%s", before, after)
	}
}

// Some tenants of a cell have another bound, by a policy of their own: one proposal for all would take that away.
func TestNoProposalForSomeTenants(t *testing.T) {
	folder := provider(t)
	edit(t, folder, "base/environments/production.yaml", "down: DryRun", "down: Auto")
	edit(t, folder, "base/environments/production.yaml", "policies:\n", `policies:
  small: {defaults: {scaleDown: {belowPercent: 60}, bounds: {min: {cpu: 1}}}}
  gold: {priority: 1, selector: {matchLabels: {tier: gold}}, defaults: {bounds: {min: {cpu: 100m}}}}
`)
	commit(t, folder)
	branch, told, err := metapilot(t, "gitops", "propose", "-C", folder)
	if err != nil || branch != "" || !strings.Contains(told, "bounds.min.cpu, which differs between the cell's tenants") {
		t.Errorf("%v: it proposes %q and says\n%s", err, branch, told)
	}
}

// workedOn checks that a branch is left alone once a person has changed it, here or on a remote.
func workedOn(t *testing.T, folder string) {
	t.Helper()
	const branch = "proposals/eu-1/general"
	generated := strings.TrimSpace(sh(t, folder, "git", "rev-parse", branch))
	for _, work := range []string{
		"git commit -qam Manual",
		"GIT_COMMITTER_DATE=2030-01-01T00:00:00Z git commit -qa --amend --no-edit",
		"git commit -qam Manual && git update-ref refs/remotes/origin/" + branch + " HEAD && git reset -q --hard HEAD~",
	} {
		sh(t, folder, "git", "switch", "-qC", branch, generated)
		edit(t, folder, "README.md", "Flux", "flux")
		sh(t, folder, "sh", "-c", work+" && git switch -q main")
		_, _, err := metapilot(t, "gitops", "propose", "-C", folder)
		if err == nil || !strings.Contains(err.Error(), "commits that metapilot did not create") {
			t.Errorf("after %s: %v", work, err)
		}
	}
}

// checkProposeScript runs ci/propose after a reviewer has deleted the branch, and again while one pushes to it.
func checkProposeScript(t *testing.T, folder string) {
	t.Helper()
	const branch = "proposals/eu-1/general"
	remote := t.TempDir()
	sh(t, folder, "git", "clone", "-q", "--bare", "--single-branch", ".", remote)
	sh(t, folder, "git", "remote", "add", "origin", remote)
	programs(t, map[string]string{"gh": "echo 7"})
	sh(t, folder, "ci/propose")
	if sh(t, remote, "git", "rev-parse", branch) != sh(t, folder, "git", "rev-parse", branch) {
		t.Error("the proposal was not pushed")
	}

	manual := sh(t, remote, "git", "commit-tree", "-m", "Manual", "-p", branch, branch+"^{tree}")
	pushMeanwhile := `metapilot() { command metapilot "$@" && git -C "$remote" branch -f "$name" "$manual"; }
remote=$1 name=$2 manual=$3
! (. ci/propose)`
	sh(t, folder, "sh", "-c", pushMeanwhile, "sh", remote, branch, manual)
	if sh(t, remote, "git", "rev-parse", branch) != manual {
		t.Error("the reviewer's commit was overwritten")
	}
}

func checkBranchPrefix(t *testing.T, folder string) {
	t.Helper()
	for _, flag := range []string{"--branch-prefix", "--branches"} {
		if branch, _, _ := metapilot(t, "gitops", "propose", "-C", folder, flag, "bounds"); branch != "bounds/eu-1/general\n" {
			t.Errorf("with %s the branch is %q", flag, branch)
		}
	}
}

func TestReportListsTheSelectedObjects(t *testing.T) {
	folder := provider(t)
	edit(t, folder, "base/environments/production.yaml", "down: DryRun", "down: Auto")
	for flags, listed := range map[string]bool{
		"-n eu-1-general -A=false": true, "-n us-1-general -A=false": false, "-n us-1-general": true, "-n us-1-general -A": true,
		"-l no=such": false, "-l !no": true,
	} {
		printed, _, err := metapilot(t, append([]string{"gitops", "report", "-C", folder}, strings.Fields(flags)...)...)
		if err != nil || strings.Contains(printed, "eu-1-general/first") != listed {
			t.Errorf("%s: want the tenant listed: %t, got %v\n%s", flags, listed, err, printed)
		}
	}
}
