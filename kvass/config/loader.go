package config

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Loader reads a configuration that another program generates, such as the Prometheus Operator. A coordinator and its
// sidecars must use the same settings. The zero value is ready to use.
type Loader struct {
	// ExpandEnv replaces $(NAME) in the main file with the environment variable, as the operator's config reloader
	// does. It is implied if the file is compressed with gzip, which is the operator's format.
	ExpandEnv bool
	// ScrapeConfigFiles become the scrape_config_files of a main file that has none.
	ScrapeConfigFiles []string
	// Glob lists the files to read for a pattern of scrape_config_files. The default is [filepath.Glob].
	Glob func(pattern string) ([]string, error)
}

// maxDecompressed bounds the memory that a corrupt file can take. A Secret holds 1 MiB, or about 50 MiB of jobs.
const maxDecompressed = 256 << 20

var (
	gzipMagic    = []byte{0x1f, 0x8b}
	envReference = regexp.MustCompile(`\$\(\w+\)`)
)

// prepare sets f.text to what Prometheus would read.
func (l Loader) prepare(f *File) (err error) {
	f.text, f.templated = f.Raw, l.ExpandEnv
	if bytes.HasPrefix(f.Raw, gzipMagic) {
		f.text, err = decompress(f.Raw)
		if err != nil {
			return fmt.Errorf("%s: invalid gzip data: %w", f.Path, err)
		}
		f.templated = true
	}
	if f.templated {
		f.text = envReference.ReplaceAllFunc(f.text, expand)
	}
	f.text, err = withScrapeConfigFiles(f.text, l.ScrapeConfigFiles)
	if err != nil {
		return fmt.Errorf("%s: cannot add scrape_config_files: %w", f.Path, err)
	}
	return nil
}

func decompress(raw []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(raw))
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(r, maxDecompressed+1))
	if err == nil && len(text) > maxDecompressed {
		return nil, fmt.Errorf("more than %d MiB after decompression", maxDecompressed>>20)
	}
	return text, err
}

// expand returns the value of a $(NAME) reference. Like the config reloader, it leaves unset variables as they are. It
// also leaves the sharding variables, by which removeShardingRules recognizes the rules to remove.
func expand(reference []byte) []byte {
	value, set := os.LookupEnv(string(reference[2 : len(reference)-1]))
	if !set || shardPlaceholder.Match(reference) {
		return reference
	}
	return []byte(value)
}

// withScrapeConfigFiles adds scrape_config_files at the end of the text, so that line numbers in errors stay right.
func withScrapeConfigFiles(text []byte, patterns []string) ([]byte, error) {
	if len(patterns) == 0 {
		return text, nil
	}
	d, err := parse(text)
	if err != nil {
		return text, nil // Loading reports the syntax error with its line.
	}
	if root := d.root; root != nil {
		if root.Kind != yaml.MappingNode || root.Style&yaml.FlowStyle != 0 || root.Column != 1 {
			return nil, errors.New("the file must be an unindented mapping in block style")
		}
		for _, field := range entries(root, nil) {
			if field.key.Value == "scrape_config_files" {
				return nil, errors.New("the file has that field already; list the files there instead of in the flag")
			}
		}
	}
	quoted := make([]string, len(patterns))
	for i, pattern := range patterns {
		quoted[i] = strconv.Quote(pattern)
	}
	return fmt.Appendf(bytes.Clone(text), "\nscrape_config_files: [%s]\n", strings.Join(quoted, ", ")), nil
}
