package soak

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
	"github.com/metapilot/metapilot/e2e/soak"
	"github.com/metapilot/metapilot/e2e/soak/check"
)

const (
	// pointSlack is how far the backup's time of a write may be from the client's.
	pointSlack = 5 * time.Second
	// survivorLag is how far a healthy member may be behind the others.
	survivorLag = 30 * time.Second
)

// damagedBackup matches the reasons of a refused restore for which no other operation is an excuse.
var damagedBackup = regexp.MustCompile(`BackupCorrupt|BackupTruncated|MissingDelta|WrongKey|ForeignBackup|CredentialsMissing`)

// restore takes all etcds back to the start of the round. If that is refused, as it is during a migration and for a
// time before a split, it tries later points.
func (tc *tenant) restore(ctx context.Context, _ soak.Operation) error {
	point := tc.fleet.roundStart
	keepUntil := point.Add(-timeout.Scale(pointSlack))
	if err := retry(ctx, "the restore", func() error {
		dropFrom := point.Add(timeout.Scale(pointSlack))
		if err := pause(ctx, time.Until(dropFrom.Add(10*time.Second))); err != nil { // So that there are writes to drop.
			return err
		}
		window := tc.checker.BeginRestore(keepUntil)
		changed, err := tc.tryRestore(ctx, tc.Name, "--all", "--time="+point.UTC().Format(time.RFC3339))
		switch {
		case err == nil:
			window.EndAt(dropFrom)
		case changed || ctx.Err() != nil:
			window.End()
		default:
			window.Cancel()
		}
		point = time.Now()
		return err
	}); err != nil {
		return err
	}
	return tc.undoMistakes(ctx) // The restore may have brought one back.
}

// tryRestore runs metapilot etcd restore, and waits until all EtcdRestores that it has created have ended. The CLI
// does not wait itself, because it would return at a stall that passes.
func (tc *tenant) tryRestore(ctx context.Context, args ...string) (changed bool, err error) {
	earlier, err := tc.restores(ctx, nil)
	if err != nil {
		return false, err
	}
	failure := tc.tryMetapilot(ctx, append([]string{"etcd", "restore", "--yes", "--wait=false"}, args...)...)
	err = retry(ctx, "the EtcdRestores", func() error {
		created, err := tc.restores(ctx, earlier)
		if err != nil {
			return err
		}
		var failed error
		for _, r := range created {
			state := fmt.Errorf("EtcdRestore %s is %s: %s", r.Name, r.Status.Phase, describe(r.Status.Conditions))
			switch r.Status.Phase {
			case v1alpha1.RestoreSucceeded:
				changed = true
			case v1alpha1.RestoreFailed: // It has not changed the data.
				failed = errors.Join(failed, state)
			default:
				return state
			}
		}
		if failed != nil {
			tc.fleet.logf("%v", failed)
		}
		failure = errors.Join(failure, failed)
		return nil
	})
	if err = errors.Join(err, failure); err != nil && damagedBackup.MatchString(err.Error()) {
		return changed, check.Violated(operationsEnd, "the backup cannot be restored: %v", err)
	}
	return changed, err
}

// restores returns the EtcdRestores of the CLI that change data, except for known ones. Migrations create others.
func (tc *tenant) restores(ctx context.Context, known []v1alpha1.EtcdRestore) ([]v1alpha1.EtcdRestore, error) {
	list, err := get[v1alpha1.EtcdRestoreList](ctx, tc, "etcdrestores")
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(list.Items, func(r v1alpha1.EtcdRestore) bool {
		return r.Spec.DryRun || r.GenerateName == "" || len(r.OwnerReferences) > 0 ||
			slices.ContainsFunc(known, func(k v1alpha1.EtcdRestore) bool { return k.UID == r.UID })
	}), nil
}

// loseVolume deletes the volume of one member, which is replaced without anyone's help.
func (tc *tenant) loseVolume(ctx context.Context, o soak.Operation) error {
	member, _ := strconv.Atoi(o.Variant)
	name, err := tc.awaitHealthyEtcd(ctx)
	if err != nil {
		return err
	}
	return tc.deleteVolumes(ctx, name, member)
}

func (tc *tenant) loseQuorum(ctx context.Context, _ soak.Operation) error {
	name, err := tc.awaitHealthyEtcd(ctx)
	if err != nil {
		return err
	}
	defer tc.checker.BeginRestore(time.Now().Add(-timeout.Scale(survivorLag))).End()
	return steps(
		func() error { return tc.deleteVolumes(ctx, name, 0, 1) },
		func() error {
			return tc.followRestoreRemedy(ctx, v1alpha1.QuorumLostReason, "spec.survivor", name, "--survivor")
		},
	)
}

// loseData deletes all volumes of the main etcd. What was written before the last snapshot must come back.
func (tc *tenant) loseData(ctx context.Context, _ soak.Operation) error {
	name, err := tc.awaitHealthyEtcd(ctx)
	if err != nil {
		return err
	}
	keepUntil := time.Now().Add(-timeout.Scale(pointSlack))
	if err := tc.metapilot(ctx, "etcd", "backup", name); err != nil {
		return err
	}
	defer tc.checker.BeginRestore(keepUntil).End()
	return steps(
		func() error { return tc.deleteVolumes(ctx, name, 0, 1, 2) },
		func() error { return tc.followRestoreRemedy(ctx, v1alpha1.DataLostReason, "EtcdRestore", name) },
	)
}

// followRestoreRemedy waits until the tenant is stalled for a reason with a remedy, and restores it.
func (tc *tenant) followRestoreRemedy(ctx context.Context, reason, remedy string, args ...string) error {
	if err := tc.await(ctx, fmt.Sprintf("Stalled with %s and %q", reason, remedy), func(t *v1alpha1.TenantCluster) bool {
		c := stalled(t.Status.Conditions)
		return c.Reason == reason && strings.Contains(c.Message, remedy)
	}); err != nil {
		return err
	}
	if err := retry(ctx, "the restore", func() error { _, err := tc.tryRestore(ctx, args...); return err }); err != nil {
		return err
	}
	return tc.undoMistakes(ctx)
}

// awaitHealthyEtcd returns the name of the EtcdCluster that has the main data, once it tolerates the loss of a member.
func (tc *tenant) awaitHealthyEtcd(ctx context.Context) (name string, err error) {
	err = retry(ctx, "three healthy members", func() error {
		t, err := tc.object(ctx)
		if err != nil {
			return err
		}
		name = t.ServingEtcdCluster("")
		return tc.membersHealthy(ctx, name)
	})
	return name, err
}

// deleteVolumes deletes the claims and the pods of members. It is not repeated, which could hit their successors.
func (tc *tenant) deleteVolumes(ctx context.Context, etcd string, members ...int) error {
	namespace, statefulSet := tc.Namespace, etcd
	if etcd == tc.Name {
		namespace, statefulSet = tc.Home, "etcd"
	}
	var claims, pods []string
	for _, member := range members {
		claims = append(claims, fmt.Sprintf("persistentvolumeclaim/data-%s-%d", statefulSet, member))
		pods = append(pods, fmt.Sprintf("pod/%s-%d", statefulSet, member))
	}
	_, err := tc.TryKubectl(ctx, slices.Concat(
		[]string{"--namespace", namespace, "delete", "--wait=false", "--grace-period=1", "--ignore-not-found"}, claims, pods)...)
	if err != nil {
		return err
	}
	return pause(ctx, 10*time.Second) // Until then, the status may be that from before.
}
