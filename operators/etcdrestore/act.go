package etcdrestore

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// act runs the actions in order, and stops at the first that fails.
func (r *Reconciler) act(ctx context.Context, s *state, p plan.Plan) error {
	for _, action := range p.Actions {
		ctrl.LoggerFrom(ctx).V(1).Info("Taking a step", "action", action.Verb, "ordinal", action.Ordinal)
		if err := r.actions(ctx, s, p, action.Ordinal)[action.Verb](); err != nil {
			return fmt.Errorf("step %s: %w", action.Verb, err)
		}
	}
	return nil
}

func (r *Reconciler) actions(ctx context.Context, s *state, p plan.Plan, ordinal int32) map[plan.Verb]func() error {
	uid := string(s.Restore.UID)
	return map[plan.Verb]func() error{
		plan.AddFinalizer: func() error {
			return r.patch(ctx, s.Restore, func() {
				controllerutil.AddFinalizer(s.Restore, plan.Finalizer)
				metav1.SetMetaDataAnnotation(&s.Restore.ObjectMeta, plan.UIDAnnotation, uid)
			})
		},
		plan.RemoveFinalizer: func() error {
			return r.patch(ctx, s.Restore, func() { controllerutil.RemoveFinalizer(s.Restore, plan.Finalizer) })
		},
		plan.CreatePrepare:      func() error { return r.createPrepare(ctx, s) },
		plan.DeletePrepare:      func() error { return agentrun.DeletePod(ctx, r.Client, s.preparePod, s.Prepare.Overdue) },
		plan.CreateSeed:         func() error { return r.createSeed(ctx, s, ordinal) },
		plan.DeleteSeed:         func() error { return agentrun.DeletePod(ctx, r.Client, s.seedPod, false) },
		plan.CreateKMSCheck:     func() error { return r.createKMSCheck(ctx, s) },
		plan.DeleteKMSCheck:     func() error { return agentrun.DeletePod(ctx, r.Client, s.kmsCheckPod, false) },
		plan.CreatePreflight:    func() error { return r.createPreflight(ctx, s) },
		plan.DeletePreflight:    func() error { return agentrun.DeletePod(ctx, r.Client, s.preflightPod, false) },
		plan.RecordKMSPlugins:   func() error { return r.recordKMSPlugins(ctx, s) },
		plan.DeleteSecrets:      func() error { return r.deleteSecrets(ctx, s) },
		plan.RestoreCredentials: func() error { return r.restoreCredentials(ctx, s, s.Cluster.TenantName()) },
		plan.RestoreTenantCredentials: func() error {
			return r.restoreCredentials(ctx, s, s.Cluster.Status.Serves)
		},
		plan.GenerateCAs: func() error { return r.generateCAs(ctx, s) },
		plan.Lock:        func() error { return r.lock(ctx, s) },
		plan.Unlock:      func() error { return r.unlock(ctx, s, func() {}) },
		plan.HandOver:    func() error { return r.handOver(ctx, s, p.Identity, ordinal) },
		plan.CreateClaim: func() error { return r.createClaim(ctx, s, ordinal) },
		plan.MarkClaim: func() error {
			claim := s.claims[ordinal]
			return r.patch(ctx, claim, func() { metav1.SetMetaDataAnnotation(&claim.ObjectMeta, plan.UIDAnnotation, uid) })
		},
		plan.DeleteClaim:      func() error { return agentrun.Delete(ctx, r.Client, s.claims[ordinal]) },
		plan.ForceDeletePod:   func() error { return agentrun.DeletePod(ctx, r.Client, s.pods[ordinal], true) },
		plan.DeleteConfigMaps: func() error { return r.deleteConfigMaps(ctx, s) },
	}
}

func (r *Reconciler) patch(ctx context.Context, object client.Object, change func()) error {
	return agentrun.Edit(ctx, r.Client, object, func() bool { change(); return true })
}

func (r *Reconciler) create(ctx context.Context, object client.Object) error {
	return r.Client.Create(ctx, object, client.FieldOwner(agentrun.FieldManager))
}

func (r *Reconciler) createPrepare(ctx context.Context, s *state) error {
	secrets, _ := s.pullSecrets()
	if s.tls == nil && s.prepareServes() {
		data, err := agentrun.NewFiles(nil, "", s.Now)
		if err != nil {
			return err
		}
		meta := s.meta(s.Restore.Namespace, secretName(s.Restore), prepareRole)
		secrets = append(secrets, &corev1.Secret{ObjectMeta: meta, Data: data})
	}
	if err := agentrun.Create(ctx, r.Client, secrets...); err != nil {
		return err
	}
	return r.create(ctx, r.newPreparePod(s))
}

func (r *Reconciler) createSeed(ctx context.Context, s *state, ordinal int32) error {
	if secret := s.newSeedSecret(); secret != nil && s.tls != nil {
		if err := r.put(ctx, secret); err != nil {
			return err
		}
	}
	if !s.Restore.Spec.DryRun {
		if err := r.saveLock(ctx, s, s.claims[ordinal]); err != nil {
			return err
		}
	}
	return r.create(ctx, r.newSeedPod(s, ordinal, plan.RevisionFloor(s.Restore.Status)))
}

// newSeedSecret returns the seed pod's copy of the agent's certificates, or nil if it needs none.
func (s *state) newSeedSecret() *corev1.Secret {
	if spec := s.Restore.Spec; spec.Agent == nil && (spec.Backup == nil || s.Names.Namespace == s.Restore.Namespace) {
		return nil
	}
	return &corev1.Secret{ObjectMeta: s.meta(s.Names.Namespace, secretName(s.Restore), seedRole), Data: s.tls}
}

// put creates or replaces a Secret.
func (r *Reconciler) put(ctx context.Context, secret *corev1.Secret) error {
	err := r.create(ctx, secret)
	if apierrors.IsAlreadyExists(err) {
		return r.Client.Update(ctx, secret, client.FieldOwner(agentrun.FieldManager))
	}
	return err
}

func (r *Reconciler) createClaim(ctx context.Context, s *state, ordinal int32) error {
	if s.claims[ordinal] != nil { // The previous claim is still being deleted.
		return nil
	}
	claim, err := newClaim(s, ordinal)
	if err != nil {
		return err
	}
	return r.create(ctx, claim)
}

func (r *Reconciler) deleteSecrets(ctx context.Context, s *state) error {
	if spec := s.Restore.Spec; spec.Backup == nil && spec.Agent == nil && !spec.DryRun {
		return nil
	}
	secrets, _ := s.pullSecrets()
	for _, namespace := range []string{s.Restore.Namespace, s.Restore.Status.Namespace} {
		if namespace != "" {
			secrets = append(secrets, &corev1.Secret{ObjectMeta: s.meta(namespace, secretName(s.Restore), seedRole)})
		}
	}
	if s.servedTenant() != nil {
		secrets = append(secrets, &corev1.Secret{ObjectMeta: s.kmsCheckMeta()})
	}
	return agentrun.Delete(ctx, r.Client, secrets...)
}

func (r *Reconciler) deleteConfigMaps(ctx context.Context, s *state) error {
	named := func(name string) *corev1.ConfigMap {
		return &corev1.ConfigMap{Namespace: s.Names.Namespace, Name: name}
	}
	return agentrun.Delete(ctx, r.Client, named(s.Names.BootstrapConfigMap()), named(s.Names.JoinConfigMap()))
}
