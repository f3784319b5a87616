package tenant

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/overload/gatewaytop"
	"github.com/metapilot/metapilot/internal/overload/listcost"
)

// logFiles is a string flag that may be repeated.
type logFiles []string

func (*logFiles) Type() string     { return "string" }
func (f *logFiles) String() string { return strings.Join(*f, ",") }

func (f *logFiles) Set(name string) error {
	if name != "" {
		*f = append(*f, name)
	}
	return nil
}

type logReader func(io.Reader, listcost.Seen) (listcost.Log, error)

// rankLogs ranks the clients of several logs together. An empty log is a warning, or an error if all logs are empty.
func rankLogs(in io.Reader, patterns []string, read logReader) (r gatewaytop.Ranking, _ error) {
	names, err := expandPatterns(patterns)
	if err != nil {
		return r, err
	}
	var empty []error
	seen := listcost.Seen{}
	for _, name := range names {
		log, err := readLog(in, name, read, seen)
		switch {
		case errors.Is(err, listcost.ErrNoEntries):
			empty, r.Warnings = append(empty, err), append(r.Warnings, err.Error())
		case err != nil:
			return gatewaytop.Ranking{}, err
		default:
			r.Clients, r.Warnings = listcost.Rank(r.Clients, log.Clients), append(r.Warnings, logWarnings(name, &log)...)
		}
	}
	if len(empty) == len(names) {
		return gatewaytop.Ranking{}, errors.Join(empty...)
	}
	return r, nil
}

// expandPatterns expands file names and globs, and removes duplicates.
func expandPatterns(patterns []string) (names []string, _ error) {
	for _, pattern := range patterns {
		matches := []string{pattern}
		if _, err := os.Stat(pattern); pattern != "-" && errors.Is(err, fs.ErrNotExist) {
			matches, _ = filepath.Glob(pattern) // A malformed pattern matches nothing.
			if len(matches) == 0 {
				return nil, fmt.Errorf("no file matches %s", pattern)
			}
		}
		for _, name := range matches {
			name = filepath.Clean(name)
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names, nil
}

func readLog(in io.Reader, name string, read logReader, seen listcost.Seen) (listcost.Log, error) {
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return listcost.Log{}, err
		}
		defer file.Close()
		in = file
	}
	log, err := read(in, seen)
	if err != nil {
		return log, fmt.Errorf("reading %s: %w", name, err)
	}
	return log, nil
}

func logWarnings(name string, log *listcost.Log) (warnings []string) {
	add := func(applies bool, format string, args ...any) {
		if applies {
			warnings = append(warnings, name+": "+fmt.Sprintf(format, args...))
		}
	}
	add(log.Truncated != nil, "only the start is ranked, because the rest cannot be read: %v", log.Truncated)
	add(log.Skipped > 0, "skipped %s", render.Count(log.Skipped, "malformed line"))
	add(log.Repeated > 0, "left out %s that had already been counted", render.Count(log.Repeated, "request"))
	add(log.Unfinished > 0, "left out %s that did not complete within the log", render.Count(log.Unfinished, "request"))
	add(log.StreamingLists > 0, "counted %s as watches, without the time of their initial events, which the log lacks",
		render.Count(log.StreamingLists, "streaming list"))
	add(log.UntimedWatches > 0, "left out %s of watches and streaming lists, because the log lacks the stage ResponseStarted",
		render.Count(log.UntimedWatches, "event"))
	return warnings
}
