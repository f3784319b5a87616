package workload

import (
	"context"
	"errors"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/member"
)

const unresolvedInterval = 10 * time.Second

// reconcileTenant reconciles one etcd of a tenant. It reads from the API server only if the cache shows work to do.
func (r *Reconciler) reconcileTenant(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	t, err := r.readTenant(ctx, r.Client, request.NamespacedName)
	if t == nil {
		return waitForTenant(err)
	}
	if recheck, idle := r.changesNothing(ctx, t); idle {
		return reconcile.Result{RequeueAfter: recheck}, nil
	}
	if t, err = r.readTenant(ctx, r.Direct, request.NamespacedName); t == nil {
		return waitForTenant(err)
	}
	if err := r.readClaims(ctx, t); err != nil {
		return reconcile.Result{}, err
	}
	if t.frozenBy != "" {
		return reconcile.Result{RequeueAfter: unresolvedInterval}, r.rescue(ctx, t)
	}
	if t.Spec.Delete {
		return r.deleteDedicated(ctx, t)
	}
	t.checkRestarts(ctx) // An outdated pod is polled anyway.
	p, dryRunErr := r.decideForTenant(ctx, t)
	o := t.outcome(p)
	err = r.remove(ctx, p.Remove)
	if err != nil && t.Bootstrapping { // The bootstrap ConfigMap may still exist, so a member could start without data.
		o.bootstrapped, o.historyDigest = false, ""
	} else {
		err = errors.Join(err, r.applyAndRestart(ctx, r.Client, t.liveSet, p.Apply, p.Restart))
	}
	return r.reportAndRequeue(ctx, t.Cluster, o, p.Problem.Recheck(), errors.Join(dryRunErr, err))
}

// rescue is all that happens to a frozen etcd. A rollout may end, but none starts, because it would hold back drains.
func (r *Reconciler) rescue(ctx context.Context, t *tenantEtcd) error {
	t.checkRestarts(ctx)
	err := errors.Join(t.DryRunErr, r.restart(ctx, t.liveSet, t.NextRescue()))
	condition := t.FrozenCondition(t.frozenBy, t.upToDate)
	if condition == nil {
		return err
	}
	o := outcome{condition: *condition, rollingOut: t.Cluster.Status.RollingOut && len(t.Outdated()) > 0}
	return errors.Join(err, r.report(ctx, t.Cluster, o))
}

// waitForTenant polls while the tenant or its namespace is not found, because namespaces are not watched.
func waitForTenant(err error) (reconcile.Result, error) {
	if etcdaccess.IsUnresolved(err) {
		return reconcile.Result{RequeueAfter: unresolvedInterval}, nil
	}
	return reconcile.Result{}, err
}

func (t *tenantEtcd) outcome(p etcdset.Plan) outcome {
	return outcome{
		condition: p.Problem.Condition(), rollingOut: len(t.Outdated()) > 0,
		bootstrapped: p.Bootstrapped, historyDigest: p.HistoryDigest,
	}
}

// changesNothing reports whether a reconcile would write nothing, and then when to check again.
func (r *Reconciler) changesNothing(ctx context.Context, t *tenantEtcd) (recheck time.Duration, _ bool) {
	if t.frozenBy != "" {
		mayNeedRescue := slices.ContainsFunc(t.Pods, func(p etcdset.Pod) bool { return p.NeedsResize && !p.Ready })
		return 0, t.FrozenCondition(t.frozenBy, t.upToDate) == nil && len(t.MissingPods()) == 0 && !mayNeedRescue
	}
	p := etcdset.Decide(t.Workload)
	if t.Spec.Delete || p.Preflight != nil || len(p.Remove)+len(t.Outdated())+len(t.MissingPods()) > 0 {
		return 0, false
	}
	for _, o := range p.Apply {
		if !r.applier(r.Client, t.liveSet).IsApplied(ctx, o.(client.Object)) {
			return 0, false
		}
	}
	next := t.Cluster.Status.DeepCopy()
	t.outcome(p).store(next, t.Cluster.Generation, t.Now)
	return p.Problem.Recheck(), equality.Semantic.DeepEqual(next, &t.Cluster.Status)
}

// decideForTenant returns a plan whose Apply includes the preflight pod. The plan is valid even if a dry run fails.
func (r *Reconciler) decideForTenant(ctx context.Context, t *tenantEtcd) (p etcdset.Plan, err error) {
	p = etcdset.Decide(t.Workload)
	if t.DryRunErr != nil || p.Preflight == nil {
		return p, t.DryRunErr
	}
	t.PreflightRefusal, err = member.AdmitPreflight(ctx, r.Client, r.Direct, p.Preflight, t.Replacement.Size)
	if t.PreflightRefusal != "" {
		return etcdset.Decide(t.Workload), nil
	}
	if err == nil {
		p.Apply = append(p.Apply, p.Preflight)
	}
	return p, err
}

// deleteDedicated deletes a dedicated etcd and its volumes once a split is undone. The tenant deletes the EtcdCluster.
func (r *Reconciler) deleteDedicated(ctx context.Context, t *tenantEtcd) (reconcile.Result, error) {
	_, err := member.DeleteCluster(ctx, r.Client, t.StatefulSet, t.objects)
	reason, message := etcdset.DeletedReason, "the members and their volumes are deleted"
	if err != nil || t.StatefulSet != nil || len(t.Pods) > 0 || t.Claims.Count > 0 {
		reason, message = etcdset.ProgressingReason, "deleting the members and their volumes"
	}
	return reconcile.Result{RequeueAfter: deletionInterval}, errors.Join(err, r.reportProblem(ctx, t.Cluster, reason, message))
}
