package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
)

// TestReviews runs the reports of testdata/reviews. The input of both commands is a shell script, which may use the
// functions of testdata/reviews.sh.
//
//	repository                  starts a repository, and commits what the script writes
//	change [args=(a, b)]        runs the script on that commit, and prints the report's exit code, alerts and effects
//	secrets hidden=(a, b)       the same, but only checks that no output has these words
func TestReviews(t *testing.T) {
	datadriven.Walk(t, "testdata/reviews", func(t *testing.T, name string) {
		var folder string
		datadriven.RunTest(t, name, func(st *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "repository" {
				folder = scriptedRepository(t, d.Input)
				return ""
			}
			script(st, folder, "git checkout -qf -B main start; git clean -qfdx\n"+d.Input)
			var args []string
			if d.Cmd == "secrets" {
				d.ScanArgs(st, "hidden", &args)
				return maskedLines(st, folder, args)
			}
			d.MaybeScanArgs(st, "args", &args)
			summary := reportSummary(st, folder, args...)
			if len(args) == 0 {
				checkReversal(st, folder, d.Pos, summary)
			}
			return commitHash.ReplaceAllString(summary, "report COMMIT")
		})
	})
}

var commitHash = regexp.MustCompile(`report [0-9a-f]{12}`)

func scriptedRepository(t *testing.T, text string) string {
	t.Helper()
	folder := t.TempDir()
	script(t, folder, "git init -q -b main; git remote add origin $url\n"+text+"\ncommit; git tag start")
	return folder
}

func script(t *testing.T, folder, text string) {
	t.Helper()
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	sh(t, folder, "bash", "-ec", ". "+absolute(t, "testdata/reviews.sh")+"\n"+text)
}

// reportSummary leaves out what depends on commits and on sizing rules.
func reportSummary(t *testing.T, folder string, args ...string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "report.json")
	out, _, err := runGitops(t, folder, append([]string{"report", "--fail-on", "risk", "-o", "wide", "-o", "json=" + file}, args...)...)
	summary := fmt.Sprintf("exit %d\n", codeOf(err))
	if codeOf(err) == 1 {
		return summary + err.Error()
	}
	for line := range strings.Lines(out) {
		if strings.HasPrefix(line, "ERROR") || strings.HasPrefix(line, "WARNING") || strings.HasPrefix(line, "  - ") {
			summary += strings.TrimSpace(line) + "\n"
		}
	}
	var r struct {
		Effects   []struct{ Kind, Name, Component, Says string }
		Manifests []struct{ Object string }
	}
	text, err := os.ReadFile(file)
	must(t, cmp.Or(err, json.Unmarshal(text, &r)))
	for _, e := range r.Effects {
		summary += strings.TrimSuffix(fmt.Sprintf("%s %s: %s", e.Kind, strings.TrimSpace(e.Name+" "+e.Component), e.Says), ": ") + "\n"
	}
	if len(r.Effects) == 0 && strings.Contains(out, "no known impact") {
		summary += "no known impact\n"
	}
	for _, m := range r.Manifests {
		summary += "diff " + m.Object + "\n"
	}
	return summary
}

// maskedLines returns the changed lines of the diff.
func maskedLines(t *testing.T, folder string, hidden []string) (changed string) {
	t.Helper()
	for _, args := range []string{"report -o markdown -o html -o json -o wide", "diff -o json", "diff"} {
		out, info, err := runGitops(t, folder, strings.Fields(args)...)
		for _, word := range hidden {
			if strings.Contains(fmt.Sprint(out, info, err), word) {
				t.Errorf("%s prints %q:\n%s%s%v", args, word, out, info, err)
			}
		}
		for line := range strings.Lines(out) {
			if args == "diff" && strings.HasPrefix(line, "+") {
				changed += line
			}
		}
	}
	return changed
}

func TestExampleGivesNoWarnings(t *testing.T) {
	folder := starter(t, "--example")
	if got := reportSummary(t, folder); got != "exit 0\nno known impact\n" {
		t.Errorf("the report on the untouched example is\n%s", got)
	}
	if _, info, err := runGitops(t, folder, "render"); err != nil || strings.Contains(info, "Warning") {
		t.Errorf("render prints %s%v", info, err)
	}
	edit(t, folder, "base/metapilot.yaml", "savings: {enabled: true}", "savings: {enabled: false}")
	out, _, err := runGitops(t, folder, "report")
	merge, replay := strings.Index(out, "At the merge / "), strings.Index(out, "Replayed week / ")
	if err != nil || strings.Contains(out, "WARNING") || merge < 0 || replay < merge || strings.LastIndex(out, "At the merge") > replay {
		t.Errorf("the first report is\n%s%v", out, err)
	}
}

