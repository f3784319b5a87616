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
	// patient is after how long that is done without a server that runs: a new version of it may refuse the last good one, too.
	patient = 15 * time.Minute
	// missing is how often there may be no server to read a configuration before that is given up. Kubernetes waits up to five minutes until it starts a container again.
	missing = int(5 * time.Minute / editInterval)
)

// trial of a configuration by the server. It is kept until the server has read that or a later one: a server that starts with a file that it refuses ends, and can say nothing.
type trial struct {
	Hash string          `json:"hash"`
	Text []byte          `json:"text"`   // of the main file
	Last wire.Config     `json:"config"` // the last good one. It says so if the server has refused the other one
	Jobs map[string]bool `json:"jobs"`   // of the last good one, as Sidecar has them
	Good []config.Part   `json:"good"`   // files of the last good one that the other one replaces; none when that is in use, or given up
}

// recall the trial that was under way when the sidecar ended. What the server has refused is not there for its next start.
func (s *Sidecar) recall(last *trial) error {
	if last.Jobs == nil && last.Last.Problem != "" { // an older sidecar kept nothing but refusals
		last.Last.Refused = true
	}
	if !last.Last.Refused {
		s.trial = trial{Last: last.Last, Jobs: last.Jobs, Good: last.Good}
		return nil
	}
	s.config, s.jobs, s.trial = last.Last, last.Jobs, trial{Hash: last.Hash, Text: last.Text}
	return s.restore(last.Good)
}

