package lead

import "context"

// Deprecated: use EnsureEpochAbove.
func (t *Term) Above(ctx context.Context, seen int64) error { return t.EnsureEpochAbove(ctx, seen) }
