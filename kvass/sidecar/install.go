package sidecar

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/prometheus/common/model"

	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/internal/jobfiles"
	"github.com/metapilot/metapilot/kvass/wire"
)

const (
	// retryInterval is how often a rejected configuration is tried again, since a rule file may have been fixed.
	retryInterval = 5 * time.Minute
	// retryWithoutServerAfter replaces it while the server is down, as an upgraded server may reject the old file too.
	retryWithoutServerAfter = 15 * time.Minute
	// maxRefusedConnections is how many reloads may find the server down before a rollback. It outlasts a crash loop.
	maxRefusedConnections = int(5 * time.Minute / reconcileInterval)
)

// pendingConfig is a configuration that Prometheus has not accepted yet, with the data to roll it back. It is saved to
// disk, because a server that starts with an invalid file exits instead of reporting an error.
type pendingConfig struct {
	Hash     string          `json:"hash"`
	Text     []byte          `json:"text"`   // of the main file
	LastGood wire.Config     `json:"config"` // status of the last good version; Refused is set after a rollback
	Jobs     map[string]bool `json:"jobs"`   // Sidecar.jobs of the last good version
	Backup   []config.Part   `json:"good"`   // the files that were overwritten; empty once accepted or rolled back
}

// resumePending restores the saved state after a restart, and completes an interrupted rollback.
func (s *Sidecar) resumePending(last *pendingConfig) error {
	if last.Jobs == nil && last.LastGood.Problem != "" { // Older sidecars saved only rejections.
		last.LastGood.Refused = true
	}
	if !last.LastGood.Refused {
		s.pending = pendingConfig{LastGood: last.LastGood, Jobs: last.Jobs, Backup: last.Backup}
		return nil
	}
	s.config, s.jobs, s.pending = last.LastGood, last.Jobs, pendingConfig{Hash: last.Hash, Text: last.Text}
	return s.writeParts(last.Backup)
}

// applyUserConfig installs the user's file if it has changed. On an error, the last good one stays in use.
func (s *Sidecar) applyUserConfig(f *config.File, err error) {
	if err == nil && s.isInUseOrRejected(f) {
		if f.Hash == s.config.Hash { // An invalid edit was reverted.
			s.config.Problem = ""
		}
		return
	}
	if err == nil {
		err = s.install(f)
	}
	if err != nil {
		if text := err.Error(); text != s.config.Problem {
			s.log.Error("Failed to apply the configuration", "error", err)
			s.config.Problem = text
		}
		return
	}
	s.syncTargetFiles()
}

// isInUseOrRejected reports whether the file is in use, or was rejected and is not due for a retry. A retry waits longer
// if Prometheus is down, because a running one can reject the file, but a starting one exits.
func (s *Sidecar) isInUseOrRejected(f *config.File) bool {
	if rejected := s.pending.Hash != s.config.Hash && bytes.Equal(f.Raw, s.pending.Text); !rejected {
		return f.Hash == s.pending.Hash
	}
	since := time.Since(s.rolledBackAt)
	return f.Hash == s.pending.Hash && since < retryInterval || since < retryWithoutServerAfter && !s.server.isReady()
}

// install writes the rewritten configuration and requests a reload.
func (s *Sidecar) install(f *config.File) error {
	parts, err := s.rewrite(f)
	if err != nil {
		return err
	}
	if len(s.pending.Backup) == 0 { // Otherwise the previous version is unconfirmed too, and its backup stays.
		s.refusedConnections, s.pending.LastGood, s.pending.Jobs = 0, s.config, s.jobs
		s.pending.LastGood.Refused = s.config.Refused && bytes.Equal(f.Raw, s.pending.Text)
	}
	changed, err := s.backUpChanged(parts)
	if err != nil {
		return err
	}
	if len(changed) > 0 && len(s.pending.Backup) > 0 {
		if err := s.save(pendingConfigFile, pendingConfig{f.Hash, f.Raw, s.pending.LastGood, s.pending.Jobs, s.pending.Backup}); err != nil {
			return err
		}
	}
	if err := s.writeParts(changed); err != nil {
		return err
	}
	s.log.Info("Wrote the shard configuration", "file", f.Path, "jobs", len(f.Jobs))
	s.requestReload()
	s.pending.Hash, s.pending.Text = f.Hash, f.Raw
	s.installed, s.sampleLimit = f, s.assignment.SampleLimit
	if len(s.pending.Backup) == 0 { // There is nothing to roll back to.
		s.active = f
	}
	s.config.Hash, s.config.Problem = f.Hash, ""
	s.jobs, s.parts = setsInstanceByJob(f), nil
	for _, part := range parts {
		s.parts = append(s.parts, part.Path)
	}
	return nil
}

