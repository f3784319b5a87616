package etcdmigration

import (
	"bytes"
	"context"
	"maps"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdmigration/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// The agents' Secret has the files of their own API without a prefix, and those for the clusters with these.
const sourcePrefix, targetPrefix = "source-", "target-"

func secretName(m *v1alpha1.EtcdMigration) string {
	return m.Name + "-migration-" + agentrun.Digest(m.UID)[:8]
}

// observeSecret finds what the pods need, and what keeps them from being created.
func (r *Reconciler) observeSecret(ctx context.Context, s *state) (err error) {
	if s.secret, err = agentrun.Find[corev1.Secret](ctx, r.Direct, s.key(secretName(s.Migration))); err != nil {
		return err
	}
	if s.inputs, err = agentrun.ReadInputs(ctx, r.Direct, r.Config, s.Migration.Namespace, v1alpha1.BackupStorage{}); err != nil {
		return err
	}
	if s.SetupProblem = s.inputs.Problem; s.secret != nil {
		s.secretData = maps.Clone(s.secret.Data)
	} else if s.secretData, err = agentrun.NewTLS(s.Now); err != nil {
		return err
	}
	if err := r.addCredentials(ctx, s, sourcePrefix, &s.Source, s.source); err != nil {
		return err
	}
	return r.addCredentials(ctx, s, targetPrefix, &s.Target, s.target)
}

func (r *Reconciler) addCredentials(ctx context.Context, s *state, prefix string, c *plan.Cluster, t etcdaccess.Target) error {
	if c.Object == nil || c.Problem != "" {
		return nil
	}
	files, err := agentrun.EtcdCredentials(ctx, r.Direct, t, s.files(prefix), s.Now)
	for name, content := range files {
		s.secretData[prefix+name] = content
	}
	return noteUnresolved(c, err)
}

// files returns the credentials of one cluster.
func (s *state) files(prefix string) map[string][]byte {
	files := map[string][]byte{}
	for key, content := range s.secretData {
		if name, found := strings.CutPrefix(key, prefix); found {
			files[name] = content
		}
	}
	return files
}

func (r *Reconciler) storeSecret(ctx context.Context, s *state) error {
	switch {
	case s.secret == nil:
		// A running agent does not know the new certificate of its API.
		if err := agentrun.DeletePod(ctx, r.Client, s.pods[plan.AgentRole(s.Migration)], false); err != nil {
			return err
		}
		s.secret = &corev1.Secret{ObjectMeta: s.meta(secretName(s.Migration), plan.MigrateRole), Data: s.secretData}
		return r.create(ctx, s.secret)
	case maps.EqualFunc(s.secret.Data, s.secretData, bytes.Equal):
		return nil
	}
	s.secret.Data = s.secretData
	return r.Client.Update(ctx, s.secret, client.FieldOwner(agentrun.FieldManager))
}

func (s *state) pullSecrets() ([]*corev1.Secret, []corev1.LocalObjectReference) {
	return s.inputs.PullSecrets(s.meta(secretName(s.Migration), plan.MigrateRole), s.source.Tenant)
}

func (r *Reconciler) deleteSecrets(ctx context.Context, s *state) error {
	secrets, _ := s.pullSecrets()
	if s.secret != nil {
		secrets = append(secrets, s.secret)
	}
	return each(ctx, secrets, r.delete)
}
