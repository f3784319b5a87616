// Package config reads a Prometheus configuration and rewrites it for a shard. The rewrite replaces each job's service
// discovery with a target file, and keeps the remaining text as it is. Error messages never contain secrets.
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

// File is a parsed configuration.
type File struct {
	Path string
	Raw  []byte
	Hash string // a hash of Raw and of the files in Parts
	// Names is a hash of the job names in Raw, without those in Parts.
	Names string
	// Parts are the files that scrape_config_files names, in Prometheus's order.
	Parts []Part
	// Jobs are all scrape configurations, including those in Parts, with defaults filled in and absolute paths.
	Jobs []*config.ScrapeConfig
	// Warnings describe unknown fields, and settings that behave differently on shards.
	Warnings []string
	// Blind is true if Unsupported is not empty. It remains for compatibility.
	Blind bool
	// Unsupported lists the jobs that use a service discovery which kvass does not know.
	Unsupported []string
	// Global is the global section, with defaults filled in.
	Global config.GlobalConfig
	// Patterns are the globs of scrape_config_files, resolved against the directory of Path.
	Patterns []string

	text      []byte // Raw, as the Loader prepared it
	templated bool   // The text was written for a config reloader.

	mainJobs  int                    // how many of Jobs are in Raw; they come first
	fileInfos map[string]os.FileInfo // by path, taken before each file was read
	glob      func(pattern string) ([]string, error)
}

// Part is a file of scrape configurations.
type Part struct {
	Path string
	Raw  []byte

	jobs []*config.ScrapeConfig // in file order
}

// Read loads and validates the configuration at path.
func Read(path string) (*File, error) { return Loader{}.Read(path) }

// Parse loads a configuration from saved texts instead of the disk.
func Parse(path string, raw []byte, parts []Part) (*File, error) {
	return Loader{}.Parse(path, raw, parts)
}

// FromText is like [Parse], but reads the files of scrape_config_files from the disk.
func FromText(path string, raw []byte) (*File, error) { return Loader{}.FromText(path, raw) }

// Read is [Read] with the loader's settings.
func (l Loader) Read(path string) (_ *File, err error) {
	defer recoverAsError(path, &err)
	f := &File{Path: path, fileInfos: map[string]os.FileInfo{}}
	f.Raw, err = f.read(path)
	if err != nil {
		return nil, err
	}
	return f, f.parse(l, f.readParts)
}

// Parse is [Parse] with the loader's settings.
func (l Loader) Parse(path string, raw []byte, parts []Part) (_ *File, err error) {
	defer recoverAsError(path, &err)
	f := &File{Path: path, Raw: raw, fileInfos: map[string]os.FileInfo{path: nil}} // So Unchanged returns false.
	return f, f.parse(l, func(c *config.Config) error {
		for _, part := range parts {
			if err := f.addPart(part.Path, part.Raw, c.GlobalConfig); err != nil {
				return err
			}
		}
		return nil
	})
}

// FromText is [FromText] with the loader's settings.
func (l Loader) FromText(path string, raw []byte) (_ *File, err error) {
	defer recoverAsError(path, &err)
	f := &File{Path: path, Raw: raw, fileInfos: map[string]os.FileInfo{path: nil}}
	return f, f.parse(l, f.readParts)
}

// ParseJobs parses one file of scrape_config_files. The result has that file's jobs and warnings.
func ParseJobs(path string, raw []byte, global config.GlobalConfig) (_ *File, err error) {
	defer recoverAsError(path, &err)
	f := &File{Path: path}
	if err := f.addPart(path, raw, global); err != nil {
		return nil, err
	}
	return f, f.checkUniqueNames()
}

// parse parses the main file, and then calls loadParts for the included files.
func (f *File) parse(l Loader, loadParts func(*config.Config) error) error {
	if err := l.prepare(f); err != nil {
		return err
	}
	c, err := f.loadMain()
	if err != nil {
		return err
	}
	c.SetDirectory(filepath.Dir(f.Path))
	f.Jobs, f.mainJobs, f.Names = c.ScrapeConfigs, len(c.ScrapeConfigs), hashJobNames(c.ScrapeConfigs)
	f.Global, f.Patterns, f.glob = c.GlobalConfig, c.ScrapeConfigFiles, l.Glob
	if f.glob == nil {
		f.glob = filepath.Glob
	}
	f.warnLoopback(f.Path, f.Jobs)
	f.removeShardingRules(f.Path, f.Jobs)
	if err := loadParts(c); err != nil {
		return err
	}
	if f.hasRules(c.RuleFiles) {
		f.Warnings = append(f.Warnings, f.Path+": rule_files: each shard evaluates these rules on its own series only, "+
			"so sums are too low and absent() fires; "+
			"move them to a global evaluator such as Thanos Ruler")
	}
	f.Hash = f.hash()
	return f.checkUniqueNames()
}

