// Package sleep waits in a way that a context can interrupt.
package sleep

import (
	"context"
	"time"
)

// For returns nil after the duration, or the context's error if that ends first.
func For(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
