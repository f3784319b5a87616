package check

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/sleep"
)

const (
	// One in deleteEvery writes deletes an object. It is coprime with the number of resources, so that each gets
	// deletes.
	deleteEvery = 5
	// rereadDelay is the wait before a wrong read is repeated, which distinguishes a stale read from a lost write.
	rereadDelay = 3 * time.Second
)

// write creates or deletes an object, and reads it back.
func (c *Checker) write(ctx context.Context, step int) error {
	epoch, resource := c.history.currentEpoch(), resources[step%len(resources)]
	k, r := key{resource, fmt.Sprint("check-", step)}, record{state: created, sent: time.Now()}
	if step%deleteEvery == 0 {
		if old, found := oldest(c.history.reliableRecords(epoch, resource)); found {
			k, r.state = old, deleted
		}
	}
	var err error
	if r.state == created {
		err = c.api.Create(ctx, resource, k.name, k.value())
	} else {
		err = c.api.Delete(ctx, resource, k.name) // NotFound is no lost write: the request may have been retried.
	}
	r.acked = time.Now()
	c.history.record(epoch, k, r, err)
	if err != nil {
		return err
	}
	if err := c.compareRead(ctx, k, "a list right after the write", c.api.ListOne); err != nil {
		return err
	}
	return c.compareObject(ctx, k)
}

// oldest returns the next object to delete, which is the oldest one. Objects of the first minute are never deleted, so
// that there are always objects from before every operation.
func oldest(records map[key]record) (victim key, found bool) {
	var first time.Time
	for _, r := range records {
		if first.IsZero() || r.acked.Before(first) {
			first = r.acked
		}
	}
	for k, r := range records {
		if r.state == created && r.acked.Sub(first) > time.Minute && (!found || r.acked.Before(records[victim].acked)) {
			victim, found = k, true
		}
	}
	return victim, found
}

func (c *Checker) compareObject(ctx context.Context, k key) error {
	return c.compareRead(ctx, k, "a get", c.api.Get)
}

func (c *Checker) compareRead(
	ctx context.Context, k key, what string, read func(context.Context, Resource, string) (string, error),
) error {
	epoch := c.history.currentEpoch()
	value, err := read(ctx, k.resource, k.name)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	if r, certain := c.history.reliableRecords(epoch, k.resource)[k]; certain && !matches(k, r, value, err == nil) {
		return c.classify(ctx, k, r, what, value)
	}
	return nil
}

func (c *Checker) compareList(ctx context.Context, resource Resource) error {
	epoch := c.history.currentEpoch()
	values, revision, err := c.api.List(ctx, resource)
	if err != nil {
		return err
	}
	if last := c.revisions[resource]; revision < last {
		return Violated(RevisionsIncrease, "a list of %s has resource version %d, after one with %d", resource, revision, last)
	}
	c.revisions[resource] = revision
	var wrong []key
	records := c.history.reliableRecords(epoch, resource)
	for k, r := range records {
		if value, exists := values[k.name]; !matches(k, r, value, exists) {
			wrong = append(wrong, k)
		}
	}
	if len(wrong) == 0 {
		return nil
	}
	first := slices.MinFunc(wrong, func(a, b key) int { return records[a].acked.Compare(records[b].acked) })
	read := fmt.Sprintf("a list at resource version %d, which is wrong about %d objects,", revision, len(wrong))
	return c.classify(ctx, first, records[first], read, values[first.name])
}

// readSecrets gets up to count Secrets. Unlike a list, a get does not come from the watch cache, so it decrypts.
func (c *Checker) readSecrets(ctx context.Context, count int) error {
	var all []key
	records := c.history.reliableRecords(c.history.currentEpoch(), Secrets)
	for k, r := range records {
		if r.state == created {
			all = append(all, k)
		}
	}
	slices.SortFunc(all, func(a, b key) int { return records[a].acked.Compare(records[b].acked) })
	// Sample evenly from the oldest to the newest, because they may be encrypted with different keys.
	count = min(count, len(all))
	for i := range count {
		k := all[i*(len(all)-1)/max(1, count-1)]
		if err := c.compareObject(ctx, k); err != nil {
			return fmt.Errorf("reading %s: %w", k, err)
		}
	}
	return nil
}

func matches(k key, r record, value string, exists bool) bool {
	if r.state == created {
		return exists && value == k.value()
	}
	return !exists
}

// classify returns the Violation for a read that contradicts a record.
func (c *Checker) classify(ctx context.Context, k key, r record, read, value string) error {
	found := "does not have it"
	if value != "" {
		found = fmt.Sprintf("has it with %q", value)
	}
	message := fmt.Sprintf("%s was %s, but %s %s", k, r, read, found)
	_ = sleep.For(ctx, rereadDelay)
	switch again, err := c.api.Get(ctx, k.resource, k.name); {
	case (err == nil || errors.Is(err, ErrNotFound)) && matches(k, r, again, err == nil):
		return Violated(ReadsAreFresh, "%s; a later get is right", message)
	case r.state == dropped:
		return Violated(RestoreDropsLaterWrites, "%s", message)
	}
	return Violated(WritesSurvive, "%s", message)
}
