package workload

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/member"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const finalizer = etcdset.DataFinalizer

// InUseReason is the reason of WorkloadReady while the data of a migration's target is kept from deletion.
const InUseReason = etcdset.InUseReason

const deletionInterval, inUseInterval = 2 * time.Second, 5 * time.Second

func deletesData(ec *v1alpha1.EtcdCluster) bool {
	return ec.Spec.Managed.DeletionPolicy == v1alpha1.DeletionPolicyDelete
}

func (r *Reconciler) setFinalizer(ctx context.Context, ec *v1alpha1.EtcdCluster, wanted bool) error {
	return agentrun.Edit(ctx, r.Client, ec, func() bool {
		return wanted && controllerutil.AddFinalizer(ec, finalizer) || !wanted && controllerutil.RemoveFinalizer(ec, finalizer)
	})
}

// finalize deletes all objects of the cluster and waits until they are gone, so that a new cluster of the same name
// finds nothing to adopt.
func (r *Reconciler) finalize(ctx context.Context, ec *v1alpha1.EtcdCluster) (reconcile.Result, error) {
	if deletesData(ec) && controllerutil.ContainsFinalizer(ec, finalizer) {
		gatewayOwner, err := r.userOf(ctx, ec)
		if err != nil {
			return reconcile.Result{}, err
		}
		if gatewayOwner != "" {
			return r.runWhileInUse(ctx, ec, gatewayOwner)
		}
		s, err := r.readObjects(ctx, ec)
		if err != nil {
			return reconcile.Result{}, err
		}
		if len(s.objects) > 0 {
			return reconcile.Result{RequeueAfter: deletionInterval}, r.deleteObjects(ctx, s)
		}
		if err := r.deleteRoutes(ctx, s); err != nil {
			return reconcile.Result{}, err
		}
	}
	return reconcile.Result{}, client.IgnoreNotFound(r.setFinalizer(ctx, ec, false))
}

func (r *Reconciler) deleteObjects(ctx context.Context, s *snapshot) error {
	const message = "waiting for the StatefulSet to scale to 0, and then for its volumes to be deleted"
	if err := r.reportProblem(ctx, s.Cluster, etcdset.DeletingReason, message); err != nil {
		return err
	}
	_, err := member.DeleteCluster(ctx, r.Client, s.StatefulSet, s.objects)
	return err
}

// deleteRoutes deletes the gateway's configuration once the data is gone. Garbage collection may be too late for that.
func (r *Reconciler) deleteRoutes(ctx context.Context, s *snapshot) error {
	routes := &corev1.ConfigMap{}
	if !s.read(ctx, tenantplan.EtcdGatewayName(s.names), routes) {
		return s.readErr
	}
	return client.IgnoreNotFound(r.Client.Delete(ctx, routes, client.Preconditions{UID: &routes.UID}))
}

// tenantServedBy names the tenant that was migrated to ec, or returns "".
func (r *Reconciler) tenantServedBy(ctx context.Context, ec *v1alpha1.EtcdCluster) (string, error) {
	var tenants v1alpha1.TenantClusterList
	err := r.Client.List(ctx, &tenants, client.InNamespace(ec.Namespace), client.UnsafeDisableDeepCopy)
	for i := range tenants.Items {
		if t := &tenants.Items[i]; t.DeletionTimestamp.IsZero() && slices.Contains(etcdcache.TargetsOf(t), ec.Name) {
			return "TenantCluster " + t.Name, nil
		}
	}
	return "", err
}

// userOf names the tenant or the cluster whose clients are routed to ec, or "". If there is one, ec may hold its only data.
func (r *Reconciler) userOf(ctx context.Context, ec *v1alpha1.EtcdCluster) (string, error) {
	if tenant, err := r.tenantServedBy(ctx, ec); tenant != "" || err != nil { // Its gateway outlives its EtcdCluster.
		return tenant, err
	}
	var list v1alpha1.EtcdClusterList
	if err := r.Client.List(ctx, &list, client.InNamespace(ec.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return "", fmt.Errorf("listing EtcdClusters: %w", err)
	}
	isThis := func(b v1alpha1.EtcdGatewayBackend) bool { return b.Cluster == ec.Name }
	for i := range list.Items {
		other := &list.Items[i]
		if g := other.Status.Gateway; g != nil && other.DeletionTimestamp.IsZero() && slices.ContainsFunc(g.Backends, isThis) {
			return "EtcdCluster " + other.Name, nil
		}
	}
	return "", nil
}

// runWhileInUse keeps the members running for the gateway's clients, and reports that the deletion is blocked.
func (r *Reconciler) runWhileInUse(ctx context.Context, ec *v1alpha1.EtcdCluster, gatewayOwner string) (reconcile.Result, error) {
	blocked := etcdset.Problem{Reason: InUseReason, Message: fmt.Sprintf(
		"deletion is blocked, because the gateway of %s uses this cluster. To keep the data, "+
			"set deletionPolicy to Retain and create this EtcdCluster again, which interrupts its clients, or roll back a "+
			"migration whose soak has not ended. "+
			"Deleting %[1]s lets the deletion go on, and this cluster's data is lost", gatewayOwner)}.Condition()
	if controllerutil.ContainsFinalizer(ec, metav1.FinalizerDeleteDependents) { // Garbage collection would delete new objects.
		return r.reportAndRequeue(ctx, ec, outcome{condition: blocked}, inUseInterval, nil)
	}
	s, err := r.observe(ctx, ec)
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("observing: %w", err)
	}
	result, _, actErr := r.decideAndAct(ctx, s)
	if result.condition.Status == metav1.ConditionTrue {
		result.condition = blocked
	} else {
		result.condition.Message += "; " + blocked.Message
	}
	return r.reportAndRequeue(ctx, ec, result, inUseInterval, actErr)
}

func (r *Reconciler) reportProblem(ctx context.Context, ec *v1alpha1.EtcdCluster, reason, message string) error {
	return r.report(ctx, ec, outcome{condition: etcdset.Problem{Reason: reason, Message: message}.Condition()})
}
