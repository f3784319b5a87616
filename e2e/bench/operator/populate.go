package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// maxStartingTenants is how many tenants are created at a time. The operator polls each tenant that is not Ready, so a
// higher number would only slow down the others.
const maxStartingTenants = 24

// populate starts the controllers, creates the fleet, and returns once every object is Ready. The scaler and the
// recommender start last, so that they take no CPU from the creation of the tenants.
func (r *benchRun) populate(ctx context.Context) error {
	if err := r.startProgram(operatorName); err != nil {
		return err
	}
	if !r.restored {
		if err := r.createFleet(ctx); err != nil {
			return err
		}
	}
	err := errors.Join(os.WriteFile(r.kubeletCAFile(), r.sim.nodeCA.Cert, 0o644),
		r.startProgram(scalerName), r.startProgram(recommenderName))
	if err != nil {
		return err
	}
	return r.awaitFleet(ctx)
}

func (r *benchRun) kubeletCAFile() string { return filepath.Join(r.workDir, "kubelet-ca.crt") }

func (r *benchRun) createFleet(ctx context.Context) error {
	if err := r.metaCluster.createShared(ctx, r.tenants); err != nil {
		return err
	}
	for i := range nodeCount(r.tenants) {
		if err := r.awaitReady(ctx, &corev1.Node{Name: nodeName(i)}); err != nil {
			return err
		}
	}
	log.Printf("creating %d simulated tenants", r.tenants)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxStartingTenants)
	for i := 0; i < r.tenants && ctx.Err() == nil; i++ {
		if i > 0 && i%100 == 0 {
			log.Printf("created %d", i)
		}
		group.Go(func() error { return r.createTenant(ctx, i) })
	}
	return group.Wait()
}

func (r *benchRun) createTenant(ctx context.Context, i int) error {
	if err := r.metaCluster.CreateManifests(ctx, tenantManifest(i)); err != nil {
		return err
	}
	if err := r.awaitReady(ctx, &v1alpha1.TenantCluster{ObjectMeta: tenantMeta(i)}); err != nil {
		return err
	}
	for _, object := range newBackupInspectionAndScaler(i) {
		if err := r.metaCluster.Create(ctx, object); err != nil {
			return err
		}
	}
	return nil
}

// awaitFleet waits until every tenant is set up. It fails if none completes its set-up for the stall timeout.
func (r *benchRun) awaitFleet(ctx context.Context) error {
	pending := make([]int, r.tenants)
	for i := range pending {
		pending[i] = i
	}
	var lastProgress, lastReport time.Time
	return wait.PollUntilContextCancel(ctx, 2*time.Second, true, func(ctx context.Context) (bool, error) {
		before := len(pending)
		pending = slices.DeleteFunc(pending, func(i int) bool { return r.checkTenant(ctx, i) == nil })
		if len(pending) == 0 {
			return true, nil
		}
		if len(pending) < before || lastProgress.IsZero() {
			lastProgress = time.Now()
		}
		state := fmt.Sprintf("waiting for %d tenants, such as %s: %v", len(pending), tenantName(pending[0]), r.checkTenant(ctx, pending[0]))
		if time.Since(lastProgress) > r.stall {
			return false, errors.New("timed out " + state)
		}
		if time.Since(lastReport) > time.Minute {
			lastReport = time.Now()
			log.Printf("%s", state)
		}
		return false, nil
	})
}

// checkTenant returns why a tenant's set-up is incomplete, or nil. It also requires that the controllers have contacted
// the tenant, because Ready conditions may come from a restored snapshot.
func (r *benchRun) checkTenant(ctx context.Context, i int) error {
	switch t := &r.sim.tenants[i]; {
	case !t.probedByOperator.Load() || t.agent.Load() == nil:
		return errors.New("the operator has not probed its API server and its backup agent")
	case !t.inspected.Load() && !r.restored: // After a restore, the next inspection may be an interval away.
		return errors.New("its etcd has not been inspected")
	case !t.probedByScaler.Load():
		return errors.New("the cluster-scaler has not probed it")
	}
	tc := &v1alpha1.TenantCluster{ObjectMeta: tenantMeta(i)}
	for _, object := range append(newBackupInspectionAndScaler(i), tc, &v1alpha1.EtcdCluster{ObjectMeta: tenantMeta(i)}) {
		if err := r.checkReady(ctx, object); err != nil {
			return err
		}
	}
	var profiles v1alpha1.WorkloadProfileList
	if err := r.cache.List(ctx, &profiles, client.InNamespace(tc.Status.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	if len(profiles.Items) < len(components) {
		return fmt.Errorf("only %d WorkloadProfiles exist", len(profiles.Items))
	}
	// A profile becomes Ready about three minutes after its containers have started, with the first CPU sample that counts.
	for i := range profiles.Items {
		if reason := notReadyReason(&profiles.Items[i]); reason != "" {
			return fmt.Errorf("WorkloadProfile %s is not Ready: %s", profiles.Items[i].Name, reason)
		}
	}
	return nil
}

func (r *benchRun) awaitReady(ctx context.Context, object client.Object) error {
	var lastErr error
	err := wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, r.stall, true, func(ctx context.Context) (bool, error) {
		lastErr = r.checkReady(ctx, object)
		return lastErr == nil, nil
	})
	return errors.Join(err, lastErr)
}

// checkReady reads an object from the cache, and returns an error unless it is Ready.
func (r *benchRun) checkReady(ctx context.Context, object client.Object) error {
	if err := r.cache.Get(ctx, client.ObjectKeyFromObject(object), object); err != nil {
		return err
	}
	if reason := notReadyReason(object); reason != "" {
		return fmt.Errorf("%T %s is not Ready: %s", object, object.GetName(), reason)
	}
	return nil
}

// notReadyReason returns why an object is not Ready, or an empty string.
func notReadyReason(object client.Object) string {
	var conditions []metav1.Condition
	switch o := object.(type) {
	case *corev1.Node:
		for _, c := range o.Status.Conditions {
			conditions = append(conditions, metav1.Condition{Type: string(c.Type), Status: metav1.ConditionStatus(c.Status)})
		}
	case interface{ GetConditions() []metav1.Condition }:
		conditions = o.GetConditions()
	}
	switch ready := apimeta.FindStatusCondition(conditions, v1alpha1.ReadyCondition); {
	case ready == nil:
		return "it has no Ready condition"
	case ready.Status != metav1.ConditionTrue:
		return ready.Reason + ": " + ready.Message
	}
	return ""
}
