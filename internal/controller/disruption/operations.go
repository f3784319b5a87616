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
	Rescue          Operation = "Rescue"
	Resize          Operation = "Resize"
	Rollout         Operation = "Rollout"
	Defragmentation Operation = "Defragmentation"
	Membership      Operation = "Membership"
	Drain           Operation = "Drain"
	DrainSingle     Operation = "DrainSingle"
	Upgrade         Operation = "Upgrade"
	Rotation        Operation = "Rotation"
	Hibernation     Operation = "Hibernation"
	Restore         Operation = "Restore"
	Migration       Operation = "Migration"
	Split           Operation = "Split"
	Mirror          Operation = "Mirror"
	MirrorSource    Operation = "MirrorSource"

	// These are later steps of a drain and of a migration.
	Eviction       Operation = "Eviction"
	EvictionSingle Operation = "EvictionSingle"
	Cutover        Operation = "Cutover"

	// Stopped is the part of a hibernation in which the members do not run. It has no rule, because nothing starts it.
	Stopped Operation = "Stopped"
)

// Rule lists the running operations that block the start of an operation.
type Rule struct {
	Operation Operation
	WaitsFor  []Operation
}

var (
	moves  = []Operation{Migration, Split}
	drains = []Operation{Drain, DrainSingle}
	// A migration copies from and into a cluster that nothing else may change meanwhile.
	beforeMove = slices.Concat([]Operation{Restore, Mirror, MirrorSource}, moves,
		[]Operation{Hibernation, Upgrade, Rotation, Membership, Defragmentation, Rollout}, drains)
)

// Table has the rule of each operation. Rollouts and resizes go on during upgrades, rotations and migrations, which
// need them: a migration's target may need a higher quota.
var Table = []Rule{
	{Rescue, []Operation{Restore}},
	{Resize, []Operation{Restore, Hibernation, Membership, Defragmentation}},
	{Rollout, []Operation{Restore, Hibernation, Membership, Defragmentation}},
	{Defragmentation, slices.Concat([]Operation{Restore, Hibernation, Membership, Rollout}, moves, drains)},
	// A tenant may need a member to be replaced before it can hibernate, or finish waking.
	{Membership, []Operation{Restore, Stopped}},
	{Drain, slices.Concat([]Operation{Restore, Hibernation, Membership, Defragmentation, Rollout}, moves, drains)},
	// The API servers must be given the added members, but an upgrade or a rotation freezes their pod template.
	{DrainSingle, slices.Concat([]Operation{Restore, Hibernation, Membership, Defragmentation, Upgrade, Rotation}, moves, drains)},
	{Upgrade, slices.Concat([]Operation{Restore, Hibernation, Rotation, DrainSingle}, moves)},
	{Rotation, slices.Concat([]Operation{Restore, Hibernation, Upgrade, DrainSingle}, moves)},
	{Hibernation, moves},
	{Restore, slices.Concat([]Operation{Restore, Mirror}, moves)},
	{Migration, beforeMove},
	{Split, beforeMove},
	{Mirror, slices.Concat([]Operation{Restore, Mirror, MirrorSource}, moves)},
	{MirrorSource, slices.Concat([]Operation{Restore, Mirror}, moves)},
	// A rollout may start during a drain or a migration. A single member's rollout waits until its drain has ended.
	{Eviction, []Operation{Restore, Stopped, Rollout}},
	{EvictionSingle, []Operation{Restore, Stopped}},
	{Cutover, []Operation{Rollout}},
}

// Running describes the operations that are under way, each as a noun phrase. A caller can add to it, but cannot take
// an operation out. The zero value has none.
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

// Wait is Blocker as a status message.
func (r Running) Wait(op Operation) string {
	if blocker := r.Blocker(op); blocker != "" {
		return "waiting for " + blocker + " to end"
	}
	return ""
}