// hasRules reports whether shards would evaluate rules. The Prometheus Operator names rule files that exist only where
// its ConfigMaps are mounted.
func (f *File) hasRules(patterns []string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		found, _ := filepath.Glob(pattern) // Prometheus reports an invalid pattern.
		return !f.templated || len(found) > 0
	})
}

// recoverAsError turns a panic on unusual YAML into an error, so that a configuration cannot crash a shard.
func recoverAsError(path string, err *error) {
	if recover() != nil {
		*err = fmt.Errorf("%s uses YAML syntax that kvass does not support; "+
			"use the block style of the Prometheus documentation", path)
	}
}

// Unchanged reports whether all files are as they were when read. It compares only their metadata, which is fast.
func (f *File) Unchanged() bool {
	parts := 0
	for _, pattern := range f.Patterns {
		found, _ := f.glob(pattern) // The pattern was validated when the file was read.
		parts += len(found)
	}
	if parts != len(f.Parts) {
		return false
	}
	for path, before := range f.fileInfos {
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
	f.fileInfos[path] = info
	return os.ReadFile(path)
}

// loadMain parses the main file. Errors outside the scrape sections are only warnings, because the shards may run
// another Prometheus version.
func (f *File) loadMain() (c *config.Config, err error) {
	read := func(text []byte) (err error) {
		defer func() {
			if recover() != nil { // Prometheus panics on null items, as in "alertmanagers: [null]".
				err = errors.New("a list has an empty item: remove it or give it a value")
			}
		}()
		c, err = config.Load(string(text), slog.New(slog.DiscardHandler))
		return err
	}
	loadErr := f.parseLenient(f.Path, f.text, read)
	if loadErr == nil {
		return c, nil
	}
	scraping, err := keepSections(f.text, "global", "scrape_configs", "scrape_config_files")
	if err != nil || f.parseLenient(f.Path, scraping, read) != nil {
		return nil, loadErr
	}
	f.Warnings = append(f.Warnings, fmt.Sprintf(
		"%v (passed through unchanged: it does not affect scraping, and your Prometheus may accept it)", loadErr))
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
				err = f.addPart(path, raw, c.GlobalConfig)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// addPart parses one file of scrape_config_files.
func (f *File) addPart(path string, raw []byte, global config.GlobalConfig) error {
	var jobs config.ScrapeConfigs
	err := f.parseLenient(path, raw, func(text []byte) error {
		jobs = config.ScrapeConfigs{}
		if err := yaml.UnmarshalStrict(text, &jobs); err != nil {
			return err
		}
		for _, job := range jobs.ScrapeConfigs {
			if err := job.Validate(global); err != nil {
				return err
			}
			job.SetDirectory(filepath.Dir(path))
		}
		return nil
	})
	if err != nil {
		return err
	}
	f.Jobs = append(f.Jobs, jobs.ScrapeConfigs...)
	f.Parts = append(f.Parts, Part{Path: path, Raw: raw, jobs: jobs.ScrapeConfigs})
	f.warnLoopback(path, jobs.ScrapeConfigs)
	f.removeShardingRules(path, jobs.ScrapeConfigs)
	return nil
}

// warnLoopback warns about static loopback targets, unless relabeling rewrites the address.
func (f *File) warnLoopback(path string, jobs []*config.ScrapeConfig) {
	for _, job := range jobs {
		if address := loopbackTarget(job); address != "" && !WritesLabel(job, model.AddressLabel) {
			f.Warnings = append(f.Warnings, fmt.Sprintf(
				"%s: job %q: %s is a loopback address, so only the instance next to one shard is scraped; "+
					"list every instance, for example with dns_sd_configs on the shards' headless Service",
				path, job.JobName, address))
		}
	}
}

// loopbackTarget returns a job's first static target with a loopback address, or "".
func loopbackTarget(job *config.ScrapeConfig) string {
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

func (f *File) checkUniqueNames() error {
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

// hash hashes only the raw text, because environment variables and directories differ between shards.
func (f *File) hash() string {
	sum := sha256.New()
	_, _ = sum.Write(f.Raw) // hashes never fail
	for _, part := range f.Parts {
		fmt.Fprintf(sum, "\x00%s\x00%d\x00", filepath.Base(part.Path), len(part.Raw))
		_, _ = sum.Write(part.Raw)
	}
	return hex.EncodeToString(sum.Sum(nil))
}

func hashJobNames(jobs []*config.ScrapeConfig) string {
	all := make([]string, len(jobs))
	for i, job := range jobs {
		all[i] = job.JobName
	}
	slices.Sort(all)
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", all)))
}
