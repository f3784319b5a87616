package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// startingTenants is how many tenants are set up at a time. The operator polls those that are not Ready, so more of
// them would only take CPU from the others.
const startingTenants = 24

// populate returns once every object is Ready. The other two programs start last, so that the set-up has the CPU.
func (r *rig) populate(ctx context.Context) error {
	if err := errors.Join(r.awaitNodes(ctx), r.startProgram(operatorName, "--etcd-agent-image=example.org/etcd-agent")); err != nil {
		return err
	}
	progress("creating %d simulated tenants", r.tenants)
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(startingTenants)
	for i := 0; i < r.tenants && groupCtx.Err() == nil; i++ {
		if i > 0 && i%100 == 0 {
			progress("created %d", i)
		}
		group.Go(func() error { return r.createTenant(groupCtx, i) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	caFile := filepath.Join(r.workDir, "kubelet-ca.crt")
	err := errors.Join(os.WriteFile(caFile, r.sim.nodeCA.Cert, 0o644),
		r.startProgram(scalerName, "--kubelet-ca-file="+caFile), r.startProgram(recommenderName))
	if err != nil {
		return err
	}
	progress("waiting for backups, inspections, ClusterScalers and WorkloadProfiles")
	for i := range r.tenants {
		if err := r.awaitCompanions(ctx, i); err != nil {
			return err
		}
	}
	return nil
}

func (r *rig) awaitNodes(ctx context.Context) error {
	for i := range nodeCount(r.tenants) {
		if err := r.awaitReady(ctx, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: nodeName(i)}}); err != nil {
			return err
		}
	}
	return nil
}

func (r *rig) createTenant(ctx context.Context, i int) error {
	if err := r.plane.createAll(ctx, tenantManifest(i)); err != nil {
		return err
	}
	if err := r.awaitReady(ctx, &v1alpha1.TenantCluster{ObjectMeta: tenantMeta(i)}); err != nil {
		return err
	}
	for _, object := range newCompanions(i) {
		if err := r.plane.Create(ctx, object); err != nil {
			return err
		}
	}
	return nil
}

func (r *rig) awaitCompanions(ctx context.Context, i int) error {
	var tc v1alpha1.TenantCluster
	if err := r.cache.Get(ctx, tenantKey(i), &tc); err != nil {
		return err
	}
	objects := append(newCompanions(i), &tc, &v1alpha1.EtcdCluster{ObjectMeta: tenantMeta(i)})
	for _, name := range components {
		objects = append(objects, &v1alpha1.WorkloadProfile{ObjectMeta: metav1.ObjectMeta{Namespace: tc.Status.Namespace, Name: name}})
	}
	for _, object := range objects {
		if err := r.awaitReady(ctx, object); err != nil {
			return err
		}
	}
	return nil
}

func (r *rig) awaitReady(ctx context.Context, object client.Object) error {
	key, problem := client.ObjectKeyFromObject(object), ""
	err := wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, r.stall, true, func(ctx context.Context) (bool, error) {
		if err := r.cache.Get(ctx, key, object); err != nil {
			problem = err.Error()
			return false, client.IgnoreNotFound(err)
		}
		problem = notReady(object)
		return problem == "", nil
	})
	if err != nil {
		return fmt.Errorf("waiting for %T %s: %s: %w", object, key, problem, err)
	}
	return nil
}

// notReady returns why an object is not Ready, or an empty string.
func notReady(object client.Object) string {
	var conditions []metav1.Condition
	switch o := object.(type) {
	case *corev1.Node:
		for _, c := range o.Status.Conditions {
			conditions = append(conditions, metav1.Condition{Type: string(c.Type), Status: metav1.ConditionStatus(c.Status)})
		}
	case *v1alpha1.WorkloadProfile: // It takes hours of samples to become Ready.
		if len(o.Status.Conditions) > 0 {
			return ""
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
