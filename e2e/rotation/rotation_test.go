package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

const checkedInList = "../../.ci/rotation"

func read(t *testing.T, pattern string) (text string) {
	t.Helper()
	files, _ := filepath.Glob(pattern)
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		text += string(raw)
	}
	return text
}

func write(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestListedTestsExistAndAreNotSmokeTests(t *testing.T) {
	_, entries, err := readList(checkedInList)
	if err != nil {
		t.Fatal(err)
	}
	smoke := read(t, "../../.ci/smoke")
	for _, e := range entries {
		if !strings.Contains(read(t, "../suites/"+e.suite+"/*_test.go"), "\nfunc "+e.test+"(") {
			t.Errorf("suite %s has no %s", e.suite, e.test)
		}
		if strings.Contains(smoke, e.suite+" "+e.test+"\n") {
			t.Errorf("%s is a smoke test", e.test)
		}
	}
}

func TestPickIsSeededKeepsTheBudgetAndReachesEveryTest(t *testing.T) {
	const budget = 10 * time.Minute
	_, entries, err := readList(write(t, "a TestA 30s\na TestB 4m\nb TestC ?\nb TestD 10m\nc TestE 2m\nc TestTooLong 11m\n"))
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for seed := range uint64(50) {
		picked, total := pick(entries, seed, budget), time.Duration(0)
		for _, e := range picked {
			seen[e.test], total = true, total+e.duration
		}
		if total == 0 || total > budget || !slices.Equal(picked, pick(entries, seed, budget)) {
			t.Errorf("seed %d picks %v, and then %v", seed, picked, pick(entries, seed, budget))
		}
	}
	if len(seen) != len(entries)-1 || seen["TestTooLong"] {
		t.Errorf("50 seeds have picked %v", seen)
	}
}

func TestPickNamesBadInput(t *testing.T) {
	for _, c := range []struct{ list, seed, budget, want string }{
		{"a TestA 1m", "x", "10m", "SEED=x"},
		{"a TestA 1m", "1", "10", "BUDGET=10 is not"},
		{"a TestA 1m", "1", "30s", "fits BUDGET=30s"},
		{"# comment\na TestA", "1", "10m", ":2: expected"},
		{"a TestA 60", "1", "10m", ":1: expected"},
	} {
		var out strings.Builder
		if err := runPick(&out, write(t, c.list), c.seed, c.budget); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestUpdateRecordsOnlyTestsThatPassed(t *testing.T) {
	list := write(t, "# comment\na TestA ?\na TestB 60s\nb TestA ?\nb TestParallel ?\n")
	report := write(t, `{"Action":"pass","Package":"e2e/suites/a","Test":"TestA/part","Elapsed":1}
{"Action":"pass","Package":"e2e/suites/a","Test":"TestA","Elapsed":41.2}
{"Action":"pass","Package":"e2e/suites/b","Test":"TestParallel/part","Elapsed":66.2}
{"Action":"pass","Package":"e2e/suites/b","Test":"TestParallel","Elapsed":0}
{"Action":"pass","Package":"e2e/suites/a","Test":"TestB/part","Elapsed":2}
{"Action":"fail","Package":"e2e/suites/a","Test":"TestB","Elapsed":3}
{"Action":"pa`)
	if err := runUpdate(list, []string{report}); err != nil {
		t.Fatal(err)
	}
	if got, want := read(t, list), "# comment\na TestA 42s\na TestB 60s\nb TestA ?\nb TestParallel 67s\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
