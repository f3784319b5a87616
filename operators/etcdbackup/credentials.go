package etcdbackup

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/tenantgate"
)

// secretData returns the contents of the agent's Secret. Stored certificates are kept while they are fresh.
func (r *Reconciler) secretData(ctx context.Context, s *state) (agentrun.Files, error) {
	stored := agentrun.Stored(s.secret)
	data, err := agentrun.NewFiles(stored, agentrun.BackupAPIPrefix, s.Now)
	if err == nil {
		err = data.AddCluster(ctx, r.credentialsReader(s.target), "", s.target, stored, s.Now)
	}
	if err == nil && s.hasBundle() {
		err = r.addBundle(ctx, s, data)
	}
	return data, err
}

// credentialsReader returns the reader that can see the cluster's Secrets.
func (r *Reconciler) credentialsReader(t etcdaccess.Target) client.Reader {
	if t.Tenant != nil {
		return r.Client
	}
	return r.Direct
}

// keyOwner is the tenant whose CAs and keys belong with the cluster's data, or nil.
func (s *state) keyOwner() *v1alpha1.TenantCluster { return cmp.Or(s.target.Tenant, s.target.Serves) }

// hasBundle reports whether the backup includes the CAs and keys (the bundle), which requires encryption.
func (s *state) hasBundle() bool {
	return s.Backup.Spec.Storage.EncryptionSecretRef != nil && (!s.target.Imported || s.keyOwner() != nil)
}

// addBundle adds the CAs of a standalone cluster, those of a tenant, or both for the target of a tenant's migration.
func (r *Reconciler) addBundle(ctx context.Context, s *state, data agentrun.Files) (err error) {
	var clusterBundle, tenantBundle []byte
	if s.Cluster.Spec.Managed != nil {
		if clusterBundle, err = agentrun.ReadCABundle(ctx, r.Direct, s.target.Cluster); clusterBundle == nil {
			return err
		}
	}
	if t := s.keyOwner(); t != nil {
		key := client.ObjectKey{Namespace: t.Status.Namespace, Name: v1alpha1.CredentialsBundleSecret}
		secret, err := agentrun.Find[corev1.Secret](ctx, tenantgate.Reader(ctx, t, r.Client, r.Direct), key)
		tenantBundle = agentrun.Stored(secret)[v1alpha1.CredentialsBundleKey]
		if len(tenantBundle) == 0 {
			return err // The stored bundle must not be replaced by one without the tenant's keys.
		}
		if err := tenanttrust.CheckNamespace(t, secret); err != nil {
			return fmt.Errorf("status.namespace of TenantCluster %s is %w: %w", t.Name, etcdaccess.ErrInvalid, err)
		}
	}
	bundle := agentrun.JoinBundles(clusterBundle, tenantBundle)
	if tenantBundle != nil {
		s.tenantDigests = map[string]string{v1alpha1.CredentialsDigest(bundle): v1alpha1.CredentialsDigest(tenantBundle)}
	}
	data[v1alpha1.CredentialsBundleKey] = bundle
	return nil
}
