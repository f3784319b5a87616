package assign

// Deprecated: use StorageMode.
type View = StorageMode

// Deprecated: use Reason.
type Why = Reason

// Deprecated: use Responding.
const Answers = Responding

// Deprecated: use UnreachableTimeout.
const Patience = UnreachableTimeout

// Deprecated: use Handover.
func Hand(plan *Plan, h *Holdings, mode StorageMode) Orders { return Handover(plan, h, mode) }
