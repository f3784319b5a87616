package etcdops

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// The keys of the age identities and of the public keys in an encryption Secret.
const encryptionKey, recipientKey = "key", "recipient"

// Storage fills the empty fields of a location from an EtcdBackup. It copies the Secrets that are needed into dir,
// which the caller keeps private and removes.
func Storage(
	ctx context.Context, c client.Reader, eb *v1alpha1.EtcdBackup, s agentapi.Storage, dir string,
) (agentapi.Storage, error) {
	stored := eb.Spec.Storage
	s.Prefix = cmp.Or(s.Prefix, stored.Prefix, eb.Namespace+"/"+eb.Spec.ClusterRef.Name)
	if s.KeyFile == "" && stored.EncryptionSecretRef != nil {
		s.KeyFile = filepath.Join(dir, encryptionKey)
		if err := copySecret(ctx, c, eb.Namespace, stored.EncryptionSecretRef.Name, dir, encryptionKey); err != nil {
			// The public keys suffice to list the chains. Reading one then fails with MissingKey.
			s.KeyFile = filepath.Join(dir, recipientKey)
			if copySecret(ctx, c, eb.Namespace, stored.EncryptionSecretRef.Name, dir, recipientKey) != nil {
				return s, err
			}
		}
	}
	switch {
	case s.Dir != "":
		return s, nil
	case stored.S3 == nil:
		return s, fmt.Errorf("EtcdBackup %s is stored on a volume; mount or copy it, and pass its path with --dir", eb.Name)
	}
	s.Bucket, s.Region = cmp.Or(s.Bucket, stored.S3.Bucket), cmp.Or(s.Region, stored.S3.Region)
	s.Endpoint, s.Addressing = cmp.Or(s.Endpoint, stored.S3.Endpoint), cmp.Or(s.Addressing, stored.S3.Addressing)
	if s.CredentialsDir != "" || stored.S3.SecretRef == nil {
		return s, nil
	}
	s.CredentialsDir = dir
	return s, copySecret(ctx, c, eb.Namespace, stored.S3.SecretRef.Name, dir,
		agentapi.AccessKeyIDFile, agentapi.SecretAccessKeyFile, agentapi.SessionTokenFile, agentapi.CAFile)
}

// copySecret writes a file for each of the keys that the Secret has. It must have the first.
func copySecret(ctx context.Context, c client.Reader, namespace, name, dir string, keys ...string) error {
	var secret corev1.Secret
	if err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, &secret); err != nil {
		return fmt.Errorf("reading Secret %s/%s: %w", namespace, name, err)
	}
	if len(secret.Data[keys[0]]) == 0 {
		return fmt.Errorf("the Secret %s/%s lacks the key %q", namespace, name, keys[0])
	}
	for _, key := range keys {
		if value, ok := secret.Data[key]; ok {
			if err := os.WriteFile(filepath.Join(dir, key), value, 0o600); err != nil {
				return err
			}
		}
	}
	return nil
}
