package adopt

import (
	"crypto"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/keyutil"

	"github.com/metapilot/metapilot/internal/contract/tenantbundle"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// kubeadmCAs are the CAs that the tenant takes over. kubeadm's files have the same names as the tenant's Secrets.
var kubeadmCAs = []string{tenantplan.CA, tenantplan.FrontProxyCA}

// readPKI returns the CAs and the service account key of a kubeadm cluster. It generates new etcd CAs, so that the old
// API servers cannot connect to the tenant's etcd.
func readPKI(dir string, now time.Time) (tenantbundle.Secrets, error) {
	files, err := readFiles(dir, "ca.crt", "ca.key", "front-proxy-ca.crt", "front-proxy-ca.key", "sa.pub", "sa.key")
	if err != nil {
		return nil, err
	}
	secrets := tenantbundle.Secrets{
		tenantplan.ServiceAccount: {tenantbundle.PublicKey: files["sa.pub"], tenantbundle.PrivateKey: files["sa.key"]},
	}
	if err := checkSigningKey(files["sa.pub"], files["sa.key"]); err != nil {
		return nil, fmt.Errorf("sa.pub and sa.key in %s: %w", dir, err)
	}
	for _, name := range kubeadmCAs {
		pair := pki.Pair{Cert: files[name+".crt"], Key: files[name+".key"]}
		if err := checkCA(pair, now); err != nil {
			return nil, fmt.Errorf("%[1]s.crt and %[1]s.key in %[2]s: %[3]w", name, dir, err)
		}
		secrets[name] = secretOf(pair)
	}
	for _, name := range []string{tenantplan.EtcdClientCA, tenantplan.EtcdPeerCA} {
		ca, err := pki.NewAuthority(name, now, tenantplan.AuthorityValidity)
		if err != nil {
			return nil, err
		}
		secrets[name] = secretOf(ca.Pair)
	}
	return secrets, nil
}

func secretOf(pair pki.Pair) map[string][]byte {
	return map[string][]byte{corev1.TLSCertKey: pair.Cert, corev1.TLSPrivateKeyKey: pair.Key}
}

// readFiles reads the named files in dir. Its error lists all missing files at once.
func readFiles(dir string, names ...string) (map[string][]byte, error) {
	files := map[string][]byte{}
	var missing []string
	for _, name := range names {
		content, err := os.ReadFile(filepath.Join(dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			missing = append(missing, name)
		} else if err != nil {
			return nil, err
		}
		files[name] = content
	}
	if len(missing) > 0 {
		return nil, fmt.Errorf("the source is incomplete: %s lacks %s", dir, strings.Join(missing, ", "))
	}
	return files, nil
}

func checkCA(pair pki.Pair, now time.Time) error {
	ca, err := pki.ParseAuthority(pair)
	if err != nil {
		return err
	}
	if _, expiry := ca.Validity(); now.After(expiry) {
		return fmt.Errorf("the CA expired at %s", expiry.UTC().Format(time.RFC3339))
	}
	_, err = tls.X509KeyPair(pair.Cert, pair.Key)
	return err
}

func checkSigningKey(publicPEM, privatePEM []byte) error {
	private, privateErr := keyutil.ParsePrivateKeyPEM(privatePEM)
	publics, publicErr := keyutil.ParsePublicKeysPEM(publicPEM)
	if err := errors.Join(privateErr, publicErr); err != nil {
		return err
	}
	if signer, ok := private.(crypto.Signer); ok {
		own, ok := signer.Public().(interface{ Equal(crypto.PublicKey) bool })
		if ok && slices.ContainsFunc(publics, func(public any) bool { return own.Equal(public) }) {
			return nil
		}
	}
	return errors.New("the private key does not match the public key")
}

// trusts reports whether the PEM bundle contains the first certificate in ca.
func trusts(bundle string, ca []byte) bool {
	all, _ := cert.ParseCertsPEM([]byte(bundle)) // An invalid bundle trusts nothing.
	wanted, err := cert.ParseCertsPEM(ca)
	return err == nil && slices.ContainsFunc(all, wanted[0].Equal)
}

// servingNames returns the names in the API servers' certificate; none if the file is missing or invalid.
func servingNames(dir string) (names []string) {
	certs, err := cert.CertsFromFile(filepath.Join(dir, "apiserver.crt"))
	if err != nil {
		return nil
	}
	for _, name := range certs[0].DNSNames {
		names = append(names, strings.ToLower(name))
	}
	for _, ip := range certs[0].IPAddresses {
		names = append(names, ip.String())
	}
	return names
}
