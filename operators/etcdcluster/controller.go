// Package etcdcluster is the controller of EtcdClusters. It reports their state, changes their members, and keeps their
// databases and volumes in order. The StatefulSet is the job of package workload.
package etcdcluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/member"
)

const (
	defaultInterval = 30 * time.Second
	// defaultWorkers allows for workers that wait for a defragmentation.
	defaultWorkers = 16
	// conflictRetry is the delay after a conflict, in which the cache can catch up.
	conflictRetry = 200 * time.Millisecond
)

// Reconciler reconciles EtcdClusters.
type Reconciler struct {
	// Client reads from the manager's cache, which holds the objects of tenants.
	Client client.Client
	// Cache holds the objects of standalone clusters.
	Cache *etcdcache.Cache
	// Direct reads from the API server.
	Direct   client.Reader
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	// Workers is the number of clusters that are reconciled at the same time. Defaults to 16.
	Workers int
	// Interval is how often a healthy cluster is probed. Defaults to 30 seconds.
	Interval time.Duration
	// Dialer optionally replaces the network dialer for connections to etcd.
	Dialer etcdaccess.Dialer

	// peerURL optionally replaces the peer URLs, which etcd dials itself, with addresses that need no cluster DNS.
	peerURL func(etcdnames.Cluster, int32) string
	states  sync.Map // client.ObjectKey -> *state
}

// Reconcile observes a cluster, stores its status, and then takes one step.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	ec := &v1alpha1.EtcdCluster{}
	if err := r.Client.Get(ctx, request.NamespacedName, ec); client.IgnoreNotFound(err) != nil {
		return reconcile.Result{}, err
	} else if err != nil || etcdset.IsBeingRemoved(ec) {
		r.forget(request.NamespacedName)
		return reconcile.Result{}, nil
	}
	s := &session{Reconciler: r, cluster: ec, state: r.stateOf(ec)}
	return prober.Observe(ctx, func(ctx context.Context) prober.Step {
		p, err := s.decide(ctx)
		if err != nil {
			return prober.Done(reconcile.Result{}, fmt.Errorf("observing: %w", err))
		}
		return func(ctx context.Context) (reconcile.Result, error) { return s.reportAndAct(ctx, p) }
	})
}

func (s *session) reportAndAct(ctx context.Context, p plan.Plan) (reconcile.Result, error) {
	if err := s.report(ctx, p); apierrors.IsConflict(err) {
		return reconcile.Result{RequeueAfter: conflictRetry}, nil
	} else if err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if err := s.saveLoss(ctx, p); err != nil { // This must not hold up repairs.
		ctrl.LoggerFrom(ctx).Error(err, "Failed to update an annotation of the claims", "annotation", lossAnnotation)
	}
	if len(p.Actions) == 0 {
		s.state.history.RefusedSince, s.state.history.RejectedSince = time.Time{}, time.Time{}
	}
	interval := cmp.Or(s.Interval, defaultInterval)
	if p.AtRest { // The cluster is healthy and there is nothing to do, so only poll it.
		s.state.history.LastError = ""
		r, key, cached := s.Reconciler, client.ObjectKeyFromObject(s.cluster), s.state
		return prober.PollWhileUnchanged(ctx, interval, func(ctx context.Context) bool { return r.pollAndReport(ctx, key, cached) }), nil
	}
	return reconcile.Result{RequeueAfter: min(interval, max(p.Recheck, s.act(ctx, p)))}, nil
}

// pollAndReport is the periodic check of a healthy cluster. It updates status and metrics; false requests a full reconcile.
func (r *Reconciler) pollAndReport(ctx context.Context, key client.ObjectKey, cached *state) bool {
	s := &session{Reconciler: r, cluster: &v1alpha1.EtcdCluster{}, state: cached}
	if err := r.Client.Get(ctx, key, s.cluster); err != nil || s.cluster.UID != cached.uid {
		return false
	}
	o, err := s.observe(ctx)
	if err != nil || s.hasWorkload() && !s.hasSameClaims(ctx) {
		return false
	}
	if s.hasWorkload() {
		o.Workload = cached.workload
	}
	p := s.probeAndDecide(ctx, o)
	return p.AtRest && s.report(ctx, p) == nil
}

func (s *session) hasWorkload() bool { return !s.target.Imported && s.target.Name != "" }

// session is one reconcile of one cluster.
type session struct {
	*Reconciler

	cluster *v1alpha1.EtcdCluster
	state   *state
	target  etcdaccess.Target
	access  member.Access
	// claims are those that this reconcile has read, except for deleted ones.
	claims []*corev1.PersistentVolumeClaim
}

// decide observes the cluster and returns the plan. It uses the remembered pods and claims only to confirm that the
// cluster is still healthy with nothing to do (AtRest). Any other plan is based on fresh reads from the API server.
func (s *session) decide(ctx context.Context) (plan.Plan, error) {
	o, err := s.observe(ctx)
	if err != nil {
		return plan.Plan{}, err
	}
	if !s.hasWorkload() {
		return s.probeAndDecide(ctx, o), nil
	}
	if s.hasSamePods(ctx) && s.hasSameClaims(ctx) {
		o.Workload = s.state.workload
		if p := s.probeAndDecide(ctx, o); p.AtRest {
			return p, nil
		}
	}
	s.state.workloadRead = time.Time{}
	if o.Workload, err = s.readWorkload(ctx); err != nil {
		return plan.Plan{}, err
	}
	s.recoverLoss(&o.Cluster.Status)
	p := s.probeAndDecide(ctx, o)
	if p.AtRest && !slices.ContainsFunc(s.claims, hasSavedLoss) {
		s.state.workload, s.state.workloadRead = o.Workload, o.Now
	}
	return p, nil
}
