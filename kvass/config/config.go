// Package config reads a user's Prometheus configuration as it is, and rewrites it for a shard: each job gets its targets from a file, and all else stays
// byte for byte.
//
// It owns what the file means and how it is edited. It never prints a secret, scrapes nothing, and does not decide who scrapes what.
package config

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/discovery"
	"go.yaml.in/yaml/v2"
)

// File is a configuration as it was read.
type File struct {
	Path string
	Raw  []byte
	Hash string // of Raw and of the files in Parts
	// Names is the hash of the names of the jobs in Raw. It tells whether two files have the same ones, whatever comes and goes in Parts.
	Names string
	// Parts are the files that scrape_config_files names, in Prometheus's order.
	Parts []Part
	// Jobs are the scrape configurations, those of scrape_config_files among them, with defaults filled in and paths absolute.
	Jobs []*config.ScrapeConfig
	// Warnings are for people: fields that this version does not know, and what means something else on shards than in one Prometheus.
	Warnings []string
	// Blind is true if Unsupported is not empty. It remains for compatibility.
	Blind bool
	// Unsupported are the names of the jobs with such a service discovery.
	Unsupported []string
	// Global is the global section, with defaults filled in.
	Global config.GlobalConfig
	// Patterns are those of scrape_config_files, resolved against the directory of Path.
	Patterns []string

	text      []byte // Raw, as the Loader prepared it
	templated bool   // The text was written for a config reloader.

	own  int                    // how many of Jobs are in Raw; they come first
	seen map[string]os.FileInfo // before the files were read, by path
	glob func(pattern string) ([]string, error)
}

// Part is a file of scrape configurations.
type Part struct {
	Path string
	Raw  []byte

	jobs []*config.ScrapeConfig // as Prometheus reads them, in the text's order
}

// Read a configuration. The error says what is wrong where, and what to write instead.
func Read(path string) (*File, error) { return Loader{}.Read(path) }

// Again reads a configuration from the texts that it had, whatever is on the disk now.
func Again(path string, raw []byte, parts []Part) (*File, error) {
	return Loader{}.Again(path, raw, parts)
}

// FromText is like [Again], but reads the files of scrape_config_files from the disk.
func FromText(path string, raw []byte) (*File, error) { return Loader{}.FromText(path, raw) }

// Read is [Read] with the loader's settings.
func (l Loader) Read(path string) (_ *File, err error) {
	defer strange(path, &err)
	f := &File{Path: path, seen: map[string]os.FileInfo{}}
	if f.Raw, err = f.read(path); err != nil {
		return nil, err
	}
	return f, f.parse(l, f.readParts)
}

// Again is [Again] with the loader's settings.
func (l Loader) Again(path string, raw []byte, parts []Part) (_ *File, err error) {
	defer strange(path, &err)
	f := &File{Path: path, Raw: raw, seen: map[string]os.FileInfo{path: nil}} // no file is the Same
	return f, f.parse(l, func(c *config.Config) error {
		for _, part := range parts {
			if err := f.add(part.Path, part.Raw, c.GlobalConfig); err != nil {
				return err
			}
		}
		return nil
	})
}

// FromText is [FromText] with the loader's settings.
func (l Loader) FromText(path string, raw []byte) (_ *File, err error) {
	defer strange(path, &err)
	f := &File{Path: path, Raw: raw, seen: map[string]os.FileInfo{path: nil}}
	return f, f.parse(l, f.readParts)
}

// ParseJobs parses one file of scrape_config_files. The result has that file's jobs and warnings.
func ParseJobs(path string, raw []byte, global config.GlobalConfig) (_ *File, err error) {
	defer strange(path, &err)
	f := &File{Path: path}
	if err := f.add(path, raw, global); err != nil {
		return nil, err
	}
	return f, f.unique()
}

// parse the main file, and the others as they are given.
func (f *File) parse(l Loader, others func(*config.Config) error) error {
	if err := l.prepare(f); err != nil {
		return err
	}
	c, err := f.load()
	if err != nil {
		return err
	}
	c.SetDirectory(filepath.Dir(f.Path))
	f.Jobs, f.own, f.Names = c.ScrapeConfigs, len(c.ScrapeConfigs), names(c.ScrapeConfigs)
	f.Global, f.Patterns, f.glob = c.GlobalConfig, c.ScrapeConfigFiles, l.Glob
	if f.glob == nil {
		f.glob = filepath.Glob
	}
	f.warnLocal(f.Path, f.Jobs)
	f.reviewRules(f.Path, f.Jobs)
	if err := others(c); err != nil {
		return err
	}
	if f.hasRules(c.RuleFiles) {
		f.Warnings = append(f.Warnings, f.Path+": rule_files: each shard evaluates these rules on its own series only, "+
			"so sums are too low and absent() fires; "+
			"move them to a global evaluator such as Thanos Ruler")
	}
	f.Hash = f.hash()
	return f.unique()
}

// hasRules reports whether shards would evaluate rules. The Prometheus Operator names rule files that exist only where
// its ConfigMaps are mounted.
func (f *File) hasRules(patterns []string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		found, _ := filepath.Glob(pattern) // Prometheus reports an invalid pattern.
		return !f.templated || len(found) > 0
	})
}

// strange makes an error of what nobody foresaw: YAML can be written in more ways than people and programs do, and a shard must not end by one.
func strange(path string, err *error) {
	if recover() != nil {
		*err = fmt.Errorf("%s uses YAML syntax that kvass does not support; "+
			"use the block style of the Prometheus documentation", path)
	}
}

