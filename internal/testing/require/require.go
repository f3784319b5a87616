// Package require has assertions that stop a test.
package require

import (
	"errors"
	"testing"
)

// NoError stops the test if any of the errors is not nil.
func NoError(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}
