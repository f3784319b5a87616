package jobfiles

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/kvass/config"
)

func TestGeneratedJobs(t *testing.T) {
	for text, want := range map[string]string{
		"scrape_configs:\n- job_name: a/x\n  scheme: http\n- job_name: a/y\n": "a/x a/y",
		"scrape_configs:\n- job_name: a/x\n- job_name: a/y\n":                 "a/x a/y",
		"\uFEFFscrape_configs:\r\n  - job_name: 'a/x' # job_name\r\n":         "a/x",
		`{"scrape_configs": [{"job_name": "a/x"}]}`:                           "a/x",
		"scrape_configs:\n- job_name: a/x\n- {job_name: nodes}\n":             "",
		"": "",
	} {
		if got, err := GeneratedJobs([]byte(text)); err != nil || strings.Join(got, " ") != want {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestFilesAreParsedOnceAndFailAlone(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("main", "scrape_config_files: ['*.yml']")
	write("a.yml", TenantHeader+"scrape_configs: [{job_name: a/x}]")
	var c Catalog
	main, err := c.Exclude(config.Loader{}).Read(filepath.Join(dir, "main"))
	if err != nil {
		t.Fatal(err)
	}
	first := c.Load(main)
	for _, step := range []struct{ file, text, want string }{
		{"b.yml", "scrape_configs: [{job_name: b/x}]", "2 jobs, 0 errors"},
		{"b.yml", "scrape_configs: [", "2 jobs, 1 errors"},
		{"c.yml", "scrape_configs: [{job_name: a/x}]", "2 jobs, 2 errors"},
		{"d.yml", "scrape_configs: [{job_name: d/x, scrape_interval: soon}]", "2 jobs, 3 errors"},
		{"e.yml", "scrape_configs: [{job_name: e/x}]", "3 jobs, 3 errors"},
	} {
		write(step.file, step.text)
		s := c.Load(main)
		if got := fmt.Sprintf("%d jobs, %d errors", len(s.Jobs), len(s.Errors)); got != step.want {
			t.Errorf("%+v: got %s: %q", step, got, s.Errors)
		}
		if s.Jobs[0] != first.Jobs[0] || !main.Unchanged() || c.Load(main) != s {
			t.Errorf("%+v: an unchanged file was parsed again", step)
		}
		if len(s.Tenants) != 1 {
			t.Errorf("%+v: %d jobs would be sent to shards, want only the tenant's", step, len(s.Tenants))
		}
	}
}