// backUpChanged returns the parts that differ from the disk, and backs up the files that they will overwrite.
func (s *Sidecar) backUpChanged(parts []config.Part) (changed []config.Part, err error) {
	for _, part := range parts {
		existing, err := os.ReadFile(part.Path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if bytes.Equal(existing, part.Raw) {
			continue
		}
		changed = append(changed, part)
		if existing != nil && !slices.ContainsFunc(s.pending.Backup, func(p config.Part) bool { return p.Path == part.Path }) {
			s.pending.Backup = append(s.pending.Backup, config.Part{Path: part.Path, Raw: existing})
		}
	}
	return changed, nil
}

// setsInstanceByJob returns, by job name, whether the job's relabel_configs set the instance label.
func setsInstanceByJob(f *config.File) map[string]bool {
	jobs := make(map[string]bool, len(f.Jobs))
	for _, job := range f.Jobs {
		jobs[job.JobName] = config.WritesLabel(job, model.InstanceLabel)
	}
	return jobs
}

// handleReloadResult confirms or rolls back the pending configuration.
func (s *Sidecar) handleReloadResult(err error) {
	if err == nil {
		s.reloadErr, s.pending.Backup = nil, nil
		s.log.Info("Prometheus loaded the configuration")
		if s.parts != nil { // It is nil if the reload followed a rollback.
			s.active, s.config.Jobs, s.config.Refused = s.installed, s.installed.Names, false
			s.removeObsolete()
		}
		return
	}
	refused := errors.Is(err, errRefused)
	if errors.Is(err, syscall.ECONNREFUSED) { // A server that replays its WAL does accept connections.
		s.refusedConnections++
		refused = s.refusedConnections >= maxRefusedConnections
	}
	if refused && len(s.pending.Backup) > 0 {
		s.rollBack(err)
		return
	}
	if wrapped := fmt.Errorf("%w: %w", errNotLoaded, err); wrapped.Error() != s.reloadErr.Error() {
		s.reloadErr = wrapped
		s.log.Warn("Prometheus has not loaded the configuration yet", "error", err)
	}
}

// rollBack restores the last good configuration.
func (s *Sidecar) rollBack(err error) {
	if !errors.Is(err, errRefused) {
		err = fmt.Errorf("the server does not start with this configuration; see its log: %w", err)
	}
	s.log.Error("Prometheus rejected the configuration; restoring the last good one", "error", err)
	s.pending.LastGood.Problem, s.pending.LastGood.Refused = fmt.Sprintf("%s: %v", s.Config, err), true
	if err := s.save(pendingConfigFile, s.pending); err != nil {
		s.log.Error("Failed to record the rejection; Prometheus may fail on its next start", "error", err)
	}
	if err := s.writeParts(s.pending.Backup); err != nil {
		s.log.Error("Failed to restore the last good configuration", "error", err)
		return
	}
	s.config, s.jobs, s.parts, s.rolledBackAt = s.pending.LastGood, s.pending.Jobs, nil, time.Now()
	s.pending.Backup = nil
	s.useConfigOnDisk()
}

// useConfigOnDisk writes the target files for the configuration that is already in the shard's directory.
func (s *Sidecar) useConfigOnDisk() {
	if s.jobs == nil {
		if f, err := new(jobfiles.Index).Exclude(config.Loader{}).Read(filepath.Join(s.Folder, config.Main)); err == nil {
			s.jobs, s.config.Jobs = setsInstanceByJob(f), f.Names
		}
	}
	s.syncTargetFiles()
}

// writeParts skips unchanged files, so that it can succeed on a full disk.
func (s *Sidecar) writeParts(files []config.Part) error {
	for _, part := range files {
		if existing, err := os.ReadFile(part.Path); err == nil && bytes.Equal(existing, part.Raw) {
			continue
		}
		if err := s.write(part.Path, part.Raw); err != nil {
			return err
		}
	}
	return nil
}

// removeObsolete deletes the files of earlier configurations. Call it only after the server has loaded the new one.
func (s *Sidecar) removeObsolete() {
	paths, err := filepath.Glob(filepath.Join(s.Folder, config.ScrapeFilePattern))
	for _, path := range paths {
		if !slices.Contains(s.parts, path) {
			err = errors.Join(err, os.Remove(path))
		}
	}
	if removeErr := os.Remove(filepath.Join(s.Folder, pendingConfigFile)); !errors.Is(removeErr, fs.ErrNotExist) {
		err = errors.Join(err, removeErr)
	}
	if err != nil {
		s.log.Error("Failed to remove obsolete files", "error", err)
	}
}

// syncTargetFiles writes the assignment to the target files. If the assignment was lost, existing files are kept.
func (s *Sidecar) syncTargetFiles() {
	current := s.assignment
	if s.awaitingOrder {
		current = &assignment{}
	}
	jobs := map[string]bool{}
	maps.Copy(jobs, s.generatedJobs)
	maps.Copy(jobs, s.jobs)
	wanted, keys, err := renderTargetFiles(current, s.Folder, s.snapshot.isBeforeV3(), jobs)
	if err != nil {
		s.targetFilesErr = err
		return
	}
	for job := range jobs {
		if path := config.TargetsFile(s.Folder, job); wanted[path] == nil {
			wanted[path] = []byte("[]")
		}
	}
	s.targetKeys, s.targetFilesErr = keys, s.writeTargetFiles(wanted)
	if s.targetFilesErr != nil {
		s.log.Error("Failed to write the target files", "error", s.targetFilesErr)
	}
}

// writeTargetFiles writes changed files and removes unwanted ones. Without an assignment (Generation 0), it only adds.
func (s *Sidecar) writeTargetFiles(wanted map[string][]byte) error {
	paths, err := filepath.Glob(filepath.Join(s.Folder, "targets-*.json"))
	for path, raw := range wanted {
		existing, readErr := os.ReadFile(path)
		if readErr == nil && (s.assignment.Generation == 0 || bytes.Equal(existing, raw)) {
			continue
		}
		err = errors.Join(err, s.write(path, raw))
	}
	for _, path := range paths {
		if wanted[path] == nil && s.assignment.Generation > 0 && s.config.Problem == "" {
			err = errors.Join(err, os.Remove(path))
		}
	}
	return err
}
