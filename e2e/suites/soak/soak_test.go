// Package soak applies overlapping operations and faults to tenants that have every feature on, under a checker that
// sees only what their users see. See docs/development/soak.md.
package soak

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/soak"
	"github.com/metapilot/metapilot/e2e/soak/check"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

func TestMain(m *testing.M) { scenario.Main(m) }

// These assertions need the meta cluster, so they are not the checker's.
const (
	operationsEnd        check.Assertion = "OperationsEnd"
	tenantsSettle        check.Assertion = "TenantsSettle"
	apiServersDoNotPanic check.Assertion = "APIServersDoNotPanic"
	nothingIsPreempted   check.Assertion = "NothingIsPreempted"
	requestsReturn       check.Assertion = "RequestsReturn"
)

// The limits are no measurements. Operations of one round may have to wait for each other.
const (
	operationLimit = 25 * time.Minute
	settleLimit    = 10 * time.Minute
	returnLimit    = 3 * time.Minute
)

func TestSoak(t *testing.T) {
	seed, replays := testseed.Get(t), number(t, "SHRINK", "4", 0, 1000)
	rounds, tenants := plan(t, seed)
	failure := attempt(t, "run", tenants, rounds)
	if failure.assertion == "" {
		return
	}
	report := func(what string, s soak.Sequence) {
		t.Errorf("%s is violated with SEED=%d. Repeat %s (%d operations) with:\n\n  make soak SHRINK=0 SEQUENCE='%s'\n",
			failure.assertion, seed, what, s.Len(), s)
	}
	report("the run", failure.sequence)
	if replays == 0 {
		return
	}
	report("the shortest sequence found", soak.Shrink(failure.sequence, replays, func(s soak.Sequence) soak.Sequence {
		if again := attempt(t, "shrink", s.Tenants(), slices.Values(s)); again.assertion == failure.assertion {
			return again.sequence
		}
		return nil
	}))
}

// plan returns the rounds of SEQUENCE, or those of the seed that start within DURATION of the first.
func plan(t *testing.T, seed uint64) (rounds iter.Seq[soak.Round], tenants int) {
	if text := os.Getenv("SEQUENCE"); text != "" {
		sequence, err := soak.Parse(text)
		if err != nil {
			t.Fatalf("SEQUENCE: %v", err)
		}
		return slices.Values(sequence), sequence.Tenants()
	}
	duration, err := time.ParseDuration(cmp.Or(os.Getenv("DURATION"), "20m"))
	if err != nil || duration <= 0 {
		t.Fatalf("DURATION=%s is not a positive duration such as 20m", os.Getenv("DURATION"))
	}
	tenants = number(t, "TENANTS", "1", 1, soak.MaxTenants)
	return func(yield func(soak.Round) bool) {
		start := time.Now()
		for round := range soak.Generate(seed, tenants) {
			if !yield(round) || time.Since(start) > duration {
				return
			}
		}
	}, tenants
}

func number(t *testing.T, variable, fallback string, least, most int) int {
	n, err := strconv.Atoi(cmp.Or(os.Getenv(variable), fallback))
	if err != nil || n < least || n > most {
		t.Fatalf("%s=%s is not a number from %d to %d", variable, os.Getenv(variable), least, most)
	}
	return n
}

// outcome has the rounds that were started. The assertion is empty unless one of them has failed.
type outcome struct {
	sequence  soak.Sequence
	assertion check.Assertion
}

// attempt runs rounds on new tenants, in a subtest.
func attempt(t *testing.T, name string, tenants int, rounds iter.Seq[soak.Round]) (result outcome) {
	t.Run(name, func(t *testing.T) {
		f := newFleet(t, tenants)
		ctx, stop := f.startCheckers()
		defer stop()
		for round := range rounds {
			f.fillNodes()
			result.sequence = append(result.sequence, round)
			f.logf("round %d: %s", len(result.sequence), round)
			result.assertion = tenantsSettle // The helpers that check the worker end the subtest by themselves.
			if err := f.play(ctx, round); err != nil {
				result.assertion = cmp.Or(check.AssertionOf(err), operationsEnd)
				t.Fatal(err)
			}
			result.assertion = ""
		}
		f.logf("passed %d rounds with %d operations: %s", len(result.sequence), result.sequence.Len(), result.sequence)
	})
	return result
}

