package charts

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

type alert struct {
	Alert       string
	Annotations map[string]string
}

func alerts(t *testing.T) (all []alert) {
	t.Helper()
	files, err := filepath.Glob("../../charts/metapilot/alerts/*.yaml")
	if err != nil || len(files) < 4 {
		t.Fatalf("there are %d files of alerts, %v", len(files), err)
	}
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var groups struct{ Groups []struct{ Rules []alert } }
		if err := yaml.Unmarshal(raw, &groups); err != nil {
			t.Fatal(err)
		}
		for _, g := range groups.Groups {
			all = append(all, g.Rules...)
		}
	}
	return all
}

// TestAlertsFire: promtool plays the series of testdata/alerts to the alerts.
func TestAlertsFire(t *testing.T) {
	store, err := component.NewStore()
	if err != nil {
		t.Fatal(err)
	}
	c, err := component.Find(component.Promtool, "v3.16.0")
	if err != nil {
		t.Fatal(err)
	}
	built, err := store.Build(t.Context(), c, filepath.Join(t.TempDir(), "build.log"))
	if err != nil {
		t.Fatal(err)
	}
	plays, err := filepath.Glob("testdata/alerts/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), built.Path(component.Promtool), append([]string{"test", "rules"}, plays...)...).CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	played := ""
	for _, file := range plays {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		played += string(raw)
	}
	for _, a := range alerts(t) {
		if !strings.Contains(played, "runbooks.md#"+strings.ToLower(a.Alert)+"\n") {
			t.Errorf("no test of testdata/alerts has %s fire", a.Alert)
		}
	}
}

// runbookPage returns a page of docs/ after checking that it has exactly one heading for each alert.
func runbookPage(t *testing.T, name string) string {
	t.Helper()
	raw, err := os.ReadFile("../../docs/" + name)
	if err != nil {
		t.Fatal(err)
	}
	var headings, want []string
	for _, found := range regexp.MustCompile(`(?m)^### (.+)$`).FindAllStringSubmatch(string(raw), -1) {
		headings = append(headings, found[1])
	}
	for _, a := range alerts(t) {
		want = append(want, a.Alert)
	}
	slices.Sort(headings)
	slices.Sort(want)
	if !slices.Equal(headings, want) {
		t.Errorf("docs/%s has headings for\n%v\nbut the alerts are\n%v", name, headings, want)
	}
	return string(raw)
}

func TestEachAlertHasItsRunbook(t *testing.T) {
	runbooks := runbookPage(t, "operations/runbooks.md")
	for _, a := range alerts(t) {
		link := "operations/runbooks.md#" + strings.ToLower(a.Alert)
		if url := a.Annotations["runbook_url"]; !strings.HasSuffix(url, "/docs/"+link) {
			t.Errorf("%s has the runbook_url %q", a.Alert, url)
		}
		for _, part := range []string{"**Meaning.**", "**Impact.**", "**Diagnosis.**", "**Remedy.**"} {
			if !strings.Contains(section(runbooks, a.Alert), part) {
				t.Errorf("the runbook of %s lacks %s", a.Alert, part)
			}
		}
	}
}

func section(page, heading string) string {
	_, text, _ := strings.Cut(page, "\n### "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n##")
	return text
}
