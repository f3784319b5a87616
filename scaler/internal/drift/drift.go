// Package drift describes how a plain workload's template has departed from the size that the scaler gave it.
package drift

import (
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

// The scaler may overwrite another writer's size freeOverwrites times within window without delay, and after that once
// per backoff. Every such write replaces pods, and a GitOps controller may reset the size each time.
const (
	freeOverwrites = 3
	window         = time.Hour
	backoff        = 5 * time.Minute
)

// Of compares the resources in a template with the decided size. The records are the component's, newest first.
func Of(template, decided model.Size, records []*v1alpha1.ScalingRecord, now time.Time) model.Drift {
	return model.Drift{Restore: restored(template, decided), Backoff: nextOverwrite(records, now)}
}

// restored returns the template's size with the decided amounts that were removed from it, or zero if none were.
// A resource counts as removed if its request is gone, and its limit is gone or is still the decided one: server-side
// apply removes only the fields that the scaler has not changed. Removing a limit alone is the user's choice.
func restored(template, decided model.Size) model.Size {
	size := template
	restore := func(request, limit *int64, r model.Resource) {
		if *request == 0 && (*limit == 0 || *limit == decided.Limits.Of(r)) {
			*request, *limit = decided.Requests.Of(r), decided.Limits.Of(r)
		}
	}
	restore(&size.Requests.CPU, &size.Limits.CPU, model.CPU)
	restore(&size.Requests.Memory, &size.Limits.Memory, model.Memory)
	if size == template {
		return model.Size{}
	}
	return size
}

// nextOverwrite returns when the backoff ends, or zero if there is none. A record counts as an overwrite if its From
// size differs from the To size of the record before it, because someone else changed the size in between.
func nextOverwrite(newestFirst []*v1alpha1.ScalingRecord, now time.Time) time.Time {
	var overwrites []time.Time
	var newer *v1alpha1.ScalingRecordSpec
	for _, r := range newestFirst {
		if r.Spec.DryRun || r.Spec.Decision == v1alpha1.DecisionHold || r.Status.Phase == v1alpha1.PhaseFailed {
			continue
		}
		if newer != nil && now.Sub(newer.DecidedAt.Time) < window && convert.SizeFromAPI(newer.From) != convert.SizeFromAPI(r.Spec.To) {
			overwrites = append(overwrites, newer.DecidedAt.Time)
		}
		newer = &r.Spec
	}
	if len(overwrites) < freeOverwrites {
		return time.Time{}
	}
	return overwrites[0].Add(backoff)
}