// adopt the user's file if it was edited. If it is broken, the last good one stays.
func (s *Sidecar) adopt(f *config.File, err error) {
	if err == nil && s.settled(f) {
		if f.Hash == s.config.Hash { // a broken edit was taken back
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
	s.place()
}

// settled reports whether the file is in use, or was rejected and is not due for a retry. Retries prefer a running
// server, which can reject the file instead of exiting.
func (s *Sidecar) settled(f *config.File) bool {
	if s.trial.Hash == s.config.Hash || !bytes.Equal(f.Raw, s.trial.Text) {
		return f.Hash == s.trial.Hash
	}
	since := time.Since(s.refused)
	return f.Hash == s.trial.Hash && since < retryInterval || since < patient && !s.server.runs()
}

// install a configuration for the server to read.
func (s *Sidecar) install(f *config.File) error {
	parts, err := s.rewrite(f)
	if err != nil {
		return err
	}
	if len(s.trial.Good) == 0 { // else the server has not read the last one either, and that is not known to be good
		s.missed, s.trial.Last, s.trial.Jobs = 0, s.config, s.jobs
		s.trial.Last.Refused = s.config.Refused && bytes.Equal(f.Raw, s.trial.Text)
	}
	changed, err := s.replaced(parts)
	if err != nil {
		return err
	}
	if len(changed) > 0 && len(s.trial.Good) > 0 {
		if err := s.save(triedFile, trial{f.Hash, f.Raw, s.trial.Last, s.trial.Jobs, s.trial.Good}); err != nil {
			return err
		}
	}
	if err := s.restore(changed); err != nil {
		return err
	}
	s.log.Info("Wrote the shard configuration", "file", f.Path, "jobs", len(f.Jobs))
	s.requestReload()
	s.trial.Hash, s.trial.Text = f.Hash, f.Raw
	s.installed, s.sampleLimit = f, s.assignment.SampleLimit
	if len(s.trial.Good) == 0 { // There is nothing to roll back to.
		s.active = f
	}
	s.config.Hash, s.config.Problem = f.Hash, ""
	s.jobs, s.parts = jobsOf(f), nil
	for _, part := range parts {
		s.parts = append(s.parts, part.Path)
	}
	return nil
}

// replaced are the parts that are not on the disk as they are. What is there in their place is noted as good.
func (s *Sidecar) replaced(parts []config.Part) (changed []config.Part, err error) {
	for _, part := range parts {
		had, err := os.ReadFile(part.Path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if bytes.Equal(had, part.Raw) {
			continue
		}
		changed = append(changed, part)
		if had != nil && !slices.ContainsFunc(s.trial.Good, func(p config.Part) bool { return p.Path == part.Path }) {
			s.trial.Good = append(s.trial.Good, config.Part{Path: part.Path, Raw: had})
		}
	}
	return changed, nil
}

// jobsOf a configuration, and whether they name their instances themselves.
func jobsOf(f *config.File) map[string]bool {
	jobs := make(map[string]bool, len(f.Jobs))
	for _, job := range f.Jobs {
		jobs[job.JobName] = config.Names(job, model.InstanceLabel)
	}
	return jobs
}

// reloaded deals with what the server says to what was written.
func (s *Sidecar) reloaded(err error) {
	if err == nil {
		s.unread, s.trial.Good = nil, nil
		s.log.Info("Prometheus loaded the configuration")
		if s.parts != nil {
			s.active, s.config.Jobs, s.config.Refused = s.installed, s.installed.Names, false
			s.removeObsolete()
		}
		return
	}
	refused := errors.Is(err, errRefused)
	if errors.Is(err, syscall.ECONNREFUSED) { // one that reads a long log of samples answers, if only that it is not ready
		s.missed++
		refused = s.missed >= missing
	}
	if refused && len(s.trial.Good) > 0 {
		s.rollBack(err)
		return
	}
	if said := fmt.Errorf("%w: %w", errUnread, err); said.Error() != s.unread.Error() {
		s.unread = said
		s.log.Warn("Prometheus has not loaded the configuration yet", "error", err)
	}
}

// rollBack restores the last good configuration.
func (s *Sidecar) rollBack(err error) {
	if !errors.Is(err, errRefused) {
		err = fmt.Errorf("the server does not start with this configuration; see its log: %w", err)
	}
	s.log.Error("Prometheus rejected the configuration; restoring the last good one", "error", err)
	s.trial.Last.Problem, s.trial.Last.Refused = fmt.Sprintf("%s: %v", s.Config, err), true
	if err := s.save(triedFile, s.trial); err != nil {
		s.log.Error("Failed to record the rejection; Prometheus may fail on its next start", "error", err)
	}
	if err := s.restore(s.trial.Good); err != nil {
		s.log.Error("Failed to restore the last good configuration", "error", err)
		return
	}
	s.config, s.jobs, s.parts, s.refused = s.trial.Last, s.trial.Jobs, nil, time.Now()
	s.trial.Good = nil
	s.reuse()
}

// reuse the configuration that is on the disk.
func (s *Sidecar) reuse() {
	if s.jobs == nil {
		if f, err := new(jobfiles.Index).Exclude(config.Loader{}).Read(filepath.Join(s.Folder, config.Main)); err == nil {
			s.jobs, s.config.Jobs = jobsOf(f), f.Names
		}
	}
	s.place()
}

// restore files of a configuration. On a full disk those that are there need no room.
func (s *Sidecar) restore(files []config.Part) error {
	for _, part := range files {
		if had, err := os.ReadFile(part.Path); err == nil && bytes.Equal(had, part.Raw) {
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
	there, err := filepath.Glob(filepath.Join(s.Folder, config.Others))
	for _, path := range there {
		if !slices.Contains(s.parts, path) {
			err = errors.Join(err, os.Remove(path))
		}
	}
	if gone := os.Remove(filepath.Join(s.Folder, triedFile)); !errors.Is(gone, fs.ErrNotExist) {
		err = errors.Join(err, gone)
	}
	if err != nil {
		s.log.Error("Failed to remove obsolete files", "error", err)
	}
}

// place the targets in their files. Without an order, files that are there stay: they are of an order that was lost.
func (s *Sidecar) place() {
	now := s.assignment
	if s.waits {
		now = &assignment{}
	}
	jobs := map[string]bool{}
	maps.Copy(jobs, s.generatedJobs)
	maps.Copy(jobs, s.jobs)
	wanted, places, err := render(now, s.Folder, s.seen.old(), jobs)
	if err != nil {
		s.stale = err
		return
	}
	for job := range jobs {
		if path := config.TargetsFile(s.Folder, job); wanted[path] == nil {
			wanted[path] = []byte("[]")
		}
	}
	s.places, s.stale = places, s.put(wanted)
	if s.stale != nil {
		s.log.Error("Failed to write the target files", "error", s.stale)
	}
}

// put files of targets where they are not as wanted, and remove those of jobs that are gone.
func (s *Sidecar) put(wanted map[string][]byte) error {
	there, err := filepath.Glob(filepath.Join(s.Folder, "targets-*.json"))
	for path, raw := range wanted {
		had, missing := os.ReadFile(path)
		if missing == nil && (s.assignment.Generation == 0 || bytes.Equal(had, raw)) {
			continue
		}
		err = errors.Join(err, s.write(path, raw))
	}
	there = slices.DeleteFunc(there, func(path string) bool { return wanted[path] != nil })
	for _, path := range there {
		if s.assignment.Generation > 0 && s.config.Problem == "" {
			err = errors.Join(err, os.Remove(path))
		}
	}
	return err
}
