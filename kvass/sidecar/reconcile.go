package sidecar

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path/filepath"
	"reflect"
	"time"

	"github.com/metapilot/metapilot/kvass/config"
)

// reloadBackoff is the pause between reloads that fail for a cause that the sidecar cannot roll back.
const reloadBackoff = 30 * time.Second

// reconcile brings the server's configuration up to date with the user's files and the assignment.
func (s *Sidecar) reconcile(ctx context.Context) {
	f, err := s.file, error(nil)
	if f == nil || !f.Unchanged() {
		f, err = s.loader.Read(s.Config)
	}
	s.file = f
	if err != nil {
		s.file = nil
	}
	s.lock.Lock()
	s.applyUserConfig(f, err)
	if s.targetFilesErr != nil {
		s.syncTargetFiles()
	}
	s.lock.Unlock()
	// A rejected reload may have been applied in part, so each rollback is followed by another reload. There are at
	// most two rollbacks: one for the user's configuration, and one for generated files.
	for range 3 {
		rolledBack := s.syncGenerated() && s.reload(ctx)
		if !rolledBack {
			return
		}
	}
}

// requestReload records that files have changed. The caller must hold the lock.
func (s *Sidecar) requestReload() { s.reloadErr, s.nextReload = errNotLoaded, time.Time{} }

// reload reloads the server, and reports whether a rejected change was rolled back.
func (s *Sidecar) reload(ctx context.Context) bool {
	err := s.server.reload(ctx) // It may take minutes, so the lock is not held.
	s.lock.Lock()
	canRollBack := len(s.pending.Backup) > 0
	s.handleReloadResult(err)
	s.lock.Unlock()
	if err == nil {
		s.generated.markLoaded()
	}
	if !errors.Is(err, errRefused) {
		return false
	}
	if canRollBack || s.generated.findRejected(func() error { return s.server.reload(ctx) }) {
		return true
	}
	s.nextReload = time.Now().Add(reloadBackoff)
	return false
}

// syncGenerated updates the generated files, and reports whether a reload is due. It parses and writes them without
// the lock, so that the coordinator's requests do not wait.
func (s *Sidecar) syncGenerated() bool {
	s.lock.Lock()
	err := s.applySettings()
	input := syncInput{assignment: s.assignment, mainJobs: s.jobs, serverReady: s.snapshot.server.Ready}
	s.lock.Unlock()
	input.entries = s.index.Generated(s.settings.Patterns)
	if !s.settings.GlobalSampleLimit {
		input.sampleLimit = input.assignment.SampleLimit
	}
	changed, syncErr := s.generated.sync(input)
	jobs := s.generated.jobs()

	s.lock.Lock()
	defer s.lock.Unlock()
	problem := ""
	if err := cmp.Or(err, syncErr); err != nil {
		problem = err.Error()
	}
	if problem != "" && problem != s.generatedProblem {
		s.log.Error("Failed to apply a file of generated jobs", "error", problem)
	}
	s.generatedProblem = problem
	if !maps.Equal(jobs, s.generatedJobs) {
		s.generatedJobs = jobs
		s.syncTargetFiles()
	}
	if changed {
		s.requestReload()
	}
	return s.reloadErr != nil && !time.Now().Before(s.nextReload)
}

// settings are the parts of the user's configuration that generated files depend on. They are saved to disk, because
// the user's configuration may be invalid at the next start.
type settings struct {
	Patterns          []string `json:"patterns"`
	GlobalSampleLimit bool     `json:"globalSampleLimit"`
}

const settingsFile = "settings.json"

// applySettings saves the settings of the configuration in use, and rewrites that configuration if the assignment has a
// new sample limit. The caller must hold the lock.
func (s *Sidecar) applySettings() error {
	f := s.active
	if f == nil {
		return nil
	}
	if next := (&settings{f.Patterns, f.Global.SampleLimit > 0}); !reflect.DeepEqual(next, s.settings) {
		if err := s.save(settingsFile, next); err != nil {
			return err
		}
		s.settings = next
	}
	if s.sampleLimit == s.assignment.SampleLimit || f.Hash != s.config.Hash {
		return nil
	}
	parts, err := s.rewrite(f)
	if err != nil {
		return err
	}
	if err := s.writeParts(parts); err != nil {
		return err
	}
	s.sampleLimit = s.assignment.SampleLimit
	s.requestReload()
	return nil
}

func (s *Sidecar) rewrite(f *config.File) ([]config.Part, error) {
	return f.RewriteFor(config.Shard{
		Folder: s.Folder, SampleLimit: s.assignment.SampleLimit, Include: filepath.Join(s.Folder, generatedPattern),
	})
}
