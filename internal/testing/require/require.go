// Package require has assertions that stop a test.
package require

import (
	"errors"
	"testing"
	"time"
)

// NoError stops the test if any of the errors is not nil.
func NoError(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// Eventually polls until check returns a nil error or an empty string. After the timeout it stops the test with the
// last result.
func Eventually[T any](t testing.TB, timeout time.Duration, check func() T) {
	t.Helper()
	deadline := time.Now().Add(timeout)
	for delay := 5 * time.Millisecond; ; delay = min(2*delay, 50*time.Millisecond) {
		result := any(check())
		if result == nil || result == "" {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("timed out after %v: %v", timeout, result)
		}
		<-time.After(delay)
	}
}
