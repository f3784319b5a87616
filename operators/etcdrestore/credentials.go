package etcdrestore

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

const caValidity = 10 * 365 * 24 * time.Hour

// restoreCredentials passes the bundle to a tenant's controller. With no tenant, it creates the cluster's missing CAs.
func (r *Reconciler) restoreCredentials(ctx context.Context, s *state, tenant string) error {
	data, err := s.prepare.Bundle(ctx)
	if err != nil {
		return fmt.Errorf("fetching the credentials from pod %s: %w", s.preparePod.Name, err)
	}
	if tenant != "" {
		labels := map[string]string{v1alpha1.TenantLabel: tenant, v1alpha1.FleetLabel: s.Cluster.Namespace}
		meta := agentrun.OwnedMeta(s.Restore, plan.LockKind, v1alpha1.RestoredCredentialsSecret(tenant), labels)
		if from := s.Restore.Spec.Backup; from.AllowForeign && !from.UseSourceCredentials && !s.Workload.Exists {
			metav1.SetMetaDataAnnotation(&meta, v1alpha1.OwnCredentialsAnnotation, "true")
		}
		return r.put(ctx, &corev1.Secret{ObjectMeta: meta, Data: map[string][]byte{v1alpha1.CredentialsBundleKey: data}})
	}
	bundle, err := agentrun.ParseCABundle(data)
	if err != nil {
		return err
	}
	if err := r.createCA(ctx, s, s.Names.ClientCASecret(), pki.Pair(bundle.Client)); err != nil {
		return err
	}
	return r.createCA(ctx, s, s.Names.PeerCASecret(), pki.Pair(bundle.Peer))
}

func (r *Reconciler) generateCAs(ctx context.Context, s *state) error {
	for _, name := range []string{s.Names.ClientCASecret(), s.Names.PeerCASecret()} {
		ca, err := pki.NewAuthority(name, s.Now, caValidity)
		if err != nil {
			return err
		}
		if err := r.createCA(ctx, s, name, ca.Pair); err != nil {
			return err
		}
	}
	return nil
}

// createCA never replaces a CA. The Secret has no owner, because it must last as long as the volumes.
func (r *Reconciler) createCA(ctx context.Context, s *state, name string, ca pki.Pair) error {
	labels := map[string]string{v1alpha1.EtcdClusterLabel: s.Cluster.Name, agentrun.NameLabel: "etcd"}
	return agentrun.Create(ctx, r.Client, &corev1.Secret{
		Namespace: s.Names.Namespace, Name: name, Labels: labels, Type: corev1.SecretTypeTLS,
		Data: map[string][]byte{corev1.TLSCertKey: ca.Cert, corev1.TLSPrivateKeyKey: ca.Key}, Immutable: new(true),
	})
}
