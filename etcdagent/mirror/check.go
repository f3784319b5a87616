package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	maxExamples = 5
	// recheckAfter is the longest time until the next check, after a check has failed or has found differences to repair.
	recheckAfter = time.Minute
)

var errRepair = errors.New("a consistency check has found differences, which a copy repairs")

// position pairs a revision of the source with the revision of the target that must equal it.
type position struct{ source, target int64 }

// runDueChecks runs a consistency check between the source and the target, if one is requested or due.
func (t *term) runDueChecks(ctx context.Context, s state) error {
	if !s.complete() {
		return nil
	}
	requested := t.agent.requested()
	lowest, _ := s.revisions()
	last := cmp.Or(t.revisionCheck.Load(), &agentapi.MirrorCheck{})
	if revision := requested.checkRevision; revision != 0 && revision != last.RequestedRevision && revision <= lowest {
		result, err := t.compare(ctx, func(i int) (position, error) { return t.locate(ctx, s, i, revision) })
		if err != nil {
			return err
		}
		result.RequestedRevision = revision
		t.revisionCheck.Store(result)
		return nil
	}
	return t.checkCurrent(ctx, s, requested.check)
}

func (t *term) checkCurrent(ctx context.Context, s state, request string) error {
	last := cmp.Or(t.check.Load(), &agentapi.MirrorCheck{})
	request = cmp.Or(request, last.Request)
	if request == last.Request && !t.isDue(last) {
		return nil
	}
	result, err := t.compare(ctx, func(i int) (position, error) {
		return position{s.checkpoints[i].Revision, s.targetRevision}, nil
	})
	if err != nil {
		return err
	}
	result.Request = request
	if result.Error != "" && last.Differences > result.Differences { // A failed check keeps the known differences.
		result.Revision, result.Keys, result.Differences, result.Examples = last.Revision, last.Keys, last.Differences, last.Examples
	}
	t.check.Store(result)
	t.agent.log.Info("checked the consistency", "revision", result.Revision, "keys", result.Keys,
		"differences", result.Differences, "error", result.Error)
	if result.Error != "" || result.Differences == 0 || !t.agent.options.Repair {
		return nil
	}
	s.progress.Check = result
	if err := t.commit(ctx, putJSON(progressKey, s.progress)); err != nil {
		return err
	}
	t.agent.recopy.Store(true)
	return errRepair
}

func (t *term) isDue(last *agentapi.MirrorCheck) bool {
	interval := t.agent.options.CheckInterval
	// Check again soon after a failure, which means that the revision was compacted, and to confirm a repair.
	if last.Error != "" || last.Differences > 0 && t.agent.options.Repair {
		interval = min(cmp.Or(interval, recheckAfter), recheckAfter)
	}
	return interval > 0 && time.Since(last.Time) >= interval
}

// locate bisects the target's history for the first position at which a prefix was mirrored up to the source revision.
func (t *term) locate(ctx context.Context, s state, prefixIndex int, revision int64) (position, error) {
	found, low, lowIsCompacted := position{s.checkpoints[prefixIndex].Revision, s.targetRevision}, s.owner.BaseRevision, false
	for found.target-low > 1 {
		middle := low + (found.target-low)/2
		pastState, err := load(ctx, t.target, middle)
		switch {
		case err != nil && !errors.Is(err, replica.ErrCompacted):
			return position{}, err
		case prefixIndex >= len(pastState.checkpoints) || pastState.checkpoints[prefixIndex].Revision < revision:
			low, lowIsCompacted = middle, err != nil
		default:
			found = position{pastState.checkpoints[prefixIndex].Revision, middle}
		}
	}
	if lowIsCompacted {
		return position{}, replica.ErrCompacted
	}
	return found, nil
}

// compare counts the keys that differ. It reads both clusters at past revisions, so mirroring continues meanwhile.
func (t *term) compare(ctx context.Context, positionOf func(prefix int) (position, error)) (*agentapi.MirrorCheck, error) {
	var total diffCounter
	for i, prefix := range t.agent.options.Prefixes {
		at, err := positionOf(i)
		if err == nil {
			total.result.Revision = min(cmp.Or(total.result.Revision, at.source), at.source)
			err = t.diff(prefix, at).Run(ctx, total.add)
		}
		if errors.Is(err, replica.ErrCompacted) {
			if total.result.Differences == 0 { // Part of a check can show that the clusters differ, but not that they are equal.
				total.result = agentapi.MirrorCheck{}
			}
			total.result.Error = "the source or the target has compacted the revision; choose a later one, or raise the workers"
			break
		} else if err != nil {
			return nil, err
		}
	}
	total.result.Time = time.Now().UTC()
	slices.Sort(total.result.Examples)
	return &total.result, nil
}

func (t *term) diff(prefix string, at position) replica.Diff {
	return replica.Diff{
		Source: t.source, Target: t.target, Scope: scope(prefix), SourceRevision: at.source, TargetRevision: at.target,
		Workers: t.agent.workers,
	}
}

type diffCounter struct {
	mu     sync.Mutex
	result agentapi.MirrorCheck
}

func (t *diffCounter) add(_ context.Context, pairs []replica.Pair) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range pairs {
		if p.From != nil {
			t.result.Keys++
		}
		if p.Difference() == "" {
			continue
		}
		t.result.Differences++
		if len(t.result.Examples) < maxExamples {
			t.result.Examples = append(t.result.Examples, fmt.Sprintf("%.200q", p.Key()))
		}
	}
	return nil
}
