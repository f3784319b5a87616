package nodeoperation

import (
	"context"
	"crypto/sha256"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/controller/backoff"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/internal/nodecache"
)

// followerLabel marks the operations that the Follower has created, and may delete.
const followerLabel = "metapilot.io/follows-drain"

// Follower keeps a NodeOperation in mode Follow for each node that another tool is emptying. It reconciles nodes.
type Follower struct {
	Client    client.Client
	Nodes     *nodecache.Cache
	Namespace string
}

// SetupWithManager registers the controller.
func (f *Follower) SetupWithManager(m ctrl.Manager) error {
	return ctrl.NewControllerManagedBy(m).Named("drainfollower").WithOptions(backoff.Options(1)).
		WatchesRawSource(f.Nodes.Source(&corev1.Node{}, &handler.EnqueueRequestForObject{})).
		Watches(&v1alpha1.NodeOperation{}, handler.EnqueueRequestsFromMapFunc(followedNode)).
		Complete(f)
}

func followedNode(_ context.Context, o client.Object) []reconcile.Request {
	names := o.(*v1alpha1.NodeOperation).Spec.Nodes.Names
	if o.GetLabels()[followerLabel] == "" || len(names) != 1 {
		return nil
	}
	return []reconcile.Request{{Name: names[0]}}
}

// Reconcile creates a node's operation, and deletes it when the node is schedulable again, which cancels it. If the
// node is gone, the operation is deleted only after its moves have finished.
func (f *Follower) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	node, op := &corev1.Node{}, &v1alpha1.NodeOperation{}
	nodeErr := f.Nodes.Get(ctx, request.NamespacedName, node)
	if client.IgnoreNotFound(nodeErr) != nil {
		return reconcile.Result{}, nodeErr
	}
	draining := nodeErr == nil && isBeingEmptied(node)
	switch err := f.Client.Get(ctx, client.ObjectKey{Namespace: f.Namespace, Name: followerName(request.Name)}, op); {
	case apierrors.IsNotFound(err) && draining:
		return reconcile.Result{}, client.IgnoreAlreadyExists(f.Client.Create(ctx, f.operationFor(node)))
	case err != nil:
		return reconcile.Result{}, client.IgnoreNotFound(err)
	case op.Labels[followerLabel] == "" || op.DeletionTimestamp != nil: // It is a user's, or already being deleted.
	case draining && op.Labels[followerLabel] == string(node.UID): // The operation is still needed.
	case nodeErr == nil || len(op.Status.Moves) == 0:
		return reconcile.Result{}, client.IgnoreNotFound(f.Client.Delete(ctx, op, client.Preconditions{UID: &op.UID}))
	}
	return reconcile.Result{}, nil
}

// isBeingEmptied reports whether another tool has cordoned or tainted a node. A plain kubectl cordon counts too.
func isBeingEmptied(node *corev1.Node) bool {
	return (node.Spec.Unschedulable && node.Annotations[drainapi.CordonAnnotation] == "") || nodefit.HasDrainTaint(node)
}

func followerName(node string) string {
	const longestNodeName = 240
	if len(node) > longestNodeName {
		return fmt.Sprintf("follow-%x", sha256.Sum256([]byte(node)))
	}
	return "follow-" + node
}

func (f *Follower) operationFor(node *corev1.Node) *v1alpha1.NodeOperation {
	return &v1alpha1.NodeOperation{
		Namespace: f.Namespace, Name: followerName(node.Name), Labels: map[string]string{followerLabel: string(node.UID)},
		Spec: v1alpha1.NodeOperationSpec{
			Mode: v1alpha1.NodeOperationFollow, Nodes: v1alpha1.NodeSelection{Names: []string{node.Name}},
		},
	}
}
