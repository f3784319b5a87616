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

// assignment is the result of all orders so far, as it is saved. It is immutable.
type assignment struct {
	Epoch      int64                `json:"epoch"`
	Leader     string               `json:"leader,omitempty"`
	Generation int64                `json:"generation"`
	Targets    map[wire.Key]*target `json:"targets"`
	Alone      bool                 `json:"alone,omitempty"`  // no other shard may scrape them meanwhile
	Emptied    time.Time            `json:"emptied,omitzero"` // since when there are none

	Files       map[string]string `json:"files,omitempty"` // that the targets name
	SampleLimit uint              `json:"sampleLimit,omitempty"`
}

type target struct {
	Job    string            `json:"job"`
	Labels map[string]string `json:"labels"`
	Since  time.Time         `json:"since"` // it was ordered
	// The rest is as in wire.Target.
	File     string   `json:"file,omitempty"`
	FileHash wire.Key `json:"fileHash,omitzero"`
	Lasting  wire.Key `json:"lasting,omitzero"`
}

// status of the target, as long as nothing is known of its scrapes.
func (t *target) status(key wire.Key) wire.Status {
	return wire.Status{
		Key: key, Job: t.Job, Lasting: t.Lasting, Series: wire.SeriesOf(t.Job, t.Labels), FileHash: t.FileHash,
		Health: wire.Unknown, Samples: -1, Kept: -1,
	}
}

// load what was kept in a file; an empty one if there is none.
func load[T any](path string) (*T, error) {
	kept := new(T)
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return kept, nil
	}
	if err == nil {
		err = json.Unmarshal(raw, kept)
	}
	if err != nil {
		return nil, fmt.Errorf("reading saved state: %w; remove %s to start without it", err, path)
	}
	return kept, nil
}

// follow an order. What is held stays as it is; the result is new, or the same if the order was followed before.
func (h *assignment) follow(o *wire.Order, now time.Time) (*assignment, *wire.Problem) {
	if p := h.refuse(o); p != nil {
		p.Epoch, p.Generation = h.Epoch, h.Generation
		return nil, p
	}
	if o.Epoch == h.Epoch && o.Generation == h.Generation {
		return h, nil
	}
	next := &assignment{Epoch: o.Epoch, Leader: o.Leader, Generation: o.Generation, Alone: o.Alone, Targets: map[wire.Key]*target{}}
	if o.Base > 0 {
		maps.Copy(next.Targets, h.Targets)
	}
	for _, key := range o.Remove {
		delete(next.Targets, key)
	}
	for _, t := range o.Add {
		since := now
		if had := h.Targets[t.Key]; had != nil {
			since = had.Since
		}
		next.Targets[t.Key] = &target{
			Job: t.Job, Labels: t.Labels, Since: since, Lasting: t.Lasting, File: t.File, FileHash: t.FileHash,
		}
	}
	next.SampleLimit, next.Files = o.SampleLimit, map[string]string{}
	for _, t := range next.Targets {
		if text := cmp.Or(o.Files[t.File], h.Files[t.File]); text != "" {
			next.Files[t.File] = text
		}
	}
	if len(next.Targets) == 0 {
		if next.Emptied = h.Emptied; next.Emptied.IsZero() {
			next.Emptied = now
		}
	}
	return next, nil
}

// refuse orders that come too late, are changes of something else, or cannot be followed.
func (h *assignment) refuse(o *wire.Order) *wire.Problem {
	switch {
	case o.Epoch < h.Epoch:
		return &wire.Problem{Reason: wire.OldEpoch, Message: fmt.Sprintf("stale epoch %d: this shard follows the leader of epoch %d", o.Epoch, h.Epoch)}
	case o.Epoch == h.Epoch && o.Leader != h.Leader:
		return &wire.Problem{Reason: wire.OldEpoch, Message: fmt.Sprintf("this shard follows another leader of epoch %d", h.Epoch)}
	case o.Epoch < 1 || o.Generation < 1:
		return &wire.Problem{Reason: wire.Invalid, Message: "epoch and generation must be at least 1"}
	case !h.continues(o):
		return &wire.Problem{Reason: wire.OtherBase, Message: fmt.Sprintf("this shard has generation %d of epoch %d: send the full assignment", h.Generation, h.Epoch)}
	}
	for _, t := range o.Add {
		if t.Job == "" || t.Labels["__address__"] == "" {
			return &wire.Problem{Reason: wire.Invalid, Message: fmt.Sprintf("target %s has no job or no __address__ label", t.Key)}
		}
	}
	return nil
}

// continues says whether an order can follow what is held. The same order may come again: its answer was lost.
func (h *assignment) continues(o *wire.Order) bool {
	if o.Epoch == h.Epoch && o.Generation <= h.Generation {
		return o.Generation == h.Generation
	}
	base := o.BaseEpoch
	if base == 0 {
		base = o.Epoch
	}
	return o.Base == 0 || o.Base == h.Generation && base == h.Epoch
}

// keys of the targets, sorted.
func (h *assignment) keys() []wire.Key { return slices.Sorted(maps.Keys(h.Targets)) }
