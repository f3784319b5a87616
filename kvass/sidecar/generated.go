package sidecar

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/internal/jobfiles"
	"github.com/metapilot/metapilot/kvass/wire"
)

// generatedPattern matches the rewritten generated files (see package jobfiles). The main file includes them by this
// pattern, so that they can be added and removed even while the user's configuration is invalid or rejected.
const generatedPattern = "jobs-*.yml"

// generatedFiles maintains, in the shard's directory, the files of generated scrape jobs (such as one per tenant) that
// the shard's targets need. The server is the shard's Prometheus. Only the goroutine of Run may use it.
type generatedFiles struct {
	folder string
	write  func(path string, raw []byte) error

	entries []*jobfiles.Entry
	local   map[string]*jobfiles.Entry // entries by job name

	latest  fileSet // the newest version of each needed file, valid or not
	written fileSet // on the disk
	loaded  fileSet // accepted by the server
}

// fileSet maps paths in the shard's directory to their content.
type fileSet map[string]*jobFile

// jobFile is one rewritten version of a generated file.
type jobFile struct {
	source      source
	sampleLimit uint

	raw           []byte
	jobs          map[string]bool // by job name: whether the job sets the instance label
	unknownFields bool
	err           error
	retryAt       time.Time // when a file with an error is tried again
	expires       time.Time // when the file is removed, unless a target still needs it
}

// source is a generated file as the coordinator sent it, or as it is on this host.
type source struct{ path, text string }

// syncInput is the input of sync: the state of the shard that decides which generated files it needs.
type syncInput struct {
	assignment  *assignment
	mainJobs    map[string]bool
	entries     []*jobfiles.Entry
	sampleLimit uint
	serverReady bool
}

// newGeneratedFiles adopts the files of an earlier run.
func newGeneratedFiles(folder string, write func(string, []byte) error) (*generatedFiles, error) {
	g := &generatedFiles{folder: folder, write: write, written: fileSet{}}
	paths, err := filepath.Glob(filepath.Join(folder, generatedPattern))
	for _, path := range paths {
		raw, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		f := &jobFile{raw: raw, jobs: map[string]bool{}}
		names, _ := jobfiles.GeneratedJobs(raw) // A corrupt file has no jobs, and expires at once.
		for _, name := range names {
			f.jobs[name], f.expires = false, time.Now().Add(gracePeriod(time.Minute))
		}
		g.written[path] = f
	}
	g.loaded = maps.Clone(g.written)
	return g, err
}

// gracePeriod is how long a job stays after its last target. Prometheus marks the series of a removed target as stale
// two scrape intervals later, but only if the job still exists.
func gracePeriod(interval time.Duration) time.Duration { return 3*interval + 15*time.Second }

// sync updates the files, and reports whether the server must reload. An error in one file does not affect others.
func (g *generatedFiles) sync(input syncInput) (changed bool, err error) {
	next, latest, definedJobs := fileSet{}, fileSet{}, map[string]bool{}
	maps.Copy(definedJobs, input.mainJobs)
	neededFiles := g.neededFiles(input)
	for _, name := range slices.Sorted(maps.Keys(neededFiles)) {
		path := filepath.Join(g.folder, fmt.Sprintf("jobs-%s.yml", wire.KeyOf(name, nil)))
		f := g.rewrite(g.latest[path], source{name, neededFiles[name].text}, input.sampleLimit)
		latest[path] = f
		fileErr := cmp.Or(neededFiles[name].err, f.err)
		err = cmp.Or(err, fileErr)
		// Keep the last accepted version of a bad file. Unknown fields are only tried on a running server, which
		// rejects them, whereas a starting server would exit.
		if fileErr != nil || f.unknownFields && !input.serverReady {
			f = g.loaded[path]
		}
		if f != nil {
			f.expires = time.Now().Add(gracePeriod(neededFiles[name].interval))
			next.add(path, f, definedJobs)
		}
	}
	for path, f := range g.written {
		if latest[path] == nil && time.Now().Before(f.expires) {
			next.add(path, f, definedJobs)
		}
	}
	g.latest = latest
	changed, writeErr := g.apply(next)
	return changed, cmp.Or(writeErr, err)
}

// add adds a file, unless one of its job names is taken, because the server would then reject all configuration.
func (s fileSet) add(path string, f *jobFile, definedJobs map[string]bool) {
	for job := range f.jobs {
		if _, found := definedJobs[job]; found {
			return
		}
	}
	maps.Copy(definedJobs, f.jobs)
	s[path] = f
}

type neededFile struct {
	text     string
	err      error
	interval time.Duration // the longest of the file's targets
}

