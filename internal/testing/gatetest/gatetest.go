// Package gatetest checks that a controller starts an operation only when disruption.Table allows it.
package gatetest

import (
	"slices"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/controller/disruption"
)

// Begin records a running operation in a tenant and its EtcdCluster, as its controller does.
type Begin func(*v1alpha1.TenantCluster, *v1alpha1.EtcdCluster)

// Check calls starts once with nothing running, and then once for each operation that is not skipped. starts must
// prepare objects that request op, pass them to begin, and report whether the controller then starts op.
func Check(t *testing.T, op disruption.Operation, starts func(begin Begin) bool, skipped ...disruption.Operation) {
	t.Helper()
	if !starts(func(*v1alpha1.TenantCluster, *v1alpha1.EtcdCluster) {}) {
		t.Fatalf("%s does not start although nothing is running", op)
	}
	rule := disruption.Table[slices.IndexFunc(disruption.Table, func(r disruption.Rule) bool { return r.Operation == op })]
	for running := range runningMarkers(nil, nil) { // Only the keys are used.
		if slices.Contains(skipped, running) {
			continue
		}
		mustWait := slices.Contains(rule.WaitsFor, running) ||
			running == disruption.Stopped && slices.Contains(rule.WaitsFor, disruption.Hibernation)
		if starts(func(tc *v1alpha1.TenantCluster, ec *v1alpha1.EtcdCluster) { runningMarkers(tc, ec)[running]() }) == mustWait {
			t.Errorf("%s during %s: started is %t, but the table has %v", op, running, mustWait, rule.WaitsFor)
		}
	}
}

// runningMarkers returns, for each operation, a function that marks it as running in the two objects.
func runningMarkers(tc *v1alpha1.TenantCluster, ec *v1alpha1.EtcdCluster) map[disruption.Operation]func() {
	claim := func(kind, name string, readOnly bool) {
		ec.Status.Operations = []v1alpha1.EtcdOperationClaim{{Kind: kind, Name: name, UID: name, ReadOnly: readOnly}}
	}
	move := func(grow bool) {
		ec.Annotations = map[string]string{drainapi.MoveAnnotation: drainapi.Move{MemberID: "other", Grow: grow}.String()}
	}
	hibernate := func() {
		tc.Spec.Hibernate, tc.Status.Hibernation = true, &v1alpha1.HibernationStatus{Phase: v1alpha1.PhaseHibernating}
	}
	return map[disruption.Operation]func(){
		disruption.Rollout:         func() { tc.Status.Etcd.RollingOut, ec.Status.RollingOut = true, ec.Spec.Managed != nil },
		disruption.Defragmentation: func() { ec.Status.Disruption = v1alpha1.DefragmentingReason },
		disruption.Membership:      func() { ec.Status.Disruption = v1alpha1.ReplacingMemberReason },
		disruption.Drain:           func() { move(false) },
		disruption.DrainSingle:     func() { move(true) },
		disruption.Upgrade:         func() { tc.Status.Upgrade = upgradeOf(tc) },
		disruption.Rotation: func() {
			tc.Status.Rotations = []v1alpha1.RotationStatus{{Name: "ca", Phase: v1alpha1.RotationSwitching}}
		},
		disruption.Hibernation:  hibernate,
		disruption.Stopped:      func() { hibernate(); ec.Status.Hibernated = true },
		disruption.Restore:      func() { ec.Status.Lock = &v1alpha1.EtcdLock{Kind: "EtcdRestore", Name: "other", UID: "other"} },
		disruption.Migration:    func() { claim("EtcdMigration", "other", false) },
		disruption.Mirror:       func() { claim("EtcdMirror", "other", false) },
		disruption.MirrorSource: func() { claim("EtcdMirror", "other", true) },
		disruption.Split: func() {
			events := v1alpha1.DedicatedEtcd{Resource: "events"}
			tc.Status.DedicatedEtcds = append(tc.Status.DedicatedEtcds, v1alpha1.DedicatedEtcdStatus{DedicatedEtcd: events})
			claim("EtcdMigration", events.Resource.ClusterName(tc.Name), false)
		},
	}
}

func upgradeOf(tc *v1alpha1.TenantCluster) *v1alpha1.UpgradeStatus {
	versions := v1alpha1.UpgradeVersions{Kubernetes: tc.Spec.Version, Etcd: tc.Spec.Etcd.Version}
	return &v1alpha1.UpgradeStatus{Phase: v1alpha1.UpgradeAPIServers, From: versions, To: versions}
}