// Same says whether a file and its parts are as they were read, without reading them again: with a part for each of thousands of tenants that takes seconds.
func (f *File) Same() bool {
	parts := 0
	for _, pattern := range f.Patterns {
		found, _ := f.glob(pattern) // it was tried before
		parts += len(found)
	}
	if parts != len(f.Parts) {
		return false
	}
	for path, before := range f.seen {
		now, err := os.Stat(path)
		if err != nil || !os.SameFile(now, before) || now.Size() != before.Size() || !now.ModTime().Equal(before.ModTime()) {
			return false
		}
	}
	return true
}

func (f *File) read(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	f.seen[path] = info
	return os.ReadFile(path)
}

// load the main file. What is not about scraping may be as a newer or older Prometheus wants it.
func (f *File) load() (c *config.Config, err error) {
	read := func(text []byte) (err error) {
		defer func() {
			if recover() != nil { // Prometheus 3.14 panics at lists with nothing in them (alertmanagers: [null])
				err = errors.New("a list has an empty item: remove it or give it a value")
			}
		}()
		c, err = config.Load(string(text), slog.New(slog.DiscardHandler))
		return err
	}
	problem := f.understand(f.Path, f.text, read)
	if problem == nil {
		return c, nil
	}
	scraping, err := only(f.text, "global", "scrape_configs", "scrape_config_files")
	if err != nil || f.understand(f.Path, scraping, read) != nil {
		return nil, problem
	}
	f.Warnings = append(f.Warnings, fmt.Sprintf(
		"%v (passed through unchanged: it does not affect scraping, and your Prometheus may accept it)", problem))
	return c, nil
}

// readParts reads the files that scrape_config_files names.
func (f *File) readParts(c *config.Config) error {
	for _, pattern := range f.Patterns {
		paths, err := f.glob(pattern)
		if err != nil {
			return fmt.Errorf("%s: scrape_config_files: invalid glob pattern %q: %w", f.Path, pattern, err)
		}
		for _, path := range paths {
			raw, err := f.read(path)
			if err == nil {
				err = f.add(path, raw, c.GlobalConfig)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// add a file of scrape_config_files.
func (f *File) add(path string, raw []byte, global config.GlobalConfig) error {
	var jobs config.ScrapeConfigs
	err := f.understand(path, raw, func(text []byte) error {
		jobs = config.ScrapeConfigs{}
		if err := yaml.UnmarshalStrict(text, &jobs); err != nil {
			return err
		}
		for _, job := range jobs.ScrapeConfigs {
			if err := job.Validate(global); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, job := range jobs.ScrapeConfigs {
		job.SetDirectory(filepath.Dir(path))
	}
	f.Jobs = append(f.Jobs, jobs.ScrapeConfigs...)
	f.Parts = append(f.Parts, Part{Path: path, Raw: raw, jobs: jobs.ScrapeConfigs})
	f.warnLocal(path, jobs.ScrapeConfigs)
	f.reviewRules(path, jobs.ScrapeConfigs)
	return nil
}

// warnLocal of static targets that are another program beside each shard. Where relabel_configs write the address, they may be names for something else.
func (f *File) warnLocal(path string, jobs []*config.ScrapeConfig) {
	for _, job := range jobs {
		if address := local(job); address != "" && !Names(job, model.AddressLabel) {
			f.Warnings = append(f.Warnings, fmt.Sprintf(
				"%s: job %q: %s is a loopback address, so only the instance next to one shard is scraped; "+
					"list every instance, for example with dns_sd_configs on the shards' headless Service",
				path, job.JobName, address))
		}
	}
}

// local is the first static target of a job that is an address of the machine itself; empty if there is none.
func local(job *config.ScrapeConfig) string {
	for _, found := range job.ServiceDiscoveryConfigs {
		groups, _ := found.(discovery.StaticConfig)
		for _, group := range groups {
			for _, target := range group.Targets {
				address := string(target[model.AddressLabel])
				host, _, err := net.SplitHostPort(address)
				if err != nil {
					host = strings.Trim(address, "[]")
				}
				if slices.Contains(loopback, host) {
					return address
				}
			}
		}
	}
	return ""
}

var loopback = []string{"localhost", "127.0.0.1", "::1"}

// unique jobs are needed: their names tell them apart.
func (f *File) unique() error {
	seen := map[string]bool{}
	for _, job := range f.Jobs {
		if seen[job.JobName] {
			return fmt.Errorf("%s: duplicate job_name %q (including scrape_config_files): rename one of the jobs",
				f.Path, job.JobName)
		}
		seen[job.JobName] = true
	}
	return nil
}

// hash is over bytes alone: environment variables in external_labels are other ones on every shard, and folders may be too.
func (f *File) hash() string {
	sum := sha256.New()
	_, _ = sum.Write(f.Raw) // hashes never fail
	for _, part := range f.Parts {
		fmt.Fprintf(sum, "\x00%s\x00%d\x00", filepath.Base(part.Path), len(part.Raw))
		_, _ = sum.Write(part.Raw)
	}
	return hex.EncodeToString(sum.Sum(nil))
}

func names(jobs []*config.ScrapeConfig) string {
	all := make([]string, len(jobs))
	for i, job := range jobs {
		all[i] = job.JobName
	}
	slices.Sort(all)
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", all)))
}