func TestTenantOfASnapshotIsRenderedNowhere(t *testing.T) {
	snapshots := filepath.Join(starter(t, "--example"), "snapshots")
	folder := scriptedRepository(t, "flux; remote dashboard > tenants/dashboard.yaml; remote shops | sed s/fleet/eu-1-general/ > tenants/shops.yaml")
	for change, want := range map[string]string{
		"echo text > README.md":                        "exit 0",
		"sed -i s/1.0.0/2.0.0/ tenants/dashboard.yaml": "exit 0",
		"sed -i s/1.0.0/2.0.0/ tenants/shops.yaml":     "exit 2\nERROR: not assessed: HelmRelease eu-1-general/shops changes, and may hold the tenant eu-1-general/",
		"echo 'count = 2' > main.tf":                   "exit 2\nERROR: not assessed: main.tf changes",
	} {
		script(t, folder, "git checkout -q .; git clean -qfd; "+change)
		if got := reportSummary(t, folder, "--snapshots", snapshots); !strings.HasPrefix(got, want) {
			t.Errorf("%s gives\n%s\nwant\n%s", change, got, want)
		}
	}
}

func TestRegionOfATenantOutsideTheNamespaceOfItsRelease(t *testing.T) {
	folder := scriptedRepository(t, "bootstrap hub; chart shops; release shops shops | sed s/fleet/flux-system/ > clusters/hub/a.yaml")
	script(t, folder, "rm clusters/hub/a.yaml")
	expectGitops(t, folder, 3, []string{"report", "--fail-on", "risk"}, "(hub: 1)")
}

func TestUnreadBlobsMayBeMissing(t *testing.T) {
	folder := scriptedRepository(t, "flux; echo picture > logo.png")
	remove := `hash=$(git rev-parse HEAD:%s); rm -f .git/objects/${hash:0:2}/${hash:2}`
	script(t, folder, "tenant shop 'hibernate: true' > tenants/shop.yaml; commit; "+fmt.Sprintf(remove, "logo.png"))
	expectGitops(t, folder, 3, []string{"report", "--fail-on", "risk", "start", "HEAD"}, "hibernates")
	script(t, folder, fmt.Sprintf(remove, "tenants/shop.yaml"))
	expectGitops(t, folder, 2, []string{"report", "start", "HEAD"}, "git cannot read the object")
}

// checkReversal commits a change, and requires that nothing is reported after it and the opposite for its reverse.
func checkReversal(t *testing.T, folder, position, forward string) {
	t.Helper()
	script(t, folder, "git add --all; git commit --quiet --allow-empty --message change")
	if empty := reportSummary(t, folder); !strings.HasPrefix(empty, "exit 0") || !strings.HasSuffix(empty, "no known impact\n") {
		t.Errorf("%s: an empty change gives\n%s", position, empty)
	}
	reverse := reportSummary(t, folder, "HEAD..HEAD~1")
	const (
		comes = `Created (\S+):`
		goes  = `(?:Deleted (\S+):.*(?:is deleted|\))$|\w+ (\S+): TenantCluster (?:leaves Git|moves to another cluster))`
	)
	opposites := [][2]string{{`diff (.*)`, `diff (.*)`}, {`Restarted (.*?):`, `Restarted (.*?):`}, {comes, goes}, {goes, comes}}
	// What is invalid or unknown has no effect to reverse, and a hook is deleted although it stays in Git.
	if both := forward + reverse; strings.Contains(both, "exit 2") || strings.Contains(both, "hook") {
		opposites = opposites[:1]
	}
	for _, pair := range opposites {
		if !slices.Equal(captures(pair[0], forward), captures(pair[1], reverse)) {
			t.Errorf("%s: the change gives\n%sbut its reverse\n%s", position, forward, reverse)
			return
		}
	}
}

func captures(line, summary string) (all []string) {
	for _, match := range regexp.MustCompile(`(?m)^`+line).FindAllStringSubmatch(summary, -1) {
		all = append(all, strings.Join(match[1:], ""))
	}
	slices.Sort(all)
	return all
}
