// Package nodeoperation is the controller of NodeOperations. It cordons nodes and evicts pods itself, and asks the
// controllers of tenants and EtcdClusters for surges and member moves through package drainapi.
package nodeoperation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/backoff"
	"github.com/metapilot/metapilot/internal/node/nodesnapshot"
	"github.com/metapilot/metapilot/operators/internal/watches"
	"github.com/metapilot/metapilot/operators/nodeoperation/plan"
)

const (
	// lingerPeriod is how long reconciles go on after the last operation has ended, to remove its cordons and
	// annotations from nodes, pods and EtcdClusters. The cache may not have shown the latest of them yet.
	lingerPeriod   = 10 * time.Second
	lingerInterval = 2 * time.Second
	conflictRetry  = 200 * time.Millisecond
)

// Reconciler decides for all NodeOperations at once, so every event enqueues the same empty reconcile request.
type Reconciler struct {
	// Client writes, and reads Metapilot's kinds from the manager's cache, which has only the pods of tenants.
	Client client.Client
	// Cluster is a second cache with all nodes, pods, volumes and PodDisruptionBudgets, because a drain moves any pod.
	Cluster client.Reader
	// Direct reads NodeOperations from the API server, because a stale list of moves could let a limit be exceeded.
	Direct   client.Reader
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	// Namespace is the only namespace in which NodeOperations are carried out.
	Namespace string

	lastActive time.Time // when an operation last needed a decision
	// errors holds the failures of the last reconcile's actions, by object UID. They only appear in messages.
	errors map[types.UID]string
}

// SetupWithManager registers the controller. It watches only the operations, and polls while one is unfinished.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	all := func(context.Context, client.Object) []reconcile.Request { return []reconcile.Request{{}} }
	return ctrl.NewControllerManagedBy(m).Named("nodeoperation").WithOptions(backoff.Options(1)).
		Watches(&v1alpha1.NodeOperation{}, handler.EnqueueRequestsFromMapFunc(all), builder.WithPredicates(watches.SpecOrRequest)).
		Complete(r)
}

// Reconcile writes each operation's status first, and only then cordons, annotates and evicts, so no move is untracked.
func (r *Reconciler) Reconcile(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
	o, err := r.observeOperations(ctx)
	if err != nil {
		return retry(err)
	}
	defer func() { recordMetrics(o.Operations) }()
	if slices.ContainsFunc(o.Operations, func(op *v1alpha1.NodeOperation) bool {
		return plan.NeedsDecision(op, o.Replan[op.UID])
	}) {
		r.lastActive = o.Now
	} else if o.Now.Sub(r.lastActive) > lingerPeriod {
		return reconcile.Result{}, nil
	}
	if o.Snapshot, err = nodesnapshot.Read(ctx, r.Cluster, r.Client); err != nil {
		return reconcile.Result{}, err
	}
	p := plan.Decide(o)
	for _, report := range p.Reports {
		if err := r.report(ctx, report); err != nil {
			return retry(err)
		}
	}
	r.errors = r.act(ctx, p)
	return reconcile.Result{RequeueAfter: cmp.Or(p.Recheck, lingerInterval)}, nil
}

func retry(err error) (reconcile.Result, error) {
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return reconcile.Result{RequeueAfter: conflictRetry}, nil
	}
	return reconcile.Result{}, err
}

// observeOperations lists the NodeOperations as input for the plan, and adds or removes their finalizers.
func (r *Reconciler) observeOperations(ctx context.Context) (plan.Observed, error) {
	var list v1alpha1.NodeOperationList
	if err := r.Direct.List(ctx, &list); err != nil {
		return plan.Observed{}, fmt.Errorf("listing NodeOperations: %w", err)
	}
	o := plan.Observed{Now: r.Clock.Now(), Namespace: r.Namespace, Errors: r.errors, Replan: map[types.UID]bool{}}
	var err error
	for i := range list.Items {
		op := &list.Items[i]
		request, _ := fluxmeta.ReconcileAnnotationValue(op.Annotations)
		o.Operations, o.Replan[op.UID] = append(o.Operations, op), request != op.Status.LastHandledReconcileAt
		err = errors.Join(err, r.setFinalizer(ctx, op))
	}
	return o, err
}
