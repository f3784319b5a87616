package etcdgateway

import (
	"context"
	"crypto/tls"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	// The suffixes of the gateway's Secrets.
	adminSuffix, credentialsSuffix, backendsSuffix = "-admin", "-credentials", "-backends"

	// The certificate is renewed after two thirds of its validity.
	certificateValidity = 365 * 24 * time.Hour
)

func (r *Reconciler) secrets(ctx context.Context, g *gateway) ([]client.Object, error) {
	admin := &corev1.Secret{ObjectMeta: g.meta(adminSuffix), Data: agentrun.Stored(g.admin)}
	if g.admin == nil {
		var err error
		admin.Data, err = agentrun.NewTLS(appName, etcdgatewayapi.ServerName, g.Now)
		if err != nil {
			return nil, err
		}
	}
	g.admin = admin
	if g.target.Imported {
		return []client.Object{admin}, r.checkImportedSecrets(ctx, g)
	}
	credentials, err := r.credentialsSecret(ctx, g)
	if err != nil {
		return nil, err
	}
	g.credentials, g.CADigest = credentials, etcdgatewayapi.CredentialsDigest(credentials.Data[etcdaccess.CAKey], nil)
	return []client.Object{admin, credentials}, nil
}

// credentialsSecret has the certificate with which the gateway serves clients and connects to etcd. It has no common
// name, so that it is no etcd user.
func (r *Reconciler) credentialsSecret(ctx context.Context, g *gateway) (*corev1.Secret, error) {
	var reader client.Reader = r.Cache
	if g.target.Tenant != nil {
		reader = r.Client
	}
	trust, err := etcdaccess.LoadCredentials(ctx, reader, g.target, appName, time.Minute)
	if err != nil {
		return nil, err
	}
	signer := &corev1.Secret{}
	if err := reader.Get(ctx, client.ObjectKey{Namespace: g.target.Namespace, Name: g.target.ClientCASecret()}, signer); err != nil {
		return nil, err
	}
	ca, err := pki.ParseAuthority(pki.Pair{Cert: signer.Data[etcdaccess.CertKey], Key: signer.Data[etcdaccess.KeyKey]})
	if err != nil {
		return nil, err
	}
	pair, fresh := g.currentPair(ca)
	if !fresh {
		service := g.name() + "." + g.target.Namespace
		pair, err = ca.Issue(pki.Request{
			Organizations: []string{"metapilot:" + appName}, Client: true, Validity: certificateValidity,
			Hosts: []string{tenantplan.EtcdGatewayHost(g.target.Cluster), service, g.name(), "localhost", "127.0.0.1"},
		}, g.Now)
	}
	return &corev1.Secret{ObjectMeta: g.meta(credentialsSuffix), Data: map[string][]byte{
		etcdaccess.CAKey: trust.CA, etcdaccess.CertKey: pair.Cert, etcdaccess.KeyKey: pair.Key,
	}}, err
}

// currentPair returns the stored certificate, and whether it is valid and not yet due for renewal.
func (g *gateway) currentPair(ca *pki.Authority) (pki.Pair, bool) {
	stored := agentrun.Stored(g.credentials)
	pair := pki.Pair{Cert: stored[etcdaccess.CertKey], Key: stored[etcdaccess.KeyKey]}
	parsed, err := tls.X509KeyPair(pair.Cert, pair.Key)
	if err != nil || ca.Check(pair.Cert, g.Now) != nil {
		return pair, false
	}
	leaf := parsed.Leaf
	return pair, leaf.NotAfter.Sub(g.Now) > leaf.NotAfter.Sub(leaf.NotBefore)/3
}

// checkImportedSecrets checks the user's Secrets, which the pods mount themselves.
func (r *Reconciler) checkImportedSecrets(ctx context.Context, g *gateway) error {
	if _, err := etcdaccess.LoadCredentials(ctx, r.Direct, g.target, "", 0); err != nil {
		return err
	}
	ref := g.requested().TLSSecretRef
	if ref == nil {
		if strings.HasPrefix(g.target.Endpoints()[0], "https:") {
			return userError("the cluster uses TLS, so its gateway needs a serving certificate; set spec.gateway.tlsSecretRef")
		}
		return nil
	}
	secret, err := agentrun.Find[corev1.Secret](ctx, r.Direct, client.ObjectKey{Namespace: g.target.Namespace, Name: ref.Name})
	if err != nil {
		return err
	}
	for _, key := range agentrun.TLSFiles {
		if len(agentrun.Stored(secret)[key]) == 0 {
			return userError(fmt.Sprintf("Secret %s does not exist or has no key %s; it needs ca.crt, tls.crt and tls.key", ref.Name, key))
		}
	}
	return nil
}

// pullSecrets returns the copies to make and the references for the pods. The tenant controller makes a tenant's copies.
func (r *Reconciler) pullSecrets(ctx context.Context, g *gateway) ([]client.Object, []corev1.LocalObjectReference, error) {
	if g.target.Tenant != nil {
		var refs []corev1.LocalObjectReference
		for _, s := range tenantplan.PullSecrets(g.target.Tenant, tenantplan.Config{PullSecrets: r.Config.PullSecrets}) {
			refs = append(refs, corev1.LocalObjectReference{Name: s.Name})
		}
		return nil, refs, nil
	}
	inputs, err := agentrun.ReadInputs(ctx, r.Direct, r.Config, g.target.Namespace, v1alpha1.BackupStorage{})
	if err == nil && inputs.Problem.Message != "" {
		err = userError(inputs.Problem.Message)
	}
	secrets, refs := inputs.PullSecrets(g.meta(""), nil)
	var copies []client.Object
	for _, secret := range secrets {
		copies = append(copies, secret)
	}
	if managed := g.Cluster.Spec.Managed; managed != nil {
		for _, ref := range managed.ImagePullSecrets {
			refs = append(refs, corev1.LocalObjectReference{Name: ref.Name})
		}
	}
	return copies, refs, err
}
