// Package tenantrotation does the part of a rotation that happens inside a tenant: it rewrites encrypted objects, and
// finds the nodes and tokens that still depend on an old CA or key. The tenant controller reads its progress from a
// ConfigMap, and advances the phases.
package tenantrotation

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/backoff"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
	"github.com/metapilot/metapilot/operators/internal/watches"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

const (
	fieldManager = "master-operator"
	// pageSize is the number of objects that are listed, or rewritten, at a time.
	pageSize = 250
	// taskTimeout bounds the requests to a tenant for one rotation in one reconcile.
	taskTimeout = 2 * time.Minute

	pagePause  = 100 * time.Millisecond
	nodePeriod = 20 * time.Second
	// idlePeriod is the time between searches for token Secrets, which are expensive, and checks for lost progress.
	idlePeriod = time.Minute
)

// Reconciler works inside the tenants that have a rotation in the phase Rewriting or WaitingForClients.
type Reconciler struct {
	Client  client.Client // reads from the cache
	Direct  client.Reader
	Workers int
	// Dialer replaces the network dialer, if it is set.
	Dialer tenantaccess.Dialer
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	phaseChanged := watches.Changes(func(o client.Object) any { return activeRotations(o) })
	isActive := predicate.NewPredicateFuncs(func(o client.Object) bool { return len(activeRotations(o)) > 0 })
	gate := &shard.Gate{}
	return ctrl.NewControllerManagedBy(m).Named("tenantrotation").WatchesRawSource(gate).
		For(&v1alpha1.TenantCluster{}, builder.WithPredicates(isActive, phaseChanged)).
		WithOptions(backoff.Options(r.Workers)).Complete(gate.Wrap(r))
}

// activeRotations returns the rotations that need work inside the tenant now, without their messages.
func activeRotations(o client.Object) (active []v1alpha1.RotationStatus) {
	tc, ok := o.(*v1alpha1.TenantCluster)
	if !ok || !tc.DeletionTimestamp.IsZero() || !tc.Awake() {
		return nil
	}
	for _, s := range tc.Status.Rotations {
		if s.Phase == v1alpha1.RotationRewriting || s.Phase == v1alpha1.RotationWaitingForClients {
			s.Message = ""
			active = append(active, s)
		}
	}
	return active
}

// Reconcile takes one bounded step for each rotation of a tenant, and stores its progress.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	tc := &v1alpha1.TenantCluster{}
	if err := r.Client.Get(ctx, request.NamespacedName, tc); err != nil || len(activeRotations(tc)) == 0 {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	tenant, err := tenantaccess.Connect(ctx, r.Client, tc, tenantaccess.Admin, tenantaccess.WithDialer(r.Dialer), tenantaccess.Bulk)
	if err != nil {
		return reconcile.Result{}, err
	}
	defer tenant.Close()
	k, stored, err := r.observe(ctx, tc)
	if err != nil {
		return reconcile.Result{}, err
	}
	wait := idlePeriod
	for _, rotation := range activeRotations(tc) {
		progress := k.Progress(rotation.Name, stored.Data)
		if progress.Done || k.Rotation(rotation.Name).Phase != rotation.Phase {
			continue
		}
		wait = min(wait, work(ctx, tenant, k, rotation.Name, &progress))
		if err := r.store(ctx, stored, rotation.Name, progress); err != nil {
			return reconcile.Result{}, err
		}
	}
	return reconcile.Result{RequeueAfter: wait}, nil
}

// observe returns the keyring, and the ConfigMap with the progress, which may not exist yet.
func (r *Reconciler) observe(ctx context.Context, tc *v1alpha1.TenantCluster) (*keyring.Keyring, *corev1.ConfigMap, error) {
	secret, key := &corev1.Secret{}, client.ObjectKey{Namespace: tc.Status.Namespace, Name: v1alpha1.KeyringSecret}
	if err := r.Client.Get(ctx, key, secret); err != nil {
		return nil, nil, fmt.Errorf("reading Secret %s: %w", key, err)
	}
	k, err := keyring.Parse(secret.Data)
	if err != nil {
		return nil, nil, fmt.Errorf("reading Secret %s: %w", key, err)
	}
	stored := &corev1.ConfigMap{Namespace: key.Namespace, Name: keyring.ProgressConfigMap}
	err = r.Direct.Get(ctx, client.ObjectKeyFromObject(stored), stored)
	stored.Labels, stored.Annotations = plan.Labels(tc), plan.KeepAnnotations()
	return k, stored, client.IgnoreNotFound(err)
}

// work takes one step of a rotation and returns the delay until the next. Errors are reported in p.Message.
func work(
	ctx context.Context, tenant *tenantaccess.Connection, k *keyring.Keyring, name v1alpha1.Credential, p *keyring.Progress,
) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, taskTimeout)
	defer cancel()
	task, wait := rewritePage, pagePause
	if name == v1alpha1.CredentialCA {
		task, wait = checkNodes, nodePeriod
	}
	if name == v1alpha1.CredentialServiceAccount {
		task, wait = checkTokens, idlePeriod
	}
	if err := task(ctx, tenant, k, p); err != nil {
		p.Message = fmt.Sprintf("retrying after an error in the tenant: %.500s", err)
		return nodePeriod
	}
	return wait
}

func (r *Reconciler) store(ctx context.Context, stored *corev1.ConfigMap, name v1alpha1.Credential, p keyring.Progress) error {
	raw, err := json.Marshal(p)
	if err != nil || stored.Data[string(name)] == string(raw) {
		return err
	}
	if stored.Data == nil {
		stored.Data = map[string]string{}
	}
	stored.Data[string(name)] = string(raw)
	if stored.ResourceVersion == "" {
		return r.Client.Create(ctx, stored, client.FieldOwner(fieldManager))
	}
	return r.Client.Update(ctx, stored, client.FieldOwner(fieldManager))
}
