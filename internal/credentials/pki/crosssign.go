package pki

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"time"

	"k8s.io/client-go/util/cert"
)

// CrossSign returns a certificate for other, signed by a. With it in the chain, peers that trust a accept other.
func (a *Authority) CrossSign(other *Authority, now time.Time) ([]byte, error) {
	template, err := newTemplate(other.cert.Subject, now, other.cert.NotAfter.Sub(now))
	if err != nil {
		return nil, err
	}
	template.IsCA, template.BasicConstraintsValid = true, true
	template.KeyUsage, template.SubjectKeyId = other.cert.KeyUsage, other.cert.SubjectKeyId
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, other.cert.PublicKey, a.key)
	if err != nil {
		return nil, fmt.Errorf("cross-signing CA %q: %w", other.cert.Subject.CommonName, err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: cert.CertificateBlockType, Bytes: der}), nil
}

// Verify returns an error unless the first certificate of the chain leads to one of the roots, through the others.
func Verify(chain, roots []byte, at time.Time) error {
	certs, err := cert.ParseCertsPEM(chain)
	if err != nil {
		return fmt.Errorf("parsing certificate: %w", err)
	}
	options := x509.VerifyOptions{
		Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: at,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	}
	options.Roots.AppendCertsFromPEM(roots)
	for _, intermediate := range certs[1:] {
		options.Intermediates.AddCert(intermediate)
	}
	_, err = certs[0].Verify(options)
	return err
}

// Split returns each PEM block of a bundle.
func Split(bundle []byte) (blocks [][]byte) {
	for block, rest := pem.Decode(bundle); block != nil; block, rest = pem.Decode(rest) {
		blocks = append(blocks, pem.EncodeToMemory(block))
	}
	return blocks
}
