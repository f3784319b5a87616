// Package disruption decides which operations on a control plane exclude each other, and which etcd member is
// disrupted next. It does no I/O, and reads typed fields only, never conditions.
package disruption

import (
	"maps"
	"slices"
)

// Operation is something that interrupts, restarts or moves a part of a control plane.
type Operation string

// The operations. docs/development/controllers.md describes them.
const (
	Rescue          Operation = "Rescue"          // replacing a pod that does not serve
	Rollout         Operation = "Rollout"         // restarting etcd members for a new pod template or size
	Defragmentation Operation = "Defragmentation" // of an etcd member
	SpaceRecovery   Operation = "SpaceRecovery"   // a defragmentation that is needed to clear a NOSPACE alarm
	Membership      Operation = "Membership"      // adding, removing or replacing an etcd member
	Drain           Operation = "Drain"           // moving an etcd member off its node
	DrainSingle     Operation = "DrainSingle"     // the same for an only member, by growing the cluster to three
	Upgrade         Operation = "Upgrade"         // of the tenant's versions
	Rotation        Operation = "Rotation"        // of a CA or a key
	Hibernation     Operation = "Hibernation"     // stopping a tenant, until it has woken
	Restore         Operation = "Restore"         // an EtcdRestore
	Migration       Operation = "Migration"       // an EtcdMigration
	Split           Operation = "Split"           // a migration of one resource to a dedicated etcd
	Mirror          Operation = "Mirror"          // an EtcdMirror that writes to the cluster
	MirrorSource    Operation = "MirrorSource"    // an EtcdMirror that reads from the cluster

	Eviction        Operation = "Eviction"        // the step of Drain that evicts the member
	EvictionSingle  Operation = "EvictionSingle"  // the same step of DrainSingle
	Cutover         Operation = "Cutover"         // the step of a migration that pauses the clients
	RollbackCutover Operation = "RollbackCutover" // the same step of a migration's rollback
	Cleanup         Operation = "Cleanup"         // the step of a split that deletes the old copy, and defragments each member

	// Stopped is the part of a hibernation in which the members do not run. It has no rule, because nothing starts it.
	Stopped Operation = "Stopped"
	// TargetRollout is how the steps of a migration see a Rollout of its target.
	TargetRollout Operation = "TargetRollout"
)

// Rule lists the running operations that block the start of an operation.
type Rule struct {
	Operation Operation
	WaitsFor  []Operation
}

var (
	migrations = []Operation{Migration, Split}
	drains     = []Operation{Drain, DrainSingle}
	// A migration copies from and into a cluster that nothing else may change meanwhile.
	migrationBlockers = slices.Concat([]Operation{Restore, Mirror, MirrorSource}, migrations,
		[]Operation{Hibernation, Upgrade, Rotation, Membership, Defragmentation, Rollout}, drains)
)

// Table has the rule of each operation. Rollouts go on during upgrades, rotations and migrations, which
// need them: a migration's target may need a higher quota.
var Table = []Rule{
	{Rescue, []Operation{Restore}},
	{Rollout, []Operation{Restore, Hibernation, Membership, Defragmentation}},
	{Defragmentation, slices.Concat([]Operation{Restore, Hibernation, Membership, Rollout}, migrations, drains)},
	// etcd rejects writes until it ends, and the other operations may need those to end themselves.
	{SpaceRecovery, []Operation{Restore, Stopped}},
	// A tenant may need a member to be replaced before it can hibernate, or finish waking.
	{Membership, []Operation{Restore, Stopped}},
	{Drain, slices.Concat([]Operation{Restore, Hibernation, Membership, Defragmentation, Rollout}, migrations, drains)},
	// The API servers must be given the added members, but an upgrade or a rotation freezes their pod template.
	{DrainSingle, slices.Concat([]Operation{Restore, Hibernation, Membership, Defragmentation, Upgrade, Rotation}, migrations, drains)},
	{Upgrade, slices.Concat([]Operation{Restore, Hibernation, Rotation, DrainSingle}, migrations)},
	{Rotation, slices.Concat([]Operation{Restore, Hibernation, Upgrade, DrainSingle}, migrations)},
	{Hibernation, migrations},
	{Restore, slices.Concat([]Operation{Restore, Mirror}, migrations)},
	{Migration, migrationBlockers},
	{Split, migrationBlockers},
	{Mirror, slices.Concat([]Operation{Restore, Mirror, MirrorSource}, migrations)},
	{MirrorSource, slices.Concat([]Operation{Restore, Mirror}, migrations)},
	// A rollout may start during a drain or a migration. A single member's rollout waits until its drain has ended.
	{Eviction, []Operation{Restore, Stopped, Rollout}},
	{EvictionSingle, []Operation{Restore, Stopped}},
	{Cutover, []Operation{Rollout, TargetRollout}},
	// A stuck rollout of the target may be the reason to leave it.
	{RollbackCutover, []Operation{Rollout}},
	{Cleanup, []Operation{Membership, Defragmentation, Rollout}},
}

// Running is the set of operations in progress, each with a description for messages, such as "the tenant's upgrade".
// Callers can add operations, but cannot remove any. The zero value is empty.
type Running struct{ operations descriptions }

type descriptions map[Operation]string

// With adds an operation that the caller has started, and that no status shows yet.
func (r Running) With(op Operation, description string) Running {
	all := descriptions{op: description}
	maps.Copy(all, r.operations)
	return Running{all}
}

// Describe returns the description of a running operation, or "" if it is not running.
func (r Running) Describe(op Operation) string { return r.operations[op] }

// Blockers returns the running operations that keep op from starting, in the order of its rule.
func (r Running) Blockers(op Operation) []Operation {
	rule := Table[slices.IndexFunc(Table, func(rule Rule) bool { return rule.Operation == op })]
	return slices.DeleteFunc(slices.Clone(rule.WaitsFor), func(other Operation) bool { return r.operations[other] == "" })
}

// Blocker describes the first of Blockers; it is empty if the operation may start.
func (r Running) Blocker(op Operation) string {
	if blockers := r.Blockers(op); len(blockers) > 0 {
		return r.operations[blockers[0]]
	}
	return ""
}

// WaitMessage returns a status message that names what op is waiting for, or "" if op may start.
func (r Running) WaitMessage(op Operation) string {
	if blocker := r.Blocker(op); blocker != "" {
		return "waiting for " + blocker + " to end"
	}
	return ""
}
