package etcdaccess

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// Keys of the Secret of an imported cluster.
const (
	CAKey       = corev1.ServiceAccountRootCAKey
	CertKey     = corev1.TLSCertKey
	KeyKey      = corev1.TLSPrivateKeyKey
	UsernameKey = corev1.BasicAuthUsernameKey
	PasswordKey = corev1.BasicAuthPasswordKey
)

// Credentials authenticate a client and the cluster to each other. Any of them may be empty for an imported cluster.
type Credentials struct {
	CA, Cert, Key      []byte // PEM
	Username, Password string
}

// LoadCredentials issues a client certificate from the cluster's client CA, or reads the Secret of an imported
// cluster, for which commonName and validity do not apply.
func LoadCredentials(
	ctx context.Context, reader client.Reader, t Target, commonName string, validity time.Duration,
) (Credentials, error) {
	if t.secretName == "" {
		return Credentials{}, nil
	}
	secret, key := &corev1.Secret{}, client.ObjectKey{Namespace: t.Namespace, Name: t.secretName}
	if err := get(ctx, reader, "Secret", key, secret); err != nil {
		return Credentials{}, err
	}
	var credentials Credentials
	var err error
	if t.Imported {
		credentials, err = readCredentials(secret.Data)
	} else {
		credentials, err = issue(secret.Data, pki.Request{CommonName: commonName, Client: true, Validity: validity})
	}
	if err != nil {
		return Credentials{}, fmt.Errorf("the Secret %s is %w: %w", key, ErrInvalid, err)
	}
	if t.Tenant != nil {
		credentials.CA, err = withRotatedCAs(ctx, reader, t.Namespace, credentials.CA)
	}
	return credentials, err
}

// withRotatedCAs adds the other CA that a tenant's members trust during a rotation. The signing CA stays first, so the
// result changes whenever certificates have to be reissued.
func withRotatedCAs(ctx context.Context, reader client.Reader, namespace string, signer []byte) ([]byte, error) {
	server, key := &corev1.Secret{}, client.ObjectKey{Namespace: namespace, Name: etcdnames.ForTenant(namespace).ServerSecret()}
	if err := get(ctx, reader, "Secret", key, server); err != nil && !errors.Is(err, ErrPending) {
		return nil, err
	}
	others := slices.DeleteFunc(pki.Split(server.Data[CAKey]), func(ca []byte) bool { return bytes.Equal(ca, signer) })
	return slices.Concat(signer, slices.Concat(others...)), nil
}

func issue(data map[string][]byte, request pki.Request) (Credentials, error) {
	authority, err := pki.ParseAuthority(pki.Pair{Cert: data[CertKey], Key: data[KeyKey]})
	if err != nil {
		return Credentials{}, err
	}
	pair, err := authority.Issue(request, time.Now())
	return Credentials{CA: authority.Cert, Cert: pair.Cert, Key: pair.Key}, err
}

func readCredentials(data map[string][]byte) (Credentials, error) {
	// kubectl create secret --from-file keeps the file's last newline.
	line := func(key string) string { return strings.TrimRight(string(data[key]), "\r\n") }
	c := Credentials{
		CA: data[CAKey], Cert: data[CertKey], Key: data[KeyKey], Username: line(UsernameKey), Password: line(PasswordKey),
	}
	if len(c.CA)+len(c.Cert)+len(c.Key)+len(c.Username)+len(c.Password) == 0 {
		return c, errors.New("it has none of the keys ca.crt, tls.crt, tls.key, username and password")
	}
	if (c.Username == "") != (c.Password == "") {
		return c, errors.New("username and password must be set together")
	}
	_, err := c.TLSConfig()
	return c, err
}

// TLSConfig returns the configuration for https endpoints. Without a CA it trusts the system's roots.
func (c Credentials) TLSConfig() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if len(c.CA) > 0 {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(c.CA) {
			return nil, errors.New("ca.crt holds no PEM certificate")
		}
	}
	if len(c.Cert)+len(c.Key) > 0 {
		certificate, err := tls.X509KeyPair(c.Cert, c.Key)
		if err != nil {
			return nil, fmt.Errorf("tls.crt and tls.key are not a key pair: %w", err)
		}
		config.Certificates = []tls.Certificate{certificate}
	}
	return config, nil
}
