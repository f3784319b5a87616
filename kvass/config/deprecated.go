package config

import "github.com/prometheus/prometheus/config"

// Deprecated: use Parse.
func Again(path string, raw []byte, parts []Part) (*File, error) { return Parse(path, raw, parts) }

// Deprecated: use Parse.
func (l Loader) Again(path string, raw []byte, parts []Part) (*File, error) {
	return l.Parse(path, raw, parts)
}

// Deprecated: use Unchanged.
func (f *File) Same() bool { return f.Unchanged() }

// Deprecated: use SharesTargetFile.
func Shares(job string) bool { return SharesTargetFile(job) }

// Deprecated: use WritesLabel.
func Names(job *config.ScrapeConfig, label string) bool { return WritesLabel(job, label) }

// Deprecated: use NoJobLabel.
const Jobless = NoJobLabel

// Deprecated: use ScrapeFilePattern.
const Others = ScrapeFilePattern
