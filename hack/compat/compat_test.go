package compat

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/internal/testing/require"
)

var record = flag.String("record", "", "write the baselines of this release; used by hack/compat-baseline")

const (
	root      = "../.."
	baselines = "testdata/released"
)

// A release is the abbreviated commit that names its folder of baselines.
type release string

// firstRelease has no etcd agent, gateways, credentials bundles or keyrings.
const firstRelease release = "5b5dfc5"

// releases returns all releases, oldest first.
func releases(t *testing.T) (all []release) {
	t.Helper()
	commits, err := os.ReadFile(filepath.Join(baselines, "commits"))
	must(t, err)
	for _, commit := range lines(commits) {
		all = append(all, release(commit[:7]))
	}
	return all
}

func newest(t *testing.T) release {
	t.Helper()
	all := releases(t)
	return all[len(all)-1]
}

// A check compares one part of the checkout with a release's baseline, which record writes.
type check struct {
	name    string
	record  func(*testing.T, release)
	compare func(*testing.T, release) []string
}

var checks = []check{
	{"go", recordGoAPI, compareGoAPI},
	{"crds", nil, compareCRDs},
	{"values", nil, compareValues},
	factCheck("cli", nil, ofCheckout(cliFacts)),
	factCheck("metrics", nil, ofCheckout(metricFacts)),
	{"objects", recordObjects, compareObjects},
	{"snapshot", recordSnapshot, compareSnapshot},
	factCheck("checkpoint", recordCheckpoint, checkpointFacts),
	factCheck("kvass", recordKvass, kvassFacts),
	factCheck("gitops", nil, gitopsFacts),
	afterFirstRelease(check{"credentials", recordCredentials, compareCredentials}),
	afterFirstRelease(factCheck("keyring", recordKeyring, keyringFacts)),
	afterFirstRelease(check{"routes", recordRoutes, compareRoutes}),
	afterFirstRelease(factCheck("backup", recordBackups, backupFacts)),
	afterFirstRelease(factCheck("migration", recordMigrations, migrationFacts)),
	afterFirstRelease(factCheck("mirror", recordMirror, mirrorFacts)),
}

// factCheck requires that every fact, a line of text, which held at the release still holds. New facts are allowed.
func factCheck(name string, recordFixture func(*testing.T, release), facts func(*testing.T, release) []string) check {
	return check{name, func(t *testing.T, r release) {
		if recordFixture != nil {
			recordFixture(t, r)
		}
		all := slices.Compact(slices.Sorted(slices.Values(facts(t, r))))
		if len(all) == 0 {
			t.Fatal("nothing to record")
		}
		r.write(t, name+".txt", []byte(strings.Join(all, "\n")+"\n"))
	}, func(t *testing.T, r release) []string {
		return lost(lines(r.read(t, name+".txt")), facts(t, r))
	}}
}

// ofCheckout collects facts that depend on no release only once.
func ofCheckout(collect func(*testing.T) []string) func(*testing.T, release) []string {
	var facts []string
	return func(t *testing.T, _ release) []string {
		if facts == nil {
			facts = collect(t)
		}
		return facts
	}
}

func afterFirstRelease(c check) check {
	return check{c.name, c.record, func(t *testing.T, r release) []string {
		if r == firstRelease {
			return nil
		}
		return c.compare(t, r)
	}}
}

func TestRecord(t *testing.T) {
	if *record == "" {
		t.Skip("run by hack/compat-baseline")
	}
	for _, c := range checks {
		if c.record != nil {
			t.Run(c.name, func(t *testing.T) { c.record(t, release(*record)) })
		}
	}
}

func TestCompatibleWithRelease(t *testing.T) {
	accepted, err := os.ReadFile("testdata/accepted.txt")
	must(t, err)
	for _, c := range checks {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			findings := map[release][]string{}
			for _, r := range releases(t) {
				findings[r] = c.compare(t, r)
			}
			for _, problem := range unaccepted(c.name, findings, lines(accepted)) {
				t.Error(problem)
			}
		})
	}
}

