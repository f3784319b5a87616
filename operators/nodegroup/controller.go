// Package nodegroup reconciles NodeGroups: it labels nodes, requests them from Cluster API or an autoscaler, and has
// them drained by NodeOperations. It evicts no pod itself.
package nodegroup

import (
	"context"
	"errors"
	"fmt"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodesnapshot"
	"github.com/metapilot/metapilot/operators/internal/watches"
	"github.com/metapilot/metapilot/operators/nodegroup/plan"
)

// scanInterval is the time between decisions. They depend on every pod, so a watch would trigger them constantly.
const scanInterval = 10 * time.Second

// Reconciler decides for all NodeGroups at once, so every event enqueues the same empty reconcile request.
type Reconciler struct {
	// Client writes, and reads from the manager's cache.
	Client client.Client
	// Direct reads NodeGroups, NodeOperations and Cluster API objects uncached: a stale copy would repeat an action.
	Direct client.Reader
	// Cluster is the cache of all nodes and pods, which Client lacks. It is not used while there is no NodeGroup.
	Cluster  client.Reader
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	// Namespace is the only one in which NodeGroups take effect.
	Namespace string

	usage usageReader
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) (err error) {
	if r.usage.api, err = newMetricsClient(m); err != nil {
		return err
	}
	all := handler.EnqueueRequestsFromMapFunc(func(context.Context, client.Object) []reconcile.Request {
		return []reconcile.Request{{}}
	})
	// One group's errors must not delay the others for longer than a scan.
	retries := workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](time.Second, scanInterval)
	return ctrl.NewControllerManagedBy(m).Named("nodegroup").WithOptions(controller.Options{RateLimiter: retries}).
		Watches(&v1alpha1.NodeGroup{}, all, builder.WithPredicates(watches.SpecOrRequest)).Complete(r)
}

// Reconcile observes the cluster, decides, and then acts and reports for each group.
func (r *Reconciler) Reconcile(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
	var groups v1alpha1.NodeGroupList
	if err := r.Direct.List(ctx, &groups); err != nil {
		return reconcile.Result{}, fmt.Errorf("listing NodeGroups: %w", err)
	}
	forgetDeleted(groups.Items)
	if len(groups.Items) == 0 {
		return reconcile.Result{}, r.removePackingMarks(ctx)
	}
	obs, err := r.observe(ctx, groups.Items)
	if err != nil {
		return reconcile.Result{}, err
	}
	for i, p := range plan.Decide(obs) {
		actErr := r.act(ctx, obs.Groups[i], &p)
		err = errors.Join(err, actErr, r.report(ctx, obs.Groups[i].NodeGroup, p.Status, actErr))
	}
	if err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: scanInterval}, nil
}

func (r *Reconciler) observe(ctx context.Context, groups []v1alpha1.NodeGroup) (obs plan.Observed, err error) {
	obs.Namespace = r.Namespace
	for i := range groups {
		g := plan.Group{NodeGroup: &groups[i]}
		requested, _ := fluxmeta.ReconcileAnnotationValue(g.Annotations)
		g.Retry = requested != g.Status.LastHandledReconcileAt
		if name := plan.DeploymentName(g.NodeGroup); name.Name != "" && g.Namespace == r.Namespace {
			if g.Deployment, err = readDeployment(ctx, r.Direct, name); err != nil {
				g.DeploymentError = explainUnreadable(err)
				if g.DeploymentError == "" {
					return obs, fmt.Errorf("reading MachineDeployment %s: %w", name, err)
				}
			}
		}
		obs.Groups = append(obs.Groups, g)
	}
	var operations v1alpha1.NodeOperationList
	if err := r.Direct.List(ctx, &operations, client.InNamespace(r.Namespace)); err != nil {
		return obs, fmt.Errorf("listing NodeOperations: %w", err)
	}
	var scalers v1alpha1.ClusterScalerList
	if err := r.Client.List(ctx, &scalers, client.UnsafeDisableDeepCopy); err != nil {
		return obs, fmt.Errorf("listing ClusterScalers: %w", err)
	}
	var csiNodes storagev1.CSINodeList
	if err := r.Cluster.List(ctx, &csiNodes, client.UnsafeDisableDeepCopy); err != nil {
		return obs, fmt.Errorf("listing CSINodes: %w", err)
	}
	obs.Operations, obs.Scalers = operations.Items, scalers.Items
	obs.Cluster, err = nodesnapshot.Read(ctx, r.Cluster, r.Client)
	if err != nil {
		return obs, err
	}
	obs.Cluster.CSINodes = nodesnapshot.Pointers(csiNodes.Items)
	obs.Usage = r.usage.read(ctx, r.Clock.Now(), groups, &obs.Cluster)
	obs.Now = r.Clock.Now()
	return obs, nil
}
