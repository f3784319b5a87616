// Package access checks whether RBAC lets the cluster-scaler resize plain workloads, so that a missing RoleBinding is
// reported before an emergency scale-up needs it. The result only affects the status: a resize is always attempted.
package access

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"
	authorizationv1 "k8s.io/api/authorization/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	authorizationclient "k8s.io/client-go/kubernetes/typed/authorization/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
)

const (
	reviewPeriod  = 10 * time.Second
	reviewTimeout = 10 * time.Second
	maxReviewRate = 10 // per second
	// unusedExpiry is well above the interval at which ClusterScalers of plain workloads are reconciled.
	unusedExpiry = 15 * time.Minute

	podsRole      = "cluster-scaler-pods"
	workloadsRole = "cluster-scaler-workloads"
)

// binding stands for the RoleBinding that grants one of the chart's ClusterRoles in a namespace.
type binding struct{ namespace, role string }

// attributes returns a request that the role allows.
func (b binding) attributes() *authorizationv1.ResourceAttributes {
	if b.role == workloadsRole {
		return &authorizationv1.ResourceAttributes{Namespace: b.namespace, Verb: "patch", Group: "apps", Resource: "deployments"}
	}
	return &authorizationv1.ResourceAttributes{Namespace: b.namespace, Verb: "patch", Resource: "pods", Subresource: "resize"}
}

type entry struct {
	missing                bool
	lastUsed, lastReviewed time.Time
}

// Reviewer caches a SelfSubjectAccessReview for each binding that is needed. It is safe for concurrent use.
type Reviewer struct {
	config *rest.Config
	index  target.Index
	added  chan struct{}

	mu      sync.Mutex
	entries map[binding]*entry
}

// NewReviewer returns a Reviewer. It reviews nothing until its Source has been started.
func NewReviewer(config *rest.Config, index target.Index) *Reviewer {
	return &Reviewer{config: config, index: index, added: make(chan struct{}, 1), entries: map[binding]*entry{}}
}

// SetFault sets t.Fault if the RoleBinding that the target needs is missing, unless the target already has a fault. It
// reads only from memory.
func (r *Reviewer) SetFault(cs *v1alpha1.ClusterScaler, t *target.Target) {
	b := binding{cs.Namespace, neededRole(t)}
	if b.role == "" || t.Fault.Reason != "" {
		return
	}
	stalled := apimeta.FindStatusCondition(cs.Status.Conditions, v1alpha1.StalledCondition)
	if r.isMissing(b, stalled != nil && stalled.Reason == target.ReasonPermissionMissing, time.Now()) {
		t.Fault = target.Fault{Reason: target.ReasonPermissionMissing, Message: fmt.Sprintf(
			"the cluster-scaler is not allowed to resize workloads in this namespace, so it cannot rescue them; run "+
				"kubectl --namespace %s create rolebinding %s --clusterrole=metapilot:%[2]s --serviceaccount=%s:cluster-scaler",
			b.namespace, b.role, v1alpha1.SystemNamespace)}
	}
}

// neededRole returns the ClusterRole that resizing the target requires, or "" for a tenant or a dry run. Only mode.up
// is checked, because scale-downs are not applied unless it is Auto either.
func neededRole(t *target.Target) (role string) {
	for i := range t.Components {
		c := &t.Components[i]
		if c.Workload == nil || c.DryRunReason != "" || t.Layers.Of(c.Name).Policy.Up != model.Auto {
			continue
		}
		if c.SizedInTemplate() {
			return workloadsRole // includes podsRole
		}
		role = podsRole
	}
	return role
}

// isMissing returns the cached review result. Until the first review it returns reported, the value in the current
// status, so that a restart of the scaler does not change any status.
func (r *Reviewer) isMissing(b binding, reported bool, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entries[b]
	if e == nil {
		e = &entry{}
		r.entries[b] = e
		select {
		case r.added <- struct{}{}:
		default:
		}
	}
	e.lastUsed = now
	e.missing = e.missing || reported && e.lastReviewed.IsZero()
	return e.missing
}

// due returns the bindings to review: always the new ones, and in a periodic round also the missing ones and the
// granted one with the oldest review. That detects a revoked binding at a cost that does not grow with the fleet.
func (r *Reviewer) due(periodic bool, now time.Time) (due []binding) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var granted []binding
	for b, e := range r.entries {
		switch {
		case now.Sub(e.lastUsed) > unusedExpiry:
			delete(r.entries, b)
		case e.lastReviewed.IsZero(), periodic && e.missing:
			due = append(due, b)
		case periodic:
			granted = append(granted, b)
		}
	}
	if len(granted) == 0 {
		return due
	}
	return append(due, slices.MinFunc(granted, func(a, b binding) int {
		return r.entries[a].lastReviewed.Compare(r.entries[b].lastReviewed)
	}))
}

// record stores the result for a binding that due has returned.
func (r *Reviewer) record(b binding, missing bool, now time.Time) (changed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entries[b]
	changed = e.missing != missing
	e.missing, e.lastReviewed = missing, now
	return changed
}

type requestQueue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// Source returns the source to register with the controller. It enqueues ClusterScalers only when a result changes.
func (r *Reviewer) Source() source.Source {
	return source.Func(func(ctx context.Context, queue requestQueue) error {
		c, err := authorizationclient.NewForConfig(r.config)
		if err == nil {
			go r.run(ctx, c.SelfSubjectAccessReviews(), queue)
		}
		return err
	})
}

func (r *Reviewer) run(ctx context.Context, reviews authorizationclient.SelfSubjectAccessReviewInterface, queue requestQueue) {
	limiter, ticker := rate.NewLimiter(maxReviewRate, 1), time.NewTicker(reviewPeriod)
	defer ticker.Stop()
	for {
		periodic := false
		select {
		case <-ctx.Done():
			return
		case <-r.added:
		case <-ticker.C:
			periodic = true
		}
		for _, b := range r.due(periodic, time.Now()) {
			if limiter.Wait(ctx) != nil {
				return
			}
			if err := r.review(ctx, reviews, b, queue); err != nil {
				ctrl.LoggerFrom(ctx).Error(err, "Access review failed; keeping the last result", "namespace", b.namespace)
				break
			}
		}
	}
}

func (r *Reviewer) review(
	ctx context.Context, reviews authorizationclient.SelfSubjectAccessReviewInterface, b binding, queue requestQueue,
) error {
	ctx, cancel := context.WithTimeout(ctx, reviewTimeout)
	defer cancel()
	spec := authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: b.attributes()}
	review, err := reviews.Create(ctx, &authorizationv1.SelfSubjectAccessReview{Spec: spec}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	changed := r.record(b, !review.Status.Allowed, time.Now())
	if changed {
		for _, cs := range r.index.ForWorkloads(b.namespace) {
			queue.Add(reconcile.Request{NamespacedName: client.ObjectKeyFromObject(cs)})
		}
	}
	return nil
}
