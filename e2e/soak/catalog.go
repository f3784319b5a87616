package soak

import (
	"fmt"
	"maps"
	"slices"
)

// Kind is a kind of operation.
type Kind string

// The kinds of operations; docs/development/soak.md describes them.
const (
	Upgrade         Kind = "upgrade"
	Rollout         Kind = "rollout"
	Rotate          Kind = "rotate"
	Hibernate       Kind = "hibernate"
	Split           Kind = "split"
	SplitRollback   Kind = "split-rollback"
	Migrate         Kind = "migrate"
	MigrateRollback Kind = "migrate-rollback"
	Restore         Kind = "restore"
	Drain           Kind = "drain"
	LoseQuorum      Kind = "lose-quorum"
	LoseData        Kind = "lose-data"
	LoseNode        Kind = "lose-node"
	BlockEndpoint   Kind = "block-endpoint"

	Storm          Kind = "storm"
	Resize         Kind = "resize"
	Mistake        Kind = "mistake"
	KillPod        Kind = "kill-pod"
	KillController Kind = "kill-controller"
	KillNode       Kind = "kill-node"
	LoseVolume     Kind = "lose-volume"
)

// rule tells the generator how to use a kind.
type rule struct {
	// major is true for operations that take minutes. Minor operations are short disturbances that run during them.
	major bool
	// once is true if a tenant can have the operation only once.
	once bool
	// clusterWide operations affect every tenant.
	clusterWide bool
	variants    []string
	// excludes lists kinds that must not hit the same tenant in the same round, because the two together may destroy
	// more data than either one allows for, or because both write the same field. One of the two kinds lists the other.
	excludes []Kind
}

var interruptions = []Kind{
	Upgrade, Rotate, Hibernate, Split, SplitRollback, Migrate, MigrateRollback, Restore, Drain, LoseQuorum, LoseData,
	KillNode, KillPod, Mistake,
}

var catalog = map[Kind]rule{
	Upgrade: {major: true, once: true},
	Rollout: {major: true, variants: []string{"kube-apiserver", "etcd"}},
	Rotate: {major: true, variants: []string{
		"ca", "service-account", "encryption-key", "etcd-client-ca", "etcd-peer-ca", "front-proxy-ca",
	}},
	Hibernate:       {major: true},
	Split:           {major: true, once: true, variants: []string{"leases", "pods"}},
	SplitRollback:   {major: true, excludes: []Kind{Split}},
	Migrate:         {major: true, once: true},
	MigrateRollback: {major: true, excludes: []Kind{Migrate}},
	Restore:         {major: true},
	Drain:           {major: true, clusterWide: true, excludes: []Kind{KillNode}},
	LoseQuorum: {major: true, excludes: []Kind{
		LoseData, LoseVolume, Restore, Hibernate, Drain, KillNode, Split, SplitRollback, Migrate, MigrateRollback,
	}},
	LoseData: {major: true, excludes: []Kind{
		LoseVolume, Restore, Hibernate, Drain, Split, SplitRollback, Migrate, MigrateRollback,
	}},
	// These two expect a reaction in a bounded time, so they exclude whatever else interrupts the tenant.
	LoseNode:      {major: true, clusterWide: true, excludes: slices.Concat(interruptions, []Kind{BlockEndpoint, LoseVolume})},
	BlockEndpoint: {major: true, excludes: slices.Concat(interruptions, []Kind{Storm, KillController})},

	Storm:   {variants: []string{"lists", "selector", "informers", "retries", "events"}},
	Resize:  {variants: []string{"etcd", "kube-apiserver", "kube-controller-manager"}},
	Mistake: {variants: []string{"pod-webhook", "lease-policy", "configmap-policy", "scheduler-binding"}},
	KillPod: {variants: []string{
		"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd-gateway", "etcd-agent",
	}},
	KillController: {clusterWide: true, variants: []string{"master-operator", "cluster-scaler"}},
	KillNode:       {clusterWide: true},
	LoseVolume:     {variants: []string{"0", "1", "2"}, excludes: []Kind{Restore, Drain}},
}

// Kinds returns all kinds, sorted.
func Kinds() []Kind { return slices.Sorted(maps.Keys(catalog)) }

// conflict returns why an operation cannot be added to a round, given the past rounds, or nil if it can.
func conflict(past Sequence, round Round, o Operation) error {
	own := catalog[o.Kind]
	repeats := func(other Operation) bool { return other.Kind == o.Kind && other.Tenant == o.Tenant }
	if own.once && slices.ContainsFunc(slices.Concat(past...), repeats) {
		return fmt.Errorf("a tenant can have only one %s", o.Kind)
	}
	for _, other := range round {
		theirs := catalog[other.Kind]
		sameTenant := other.Tenant == o.Tenant || own.clusterWide || theirs.clusterWide
		excluded := other.Kind == o.Kind || slices.Contains(own.excludes, other.Kind) || slices.Contains(theirs.excludes, o.Kind)
		if sameTenant && excluded {
			return fmt.Errorf("it cannot be in the same round as %s", other)
		}
	}
	return nil
}
