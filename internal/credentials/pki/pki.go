// Package pki creates CAs, certificates and signing keys in PEM format. It does no I/O and reads no clock.
//
// Keys are ECDSA P-256 by default, because an RSA key takes about 100 times the CPU to generate.
package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"time"

	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/keyutil"
)

// clockSkew backdates certificates, so that a peer with a slow clock accepts them.
const clockSkew = 5 * time.Minute

// Pair is a certificate with its private key, both PEM.
type Pair struct {
	Cert []byte
	Key  []byte
}

// Authority is a CA. Store its Pair to keep it.
type Authority struct {
	Pair
	cert *x509.Certificate
	key  crypto.Signer
}

// NewAuthority creates a self-signed CA.
func NewAuthority(commonName string, now time.Time, validity time.Duration) (*Authority, error) {
	template, err := newTemplate(pkix.Name{CommonName: commonName}, now, validity)
	if err != nil {
		return nil, err
	}
	template.IsCA = true
	template.BasicConstraintsValid = true
	template.KeyUsage = x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign
	pair, err := sign(template, nil)
	if err != nil {
		return nil, fmt.Errorf("creating CA %q: %w", commonName, err)
	}
	return ParseAuthority(pair)
}

// ParseAuthority loads a stored CA.
func ParseAuthority(pair Pair) (*Authority, error) {
	certs, err := cert.ParseCertsPEM(pair.Cert)
	if err != nil {
		return nil, fmt.Errorf("parsing CA certificate: %w", err)
	}
	if !certs[0].IsCA {
		return nil, fmt.Errorf("certificate %q is not a CA", certs[0].Subject)
	}
	parsed, err := keyutil.ParsePrivateKeyPEM(pair.Key)
	if err != nil {
		return nil, fmt.Errorf("parsing CA key: %w", err)
	}
	key, ok := parsed.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("CA key of type %T cannot sign", parsed)
	}
	return &Authority{Pair: pair, cert: certs[0], key: key}, nil
}

// Validity returns the CA's NotBefore and NotAfter.
func (a *Authority) Validity() (from, to time.Time) { return a.cert.NotBefore, a.cert.NotAfter }

// Request describes a certificate to issue.
type Request struct {
	CommonName    string
	Organizations []string      // Kubernetes reads them as groups
	Hosts         []string      // DNS names and IP addresses; they make it a server certificate
	Client        bool          // allows client authentication
	Validity      time.Duration // from now
}

// Issue signs a certificate with a new key.
func (a *Authority) Issue(r Request, now time.Time) (Pair, error) {
	if len(r.Hosts) == 0 && !r.Client {
		return Pair{}, fmt.Errorf("certificate %q has no usage: it needs hosts or client authentication", r.CommonName)
	}
	template, err := newTemplate(pkix.Name{CommonName: r.CommonName, Organization: r.Organizations}, now, r.Validity)
	if err != nil {
		return Pair{}, err
	}
	template.KeyUsage = x509.KeyUsageDigitalSignature
	if r.Client {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageClientAuth)
	}
	if len(r.Hosts) > 0 {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	addHosts(template, r.Hosts)
	pair, err := sign(template, a)
	if err != nil {
		return Pair{}, fmt.Errorf("issuing certificate %q: %w", r.CommonName, err)
	}
	return pair, nil
}

func addHosts(template *x509.Certificate, hosts []string) {
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
}

// Check verifies that the CA signed the certificate, and that it is valid at the given time.
func (a *Authority) Check(certificate []byte, at time.Time) error {
	certs, err := cert.ParseCertsPEM(certificate)
	if err != nil {
		return fmt.Errorf("parsing certificate: %w", err)
	}
	roots := x509.NewCertPool()
	roots.AddCert(a.cert)
	_, err = certs[0].Verify(x509.VerifyOptions{Roots: roots, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err
}

// NewSigningKey creates a key pair for service account tokens. Cert holds the public key.
func NewSigningKey() (Pair, error) {
	return encodeSigningKey(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
}

// NewRSASigningKey is NewSigningKey for verifiers that accept only RS256.
func NewRSASigningKey() (Pair, error) { return encodeSigningKey(rsa.GenerateKey(rand.Reader, 2048)) }

// IsRSA reports whether a PEM private key is an RSA key.
func IsRSA(key []byte) bool {
	parsed, _ := keyutil.ParsePrivateKeyPEM(key) // An invalid key parses to nil.
	_, is := parsed.(*rsa.PrivateKey)
	return is
}

func encodeSigningKey(key crypto.Signer, err error) (Pair, error) {
	if err != nil {
		return Pair{}, fmt.Errorf("generating signing key: %w", err)
	}
	private, err := keyutil.MarshalPrivateKeyToPEM(key)
	if err != nil {
		return Pair{}, fmt.Errorf("encoding signing key: %w", err)
	}
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return Pair{}, fmt.Errorf("encoding public key: %w", err)
	}
	return Pair{Key: private, Cert: pem.EncodeToMemory(&pem.Block{Type: keyutil.PublicKeyBlockType, Bytes: public})}, nil
}

func newTemplate(subject pkix.Name, now time.Time, validity time.Duration) (*x509.Certificate, error) {
	if validity <= 0 {
		return nil, errors.New("certificate validity must be positive")
	}
	// RFC 5280, 4.1.2.2: a serial number is positive, unique for its issuer and at most 20 octets long.
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, fmt.Errorf("generating serial number: %w", err)
	}
	return &x509.Certificate{
		SerialNumber: serial.Add(serial, big.NewInt(1)),
		Subject:      subject,
		NotBefore:    now.Add(-clockSkew).UTC(),
		NotAfter:     now.Add(validity).UTC(),
	}, nil
}

// sign generates a key and its certificate, which is self-signed if by is nil.
func sign(template *x509.Certificate, by *Authority) (Pair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Pair{}, err
	}
	parent, signer := template, crypto.Signer(key)
	if by != nil {
		parent, signer = by.cert, by.key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		return Pair{}, err
	}
	keyPEM, err := keyutil.MarshalPrivateKeyToPEM(key)
	if err != nil {
		return Pair{}, err
	}
	return Pair{Cert: pem.EncodeToMemory(&pem.Block{Type: cert.CertificateBlockType, Bytes: der}), Key: keyPEM}, nil
}