// neededFiles returns the files that define the jobs of the assigned targets, by path.
func (g *generatedFiles) neededFiles(input syncInput) map[string]neededFile {
	if !slices.Equal(g.entries, input.entries) {
		g.entries, g.local = input.entries, map[string]*jobfiles.Entry{}
		for _, e := range slices.Backward(input.entries) { // The first of duplicate jobs wins, as in the coordinator.
			for _, job := range e.Jobs {
				g.local[job] = e
			}
		}
	}
	neededFiles := map[string]neededFile{}
	for _, t := range input.assignment.Targets {
		path, local := t.File, g.local[t.Job]
		if path == "" && local != nil {
			path = local.Path
		}
		n := neededFile{text: input.assignment.Files[path]}
		if n.text == "" {
			if local == nil {
				continue
			}
			n.text, n.err = local.Text()
		}
		interval, _ := model.ParseDuration(t.Labels[model.ScrapeIntervalLabel]) // The coordinator has validated it.
		n.interval = max(neededFiles[path].interval, time.Duration(interval))
		neededFiles[path] = n
	}
	return neededFiles
}

// rewrite returns a generated file as rewritten for this shard. It reuses last if that is up to date.
func (g *generatedFiles) rewrite(last *jobFile, from source, sampleLimit uint) *jobFile {
	if last != nil && last.source == from && last.sampleLimit == sampleLimit &&
		(last.err == nil || time.Now().Before(last.retryAt)) {
		return last
	}
	shard := config.Shard{Folder: g.folder, SampleLimit: sampleLimit}
	raw, parsed, err := config.RewriteJobs(from.path, []byte(from.text), shard)
	f := &jobFile{source: from, sampleLimit: sampleLimit, raw: raw, err: err, retryAt: time.Now().Add(retryInterval)}
	if err == nil {
		f.jobs, f.unknownFields = setsInstanceByJob(parsed), len(parsed.Warnings) > 0
	}
	return f
}

// apply makes the disk match next. It removes files first, so that no job is ever defined twice.
func (g *generatedFiles) apply(next fileSet) (changed bool, err error) {
	for path := range g.written {
		if next[path] != nil {
			continue
		}
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return changed, err
		}
		delete(g.written, path)
		changed = true
	}
	for path, f := range next {
		if !f.equal(g.written[path]) {
			if err := g.write(path, f.raw); err != nil {
				return changed, err
			}
			changed = true
		}
		g.written[path] = f
	}
	return changed, nil
}

func (f *jobFile) equal(other *jobFile) bool { return other != nil && bytes.Equal(f.raw, other.raw) }

func (g *generatedFiles) markLoaded() { g.loaded = maps.Clone(g.written) }

// findRejected finds the changed files that made a reload fail, by bisection, because the server does not name them.
// It reports whether there were changed files; the caller must then sync and reload.
func (g *generatedFiles) findRejected(reload func() error) bool {
	pending := maps.Clone(g.written)
	maps.DeleteFunc(g.loaded, func(path string, _ *jobFile) bool { return pending[path] == nil })
	maps.DeleteFunc(pending, func(path string, f *jobFile) bool { return f.equal(g.loaded[path]) })
	if len(pending) == 0 {
		return false
	}
	if err := g.tryReload(pending, nil, reload); errors.Is(err, errRefused) {
		// The cause is elsewhere, such as in a rule file. Prometheus applies the jobs despite that.
		maps.Copy(g.loaded, pending)
	} else if err == nil {
		g.bisect(pending, slices.Sorted(maps.Keys(pending)), reload)
	}
	return true
}

func (g *generatedFiles) bisect(pending fileSet, paths []string, reload func() error) {
	switch err := g.tryReload(pending, paths, reload); {
	case !errors.Is(err, errRefused):
	case len(paths) == 1:
		f := pending[paths[0]]
		f.err, f.retryAt = fmt.Errorf("%s: %w", f.source.path, err), time.Now().Add(retryInterval)
	default:
		g.bisect(pending, paths[:len(paths)/2], reload)
		g.bisect(pending, paths[len(paths)/2:], reload)
	}
}

// tryReload reloads the server with the accepted files and some of the pending ones.
func (g *generatedFiles) tryReload(pending fileSet, paths []string, reload func() error) error {
	next := maps.Clone(g.loaded)
	for _, path := range paths {
		next[path] = pending[path]
	}
	if _, err := g.apply(next); err != nil {
		return err
	}
	if err := reload(); err != nil {
		return err
	}
	g.markLoaded()
	return nil
}

// jobs returns the jobs of the written files, as setsInstanceByJob does.
func (g *generatedFiles) jobs() map[string]bool {
	all := map[string]bool{}
	for _, f := range g.written {
		maps.Copy(all, f.jobs)
	}
	return all
}