// startCheckers returns a context that ends with the first violation as its cause.
func (f *fleet) startCheckers() (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(f.t.Context())
	var running sync.WaitGroup
	for _, tc := range f.tenants {
		for _, run := range []func(context.Context) error{tc.checker.Run, tc.watchForPanics} {
			running.Go(func() {
				if err := run(ctx); err != nil {
					cancel(fmt.Errorf("tenant %d: %w", tc.index+1, err))
				}
			})
		}
	}
	running.Go(func() {
		if err := f.watchForPreemption(ctx); err != nil {
			cancel(err)
		}
	})
	return ctx, func() { cancel(nil); running.Wait() }
}

// play runs the operations of a round at the same time, and then waits until the tenants are at rest and intact.
func (f *fleet) play(ctx context.Context, round soak.Round) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	f.roundStart = time.Now()
	var running sync.WaitGroup
	for _, o := range round {
		running.Go(func() {
			if err := f.apply(ctx, o); err != nil {
				cancel(fmt.Errorf("%s: %w", o, err))
			}
		})
	}
	running.Wait()
	for _, tc := range f.tenants {
		if err := tc.settle(ctx); err != nil {
			cancel(err)
		}
	}
	if err := f.awaitRequests(ctx); err != nil {
		cancel(err)
	}
	return context.Cause(ctx)
}

func (f *fleet) apply(ctx context.Context, o soak.Operation) error {
	ctx, cancel := context.WithTimeout(ctx, o.Delay+timeout.Scale(operationLimit))
	defer cancel()
	if err := pause(ctx, o.Delay); err != nil {
		return err
	}
	start := time.Now()
	f.logf("%s starts", o)
	if err := operations[o.Kind](f.tenants[o.Tenant], ctx, o); err != nil {
		return err
	}
	f.logf("%s has ended after %s", o, time.Since(start).Round(time.Second))
	return nil
}

// operations run beside each other, so they return errors instead of failing the test. Each one repeats what another
// may make fail, and follows the remedy of a stall that it has caused.
var operations = map[soak.Kind]func(*tenant, context.Context, soak.Operation) error{
	soak.Upgrade:         (*tenant).upgrade,
	soak.Rollout:         (*tenant).rollout,
	soak.Rotate:          (*tenant).rotate,
	soak.Hibernate:       (*tenant).hibernate,
	soak.Resize:          (*tenant).resize,
	soak.Drain:           (*tenant).drain,
	soak.Split:           (*tenant).split,
	soak.SplitRollback:   (*tenant).splitAndRollBack,
	soak.Migrate:         (*tenant).migrate,
	soak.MigrateRollback: (*tenant).migrateAndRollBack,
	soak.Restore:         (*tenant).restore,
	soak.LoseQuorum:      (*tenant).loseQuorum,
	soak.LoseData:        (*tenant).loseData,
	soak.LoseVolume:      (*tenant).loseVolume,
	soak.Storm:           (*tenant).storm,
	soak.Mistake:         (*tenant).mistake,
	soak.KillPod:         (*tenant).killPod,
	soak.KillController:  (*tenant).killController,
	soak.LoseNode:        (*tenant).loseNode,
	soak.BlockEndpoint:   (*tenant).blockEndpoint,
	soak.KillNode:        (*tenant).killNode,
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}

// retry calls do until it succeeds, returns a Violation, or the context ends. It then returns the last error.
func retry(ctx context.Context, what string, do func() error) error {
	var last error
	for {
		err := do()
		if err == nil || check.AssertionOf(err) != "" {
			return err
		}
		if ctx.Err() == nil || last == nil {
			last = err
		}
		if pause(ctx, 2*time.Second) != nil {
			return fmt.Errorf("timed out waiting for %s: %w", what, last)
		}
	}
}

// steps runs functions in order, up to the first error.
func steps(all ...func() error) error {
	for _, step := range all {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}
