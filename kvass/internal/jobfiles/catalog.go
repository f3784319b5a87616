package jobfiles

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/prometheus/common/model"
	promconfig "github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/model/relabel"

	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/wire"
)

// File is the last valid version of a generated file.
type File struct {
	Path, Text string
	Hash       wire.Key

	jobs                  []*promconfig.ScrapeConfig
	warnings, unsupported []string
}

// Snapshot is the user's configuration together with the generated files. It is immutable.
type Snapshot struct {
	// Jobs has all jobs. An unchanged job is the same pointer in successive snapshots.
	Jobs []*promconfig.ScrapeConfig
	// Tenants has the files that the kvass tenants command wrote, by job name. Only these are sent to shards.
	Tenants map[string]*File
	// Warnings and Unsupported are as in [config.File].
	Warnings, Unsupported []string
	// Errors has a message for each generated file whose current version is not in use.
	Errors []string
}

// Catalog parses generated files. The zero value is ready to use, by one goroutine.
type Catalog struct {
	Index

	main     *config.File
	entries  []*Entry
	results  map[string]result // by path
	rules    map[string]*relabel.Config
	snapshot *Snapshot
}

type result struct {
	entry *Entry
	file  *File // nil if the file has never been valid
	err   error
}

// Load parses the files that have changed. It returns the previous snapshot if nothing has.
func (c *Catalog) Load(main *config.File) *Snapshot {
	entries := c.Generated(main.Patterns)
	if c.main == main && slices.Equal(entries, c.entries) {
		return c.snapshot
	}
	newDefaults := c.main == nil || !reflect.DeepEqual(c.main.Global, main.Global)
	if newDefaults || len(c.rules) > 4*len(entries)+1000 { // Forget the rules of deleted files.
		c.rules = map[string]*relabel.Config{}
	}
	results := make(map[string]result, len(entries))
	for _, e := range entries {
		r := c.results[e.Path]
		if r.entry != e || newDefaults {
			file, err := c.parse(e, main.Global)
			r = result{entry: e, file: cmp.Or(file, r.file), err: err}
		}
		results[e.Path] = r
	}
	c.main, c.entries, c.results = main, entries, results
	c.snapshot = c.merge()
	return c.snapshot
}

func (c *Catalog) parse(e *Entry, global promconfig.GlobalConfig) (*File, error) {
	text, err := e.Text()
	if err != nil {
		return nil, err
	}
	f, err := config.ParseJobs(e.Path, []byte(text), global)
	if err != nil {
		return nil, err
	}
	for _, job := range f.Jobs {
		c.share(job.RelabelConfigs)
		c.share(job.MetricRelabelConfigs)
	}
	return &File{
		Path: e.Path, Text: text, Hash: wire.KeyOf(text, nil),
		jobs: f.Jobs, warnings: f.Warnings, unsupported: f.Unsupported,
	}, nil
}

// share deduplicates relabel rules across files, because compiled regular expressions are most of a job's memory.
func (c *Catalog) share(rules []*relabel.Config) {
	for i, r := range rules {
		key := fmt.Sprintf("%q %q %q %d %q %q %q %d", []model.LabelName(r.SourceLabels), r.Separator, r.Regex.String(),
			r.Modulus, r.TargetLabel, r.Replacement, r.Action, r.NameValidationScheme)
		if c.rules[key] == nil {
			c.rules[key] = r
		}
		rules[i] = c.rules[key]
	}
}

func (c *Catalog) merge() *Snapshot {
	s := &Snapshot{
		Jobs: slices.Clone(c.main.Jobs), Tenants: make(map[string]*File, 2*len(c.entries)),
		Warnings: slices.Clone(c.main.Warnings), Unsupported: slices.Clone(c.main.Unsupported),
	}
	taken := make(map[string]bool, 2*len(c.entries))
	for _, job := range s.Jobs {
		taken[job.JobName] = true
	}
	for _, e := range c.entries {
		r := c.results[e.Path]
		if r.err != nil {
			s.Errors = append(s.Errors, r.err.Error())
		}
		if r.file != nil {
			s.add(r.file, taken)
		}
	}
	return s
}

func (s *Snapshot) add(f *File, taken map[string]bool) {
	for _, job := range f.jobs {
		if taken[job.JobName] {
			s.Errors = append(s.Errors, fmt.Sprintf("%s: duplicate job_name %q: rename one of the jobs", f.Path, job.JobName))
			return
		}
	}
	for _, job := range f.jobs {
		taken[job.JobName] = true
		if strings.HasPrefix(f.Text, TenantHeader) {
			s.Tenants[job.JobName] = f
		}
	}
	s.Jobs = append(s.Jobs, f.jobs...)
	s.Warnings = append(s.Warnings, f.warnings...)
	s.Unsupported = append(s.Unsupported, f.unsupported...)
}
