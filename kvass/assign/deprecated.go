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
func Hand(plan *Plan, h *ReplicaIndex, mode StorageMode) Orders { return Handover(plan, h, mode) }

// Deprecated: use ReplicaTarget.
type Held = ReplicaTarget

// Deprecated: use ReplicaIndex.
type Holdings = ReplicaIndex

// Deprecated: use ScaleDownTimer.
type Spare = ScaleDownTimer
