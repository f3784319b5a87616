package etcdbackup

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// apiPrefix marks the keys of the agent's Secret that secure its own API. The others are for etcd.
const apiPrefix = "api-"

var tlsFiles = []string{agentapi.CAFile, agentapi.CertFile, agentapi.KeyFile}

// apiTLS returns the part of the agent's Secret that agentrun.NewTLS made.
func apiTLS(secret map[string][]byte) map[string][]byte {
	data := map[string][]byte{}
	for _, file := range tlsFiles {
		if value := secret[apiPrefix+file]; len(value) > 0 {
			data[file] = value
		}
	}
	return data
}

// secretData returns the contents of the agent's Secret. What is still good in the stored one is kept.
func (r *Reconciler) secretData(ctx context.Context, s *state) (map[string][]byte, error) {
	var stored map[string][]byte
	if s.secret != nil {
		stored = s.secret.Data
	}
	data, err := agentrun.EtcdCredentials(ctx, r.credentialsReader(s.target), s.target, stored, s.Now)
	if err != nil {
		return nil, err
	}
	tls := apiTLS(stored)
	if len(tls) < len(tlsFiles) {
		if tls, err = agentrun.NewTLS(s.Now); err != nil {
			return nil, err
		}
	}
	for file, value := range tls {
		data[apiPrefix+file] = value
	}
	bundle, err := r.bundle(ctx, s)
	if len(bundle) > 0 {
		data[v1alpha1.CredentialsBundleKey] = bundle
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

// bundle returns the cluster's CAs and keys, but only if they will be encrypted.
func (r *Reconciler) bundle(ctx context.Context, s *state) ([]byte, error) {
	switch reader := r.credentialsReader(s.target); {
	case s.Backup.Spec.Storage.EncryptionSecretRef == nil || s.target.Imported:
		return nil, nil
	case s.target.Tenant == nil:
		return agentrun.ReadCABundle(ctx, reader, s.target.Cluster)
	default:
		key := client.ObjectKey{Namespace: s.target.Namespace, Name: v1alpha1.CredentialsBundleSecret}
		secret, err := agentrun.Find[corev1.Secret](ctx, reader, key)
		if secret == nil {
			return nil, err
		}
		return secret.Data[v1alpha1.CredentialsBundleKey], nil
	}
}