// unaccepted returns the findings of a check that are not accepted, and its accepted entries that match no finding.
func unaccepted(name string, findings map[release][]string, accepted []string) (problems []string) {
	found := map[string]bool{}
	for _, r := range slices.Sorted(maps.Keys(findings)) {
		for _, finding := range slices.Sorted(slices.Values(findings[r])) {
			line := name + ": " + finding
			if found[line] = true; !slices.Contains(accepted, line) {
				problems = append(problems, fmt.Sprintf("compared with %s:\n%s", r, line))
			}
		}
	}
	for _, entry := range accepted {
		if strings.HasPrefix(entry, name+": ") && !found[entry] {
			problems = append(problems, "remove the stale entry from testdata/accepted.txt: "+entry)
		}
	}
	return problems
}

func TestAcceptedFindings(t *testing.T) {
	got := unaccepted("cli", map[release][]string{"old": {"a"}, "new": {"b"}}, []string{"# why", "cli: a", "cli: gone", "go: b"})
	want := []string{"compared with new:\ncli: b", "remove the stale entry from testdata/accepted.txt: cli: gone"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// lost reports the released facts that are not among the current ones.
func lost(released, current []string) (findings []string) {
	holds := map[string]bool{}
	for _, fact := range current {
		holds[fact] = true
	}
	for _, fact := range released {
		if !holds[fact] {
			findings = append(findings, "removed or changed: "+fact)
		}
	}
	return findings
}

// jsonFacts returns one "path = value" fact per leaf of the value's JSON form.
func jsonFacts(t *testing.T, path string, value any) []string {
	t.Helper()
	raw, err := json.Marshal(value)
	must(t, err)
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	var tree any
	must(t, decoder.Decode(&tree))
	return flatten(path, tree)
}

func flatten(path string, tree any) (facts []string) {
	switch tree := tree.(type) {
	case map[string]any:
		for key, value := range tree {
			facts = append(facts, flatten(path+"."+key, value)...)
		}
		return append(facts, path+" is an object")
	case []any:
		for i, value := range tree {
			facts = append(facts, flatten(fmt.Sprintf("%s[%d]", path, i), value)...)
		}
		return append(facts, path+" is a list")
	}
	return []string{path + " = " + compact(tree)}
}

func compact(value any) string {
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return err.Error()
	}
	return strings.TrimSpace(out.String())
}

func lines(text []byte) []string { return strings.Split(strings.TrimSpace(string(text)), "\n") }

func (r release) path(name string) string { return filepath.Join(baselines, string(r), name) }

// write compresses files that are named *.gz, and read decompresses them.
func (r release) write(t *testing.T, name string, content []byte) {
	t.Helper()
	if filepath.Ext(name) == ".gz" {
		content = gzipped(t, content)
	}
	writeFile(t, r.path(name), content)
}

func (r release) read(t *testing.T, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(r.path(name))
	must(t, err)
	if filepath.Ext(name) == ".gz" {
		return gunzipped(t, content)
	}
	return content
}

func gzipped(t *testing.T, content []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := w.Write(content)
	must(t, err)
	must(t, w.Close())
	return out.Bytes()
}

func gunzipped(t *testing.T, content []byte) []byte {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(content))
	must(t, err)
	content, err = io.ReadAll(r)
	must(t, err)
	return content
}

func writeFile(t *testing.T, path string, content []byte) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, content, 0o644))
}

// replaced edits a baseline or fixture to simulate a break.
func replaced(t *testing.T, content []byte, old, with string) []byte {
	t.Helper()
	if !bytes.Contains(content, []byte(old)) {
		t.Fatalf("nothing to break: %q is missing", old)
	}
	return bytes.ReplaceAll(content, []byte(old), []byte(with))
}

// mustReport fails unless a finding contains want, or, if want is empty, unless there is no finding.
func mustReport(t *testing.T, findings []string, want string) {
	t.Helper()
	found := slices.ContainsFunc(findings, func(finding string) bool { return strings.Contains(finding, want) })
	if found != (want != "") {
		t.Errorf("got findings %q, want %q", findings, want)
	}
}

var must = require.NoError
