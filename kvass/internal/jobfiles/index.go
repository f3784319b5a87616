// Package jobfiles tracks the generated files among scrape_config_files: those in which every job has a slash in its
// name. There can be one for each of thousands of tenants, so they are handled apart from the user's configuration.
// Each file is parsed only when it changes, cannot break other files, and is loaded only by the shards that need it.
package jobfiles

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"go.yaml.in/yaml/v2"

	"github.com/metapilot/metapilot/kvass/config"
)

// TenantHeader is the first line of the files that the kvass tenants command writes.
const TenantHeader = "# Written by kvass tenants, and removed with its tenant.\n"

// Entry is one version of a file. A changed file gets a new Entry.
type Entry struct {
	Path string
	Jobs []string // empty unless the file is generated

	info os.FileInfo
	text string
}

// Text reads the file on first use.
func (e *Entry) Text() (string, error) {
	if e.text == "" {
		raw, err := os.ReadFile(e.Path)
		if err != nil {
			return "", err
		}
		e.text = string(raw)
	}
	return e.text, nil
}

// Index lists files and the names of their jobs. The zero value is ready to use, by one goroutine.
type Index struct {
	listings map[string]*listing // by pattern
}

type listing struct {
	entries   map[string]*Entry
	generated []*Entry
	others    []string
	dir       os.FileInfo
	expires   time.Time
}

// Exclude returns a loader that skips generated files.
func (x *Index) Exclude(loader config.Loader) *config.Loader {
	loader.Glob = func(pattern string) ([]string, error) {
		l, err := x.list(pattern)
		return l.others, err
	}
	return &loader
}

// Generated returns the generated files that match the patterns.
func (x *Index) Generated(patterns []string) (all []*Entry) {
	for _, pattern := range patterns {
		l, _ := x.list(pattern) // The loader reports an invalid pattern.
		all = append(all, l.generated...)
	}
	return all
}

// rescanPerThousand is how long a listing stays valid for each 1,000 files, unless their directory changes. It delays
// only edits in place: creating, renaming or removing a file changes the directory.
const rescanPerThousand = 3 * time.Second

func (x *Index) list(pattern string) (*listing, error) {
	last := x.listings[pattern]
	if last == nil {
		last = &listing{}
	}
	dir, _ := os.Stat(filepath.Dir(pattern)) // A missing directory counts as changed.
	if unchanged(last.dir, dir) && time.Now().Before(last.expires) {
		return last, nil
	}
	paths, err := filepath.Glob(pattern)
	if err != nil {
		return last, err
	}
	next := &listing{entries: make(map[string]*Entry, len(paths)), dir: dir}
	for _, path := range paths {
		e := refresh(path, last.entries[path])
		next.entries[path] = e
		if len(e.Jobs) > 0 {
			next.generated = append(next.generated, e)
		} else {
			next.others = append(next.others, path)
		}
	}
	next.expires = time.Now().Add(time.Duration(len(paths)/1000) * rescanPerThousand)
	if x.listings == nil {
		x.listings = map[string]*listing{}
	}
	x.listings[pattern] = next
	return next, nil
}

// refresh returns last if the file is unchanged. A file that has become unreadable keeps its jobs; whoever parses it
// reports the error.
func refresh(path string, last *Entry) *Entry {
	info, _ := os.Stat(path) // On an error, ReadFile below fails too.
	if last != nil && unchanged(last.info, info) {
		return last
	}
	e := &Entry{Path: path, info: info}
	raw, err := os.ReadFile(path)
	if err == nil {
		e.Jobs, err = GeneratedJobs(raw)
	}
	if err != nil && last != nil {
		e.Jobs = last.Jobs
	}
	return e
}

func unchanged(a, b os.FileInfo) bool {
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

var plainJobName = regexp.MustCompile(`\n- job_name: ([\w./-]+)\n`)

// GeneratedJobs returns the names of the jobs in a generated file, and nil for any other file.
func GeneratedJobs(raw []byte) (names []string, err error) {
	// Parsing 10,000 files takes seconds, and is not needed if all names are in the usual layout.
	for _, match := range plainJobName.FindAllSubmatch(raw, -1) {
		names = append(names, string(match[1]))
	}
	if len(names) == 0 || len(names) != bytes.Count(raw, []byte("job_name")) {
		var file struct {
			Jobs []struct {
				Name string `yaml:"job_name"`
			} `yaml:"scrape_configs"`
		}
		if err := yaml.Unmarshal(raw, &file); err != nil {
			return nil, err
		}
		names = nil
		for _, job := range file.Jobs {
			names = append(names, job.Name)
		}
	}
	if slices.ContainsFunc(names, func(name string) bool { return !config.SharesTargetFile(name) }) {
		return nil, nil
	}
	return names, nil
}
