// Package workload runs the StatefulSet and the other objects of every EtcdCluster that is not imported, as package
// etcdset decides. A standalone cluster also gets its certificates here, and a tenant's etcd gets them from its tenant.
// The member list is the job of package etcdcluster.
package workload

import (
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
)

const fieldManager = "master-operator"

// Reconciler runs the workload of EtcdClusters.
type Reconciler struct {
	// Client reads Metapilot's kinds from the manager's cache.
	Client client.Client
	// Direct reads from the API server.
	Direct   client.Reader
	Cache    *etcdcache.Cache
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	Config   plan.Config
	Workers  int
	// Dialer, if set, opens the connections to members.
	Dialer etcdaccess.Dialer

	writes apply.Histories
}

// Reconcile observes, decides, acts and reports for one standalone cluster.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	ec, err := r.standaloneCluster(ctx, request.NamespacedName)
	if ec == nil {
		r.writes.Forget(request.NamespacedName)
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if !ec.DeletionTimestamp.IsZero() {
		return r.finalize(ctx, ec)
	}
	if err := r.setFinalizer(ctx, ec, true); err != nil {
		return reconcile.Result{}, err
	}
	s, err := r.observe(ctx, ec)
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("observing: %w", err)
	}
	result, recheck, actErr := r.decideAndAct(ctx, s)
	return r.reportAndRequeue(ctx, ec, result, recheck, actErr)
}

func (r *Reconciler) decideAndAct(ctx context.Context, s *snapshot) (result outcome, recheck time.Duration, err error) {
	if s.StatefulSet != nil && len(s.conflicts) == 0 {
		etcd := s.StatefulSet.Spec.Template.Spec.Containers[0]
		s.Replacement.Container, s.Replacement.Size = etcd.Name, etcd.Resources
		recheck = s.checkRestarts(ctx)
		result.rollingOut = len(s.Outdated()) > 0
	}
	p := plan.Decide(s.planInput(), r.Config)
	result.condition = p.Condition
	if err = r.removeAndMark(ctx, s, p); err == nil { // No client may get a certificate while a member could still start empty.
		result.bootstrapped, result.historyDigest = p.Bootstrapped, p.HistoryDigest
		err = r.issueAndApply(ctx, s, p)
	}
	return result, podresize.Sooner(recheck, p.Recheck), errors.Join(s.DryRunErr, err)
}

func (r *Reconciler) removeAndMark(ctx context.Context, s *snapshot, p plan.Plan) (errs error) {
	for _, name := range p.MarkInitialized {
		errs = errors.Join(errs, r.markInitialized(ctx, s.secrets[name]))
	}
	return errors.Join(errs, r.remove(ctx, p.Remove))
}

func (r *Reconciler) issueAndApply(ctx context.Context, s *snapshot, p plan.Plan) (errs error) {
	for _, request := range p.Issue {
		if err := r.issue(ctx, s, request); err != nil {
			errs, p.Restart = errors.Join(errs, err), disruption.Step{}
		}
	}
	return errors.Join(errs, r.adoptCertificates(ctx, s), r.applyAndRestart(ctx, r.Cache, s.liveSet, p.Apply, p.Restart))
}

// standaloneCluster returns the EtcdCluster if it has spec.managed, or nil. It bypasses the cache to see status.lock.
func (r *Reconciler) standaloneCluster(ctx context.Context, key client.ObjectKey) (*v1alpha1.EtcdCluster, error) {
	var cached, ec v1alpha1.EtcdCluster
	if err := r.Client.Get(ctx, key, &cached); err != nil || cached.Spec.Managed == nil {
		return nil, err
	}
	if err := r.Direct.Get(ctx, key, &ec); err != nil || ec.Spec.Managed == nil {
		return nil, err
	}
	return &ec, nil
}
