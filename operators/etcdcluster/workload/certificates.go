package workload

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
)

// endpointsKey in the client Secret holds the URL of the client Service.
const endpointsKey = "endpoints"

func (s *snapshot) readCertificates() {
	s.observed.Certificates = map[string]plan.Certificate{}
	for _, name := range plan.CASecrets(s.Cluster) {
		s.readCertificate(name, name)
	}
	for _, leaf := range plan.Leaves(s.Cluster) {
		s.readCertificate(leaf.Secret, leaf.Signer)
	}
}

// readCertificate verifies a Secret against its signer. A CA is its own signer.
func (s *snapshot) readCertificate(name, signer string) {
	secret := s.secrets[name]
	if secret == nil {
		return
	}
	c := plan.Certificate{Uninitialized: secret.Annotations[plan.UninitializedAnnotation] != ""}
	pair, err := tls.X509KeyPair(secret.Data[corev1.TLSCertKey], secret.Data[corev1.TLSPrivateKeyKey])
	switch {
	case err != nil: // The error is recorded below.
	case s.Now.After(pair.Leaf.NotAfter):
		err = fmt.Errorf("it expired at %s", pair.Leaf.NotAfter.UTC().Format(time.RFC3339))
	default:
		c.NotBefore, c.NotAfter = pair.Leaf.NotBefore, pair.Leaf.NotAfter
		err = s.verify(secret, signer)
	}
	if err != nil {
		c.Invalid = err.Error()
	}
	s.observed.Certificates[name] = c
}

func (s *snapshot) verify(secret *corev1.Secret, signer string) error {
	ca, err := s.parseCA(signer)
	switch {
	case err != nil || secret.Name == signer:
		return err
	case !bytes.Equal(secret.Data[etcdaccess.CAKey], ca.Cert):
		return errors.New("ca.crt is not the certificate of its CA")
	}
	return ca.Check(secret.Data[corev1.TLSCertKey], s.Now)
}

func (s *snapshot) parseCA(name string) (*pki.Authority, error) {
	secret := s.secrets[name]
	if secret == nil {
		return nil, fmt.Errorf("CA Secret %s not found", name)
	}
	return pki.ParseAuthority(pki.Pair{Cert: secret.Data[corev1.TLSCertKey], Key: secret.Data[corev1.TLSPrivateKeyKey]})
}

// issue writes a CA or certificate. It creates or updates instead of applying, so that it never overwrites a Secret
// that has appeared or changed since it was read.
func (r *Reconciler) issue(ctx context.Context, s *snapshot, request plan.Issue) error {
	secret, err := s.newSecret(request)
	if err != nil {
		return err
	}
	if old := s.secrets[secret.Name]; old != nil {
		old.Data, old.OwnerReferences = secret.Data, secret.OwnerReferences
		err = r.Client.Update(ctx, old, client.FieldOwner(fieldManager))
	} else {
		err = r.Client.Create(ctx, secret, client.FieldOwner(fieldManager))
	}
	if err != nil {
		return fmt.Errorf("writing Secret %s: %w", secret.Name, err)
	}
	ctrl.LoggerFrom(ctx).Info("Issued certificate", "secret", secret.Name)
	return nil
}

func (s *snapshot) newSecret(request plan.Issue) (*corev1.Secret, error) {
	secret := &corev1.Secret{ObjectMeta: plan.OwnedMeta(s.Cluster, request.Secret), Type: corev1.SecretTypeTLS}
	if request.Signer == "" {
		ca, err := pki.NewAuthority(request.Secret, s.Now, request.Validity)
		if err != nil {
			return nil, err
		}
		secret.OwnerReferences, secret.Immutable = nil, new(true)
		secret.Annotations = map[string]string{plan.UninitializedAnnotation: "true"}
		secret.Data = map[string][]byte{corev1.TLSCertKey: ca.Cert, corev1.TLSPrivateKeyKey: ca.Key}
		return secret, nil
	}
	ca, err := s.parseCA(request.Signer)
	if err != nil {
		return nil, err
	}
	pair, err := ca.Issue(
		pki.Request{CommonName: request.Secret, Hosts: request.Hosts, Client: true, Validity: request.Validity}, s.Now)
	secret.Data = map[string][]byte{corev1.TLSCertKey: pair.Cert, corev1.TLSPrivateKeyKey: pair.Key, etcdaccess.CAKey: ca.Cert}
	if request.Secret == plan.ClientSecret(s.Cluster) {
		secret.Data[endpointsKey] = []byte(plan.ClientURL(s.Cluster))
	}
	return secret, err
}

// adoptCertificates owns the certificates that an orphaning deletion has left, so that they do not outlive the cluster.
func (r *Reconciler) adoptCertificates(ctx context.Context, s *snapshot) (errs error) {
	for _, leaf := range plan.Leaves(s.Cluster) {
		if secret := s.secrets[leaf.Secret]; secret != nil && len(secret.OwnerReferences) == 0 {
			secret.OwnerReferences = plan.OwnedMeta(s.Cluster, secret.Name).OwnerReferences
			errs = errors.Join(errs, r.Client.Update(ctx, secret, client.FieldOwner(fieldManager)))
		}
	}
	return errs
}

func (r *Reconciler) markInitialized(ctx context.Context, ca *corev1.Secret) error {
	patch := client.MergeFrom(ca.DeepCopy())
	delete(ca.Annotations, plan.UninitializedAnnotation)
	if err := r.Client.Patch(ctx, ca, patch, client.FieldOwner(fieldManager)); err != nil {
		return fmt.Errorf("updating Secret %s: %w", ca.Name, err)
	}
	return nil
}
