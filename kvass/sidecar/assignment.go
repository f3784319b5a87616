package sidecar

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/metapilot/metapilot/kvass/wire"
)

// assignment is the shard's targets after all updates (wire.Order) from the coordinator. It is immutable, and persisted.
type assignment struct {
	Epoch      int64                `json:"epoch"`
	Leader     string               `json:"leader,omitempty"`
	Generation int64                `json:"generation"`
	Targets    map[wire.Key]*target `json:"targets"`
	Alone      bool                 `json:"alone,omitempty"`  // after a server restart, wait for an order
	Emptied    time.Time            `json:"emptied,omitzero"` // when the last target was removed

	Files       map[string]string `json:"files,omitempty"` // job files that the targets refer to
	SampleLimit uint              `json:"sampleLimit,omitempty"`
}

type target struct {
	Job    string            `json:"job"`
	Labels map[string]string `json:"labels"`
	Since  time.Time         `json:"since"` // time of the assignment
	// File and FileHash identify the job's generated file. Lasting is a target key that survives edits of the job.
	File     string   `json:"file,omitempty"`
	FileHash wire.Key `json:"fileHash,omitzero"`
	Lasting  wire.Key `json:"lasting,omitzero"`
}

// status returns the target's status before its first scrape.
func (t *target) status(key wire.Key) wire.Status {
	return wire.Status{
		Key: key, Job: t.Job, Lasting: t.Lasting, Series: wire.SeriesOf(t.Job, t.Labels), FileHash: t.FileHash,
		Health: wire.Unknown, Samples: -1, Kept: -1,
	}
}

// loadJSON decodes a state file. A missing file gives the zero value.
func loadJSON[T any](path string) (*T, error) {
	value := new(T)
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return value, nil
	}
	if err == nil {
		err = json.Unmarshal(raw, value)
	}
	if err != nil {
		return nil, fmt.Errorf("reading saved state: %w; remove %s to start without it", err, path)
	}
	return value, nil
}

// apply returns the assignment that results from an order, or a itself if the order is a repeat.
func (a *assignment) apply(o *wire.Order, now time.Time) (*assignment, *wire.Problem) {
	if p := a.validate(o); p != nil {
		p.Epoch, p.Generation = a.Epoch, a.Generation
		return nil, p
	}
	if o.Epoch == a.Epoch && o.Generation == a.Generation {
		return a, nil
	}
	next := &assignment{Epoch: o.Epoch, Leader: o.Leader, Generation: o.Generation, Alone: o.Alone, Targets: map[wire.Key]*target{}}
	if o.Base > 0 { // The order is a delta, not a full assignment.
		maps.Copy(next.Targets, a.Targets)
	}
	for _, key := range o.Remove {
		delete(next.Targets, key)
	}
	for _, t := range o.Add {
		since := now
		if previous := a.Targets[t.Key]; previous != nil {
			since = previous.Since
		}
		next.Targets[t.Key] = &target{
			Job: t.Job, Labels: t.Labels, Since: since, Lasting: t.Lasting, File: t.File, FileHash: t.FileHash,
		}
	}
	next.SampleLimit, next.Files = o.SampleLimit, map[string]string{}
	for _, t := range next.Targets {
		if text := cmp.Or(o.Files[t.File], a.Files[t.File]); text != "" {
			next.Files[t.File] = text
		}
	}
	if len(next.Targets) == 0 {
		next.Emptied = cmp.Or(a.Emptied, now)
	}
	return next, nil
}

// validate rejects orders that are stale, malformed, or based on another generation.
func (a *assignment) validate(o *wire.Order) *wire.Problem {
	switch {
	case o.Epoch < a.Epoch:
		return &wire.Problem{Reason: wire.OldEpoch, Message: fmt.Sprintf(
			"stale epoch %d: this shard follows the leader of epoch %d", o.Epoch, a.Epoch)}
	case o.Epoch == a.Epoch && o.Leader != a.Leader:
		return &wire.Problem{Reason: wire.OldEpoch, Message: fmt.Sprintf("this shard follows another leader of epoch %d", a.Epoch)}
	case o.Epoch < 1 || o.Generation < 1:
		return &wire.Problem{Reason: wire.Invalid, Message: "epoch and generation must be at least 1"}
	case !a.isBaseOf(o):
		return &wire.Problem{Reason: wire.OtherBase, Message: fmt.Sprintf(
			"this shard has generation %d of epoch %d: send the full assignment", a.Generation, a.Epoch)}
	}
	for _, t := range o.Add {
		if t.Job == "" || t.Labels["__address__"] == "" {
			return &wire.Problem{Reason: wire.Invalid, Message: fmt.Sprintf("target %s has no job or no __address__ label", t.Key)}
		}
	}
	return nil
}

// isBaseOf reports whether the order can be applied. It accepts a repeat, whose first response may have been lost.
func (a *assignment) isBaseOf(o *wire.Order) bool {
	if o.Epoch == a.Epoch && o.Generation <= a.Generation {
		return o.Generation == a.Generation
	}
	return o.Base == 0 || o.Base == a.Generation && cmp.Or(o.BaseEpoch, o.Epoch) == a.Epoch
}

func (a *assignment) sortedKeys() []wire.Key { return slices.Sorted(maps.Keys(a.Targets)) }
