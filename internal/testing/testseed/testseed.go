// Package testseed gives randomized tests the seed of the test run.
//
// The Makefile draws one seed per run, prints it and exports it as SEED. Without that variable the seed is fixed, so a
// plain go test is deterministic.
package testseed

import (
	"os"
	"strconv"
	"testing"
)

// Get returns the seed of this run and logs how to reproduce it.
func Get(t testing.TB) uint64 {
	t.Helper()
	text := os.Getenv("SEED")
	if text == "" {
		return 1
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("SEED=%s is not a non-negative integer", text)
	}
	t.Logf("SEED=%d reproduces this run", seed)
	return seed
}

// Corpus returns the fixed seeds 0 to n-1, which guard against regressions, followed by the seed of this run unless it
// is among them.
func Corpus(t testing.TB, n uint64) []uint64 {
	t.Helper()
	seeds := make([]uint64, 0, n+1)
	for seed := range n {
		seeds = append(seeds, seed)
	}
	if seed := Get(t); seed >= n {
		seeds = append(seeds, seed)
	}
	return seeds
}
