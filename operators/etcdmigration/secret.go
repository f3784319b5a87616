package etcdmigration

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdmigration/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

func secretName(m *v1alpha1.EtcdMigration) string {
	return m.Name + "-migration-" + agentrun.Digest(m.UID)[:8]
}

// observeSecret computes the desired data of the agents' Secret, and records any problem that blocks their pods.
func (r *Reconciler) observeSecret(ctx context.Context, s *state) (err error) {
	if s.secret, err = agentrun.Find[corev1.Secret](ctx, r.Direct, s.key(secretName(s.Migration))); err != nil {
		return err
	}
	if s.inputs, err = agentrun.ReadInputs(ctx, r.Direct, r.Config, s.Migration.Namespace, v1alpha1.BackupStorage{}); err != nil {
		return err
	}
	s.SetupProblem = s.inputs.Problem
	stored := agentrun.Stored(s.secret)
	if s.secretData, err = agentrun.NewFiles(stored, "", s.Now); err != nil {
		return err
	}
	add := func(prefix string, c *plan.Cluster, t etcdaccess.Target) (err error) {
		if c.Object != nil && c.Problem == "" {
			err = noteUnresolved(c, s.secretData.AddCluster(ctx, r.Direct, prefix, t, stored, s.Now))
		}
		if c.Object == nil || c.Problem != "" { // Keep the stored credentials while the current ones cannot be read.
			s.secretData.Add(prefix, stored.Section(prefix))
		}
		return err
	}
	return errors.Join(add(agentrun.SourcePrefix, &s.Source, s.source), add(agentrun.TargetPrefix, &s.Target, s.target))
}

func (r *Reconciler) storeSecret(ctx context.Context, s *state) error {
	// Replace the agent's pod if the Secret's keys change, as it mounts them by name, or if the Secret is new.
	sameFiles := maps.EqualFunc(agentrun.Stored(s.secret), s.secretData, func(_, _ []byte) bool { return true })
	if !sameFiles {
		if err := agentrun.DeletePod(ctx, r.Client, s.pods[plan.AgentRole(s.Migration)], false); err != nil {
			return err
		}
	}
	switch {
	case s.secret == nil:
		s.secret = &corev1.Secret{ObjectMeta: s.meta(secretName(s.Migration), plan.MigrateRole), Data: s.secretData}
		return r.Client.Create(ctx, s.secret, client.FieldOwner(agentrun.FieldManager))
	case maps.EqualFunc(s.secret.Data, s.secretData, bytes.Equal):
		return nil
	}
	s.secret.Data = s.secretData
	return r.Client.Update(ctx, s.secret, client.FieldOwner(agentrun.FieldManager))
}

func (s *state) pullSecrets() ([]*corev1.Secret, []corev1.LocalObjectReference) {
	return s.inputs.PullSecrets(s.meta(secretName(s.Migration), plan.MigrateRole), cmp.Or(s.source.Tenant, s.target.Tenant))
}

func (r *Reconciler) deleteSecrets(ctx context.Context, s *state) error {
	secrets, _ := s.pullSecrets()
	return agentrun.Delete(ctx, r.Client, append(secrets, s.secret)...)
}
