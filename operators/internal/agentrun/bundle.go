package agentrun

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

const caBundleFormat = "metapilot.io/etcd-cas/v1"

// CABundle is the credentials bundle of a standalone cluster. A tenant's is made by the tenant controller.
type CABundle struct {
	Format string `json:"format"`
	Client CA     `json:"clientCA"`
	Peer   CA     `json:"peerCA"`
}

// CA is a certificate with its key, both PEM.
type CA struct {
	Cert []byte `json:"cert"`
	Key  []byte `json:"key"`
}

// ReadCABundle returns a standalone cluster's CABundle as JSON. It returns nil and no error if a CA is missing or
// invalid, so that the caller keeps the bundle that is already in the backup.
func ReadCABundle(ctx context.Context, r client.Reader, cluster etcdnames.Cluster) ([]byte, error) {
	bundle := CABundle{Format: caBundleFormat}
	for name, ca := range map[string]*CA{cluster.ClientCASecret(): &bundle.Client, cluster.PeerCASecret(): &bundle.Peer} {
		secret, err := Find[corev1.Secret](ctx, r, client.ObjectKey{Namespace: cluster.Namespace, Name: name})
		if secret == nil {
			return nil, err
		}
		*ca = CA{Cert: secret.Data[corev1.TLSCertKey], Key: secret.Data[corev1.TLSPrivateKeyKey]}
	}
	if bundle.check() != nil { // A damaged CA must not replace the stored one.
		return nil, nil
	}
	return json.Marshal(bundle)
}

// JoinBundles splices two JSON objects, {a} and {b}, into {a,b}, which parses as either bundle. One of them may be nil.
func JoinBundles(cluster, tenant []byte) []byte {
	if cluster == nil || tenant == nil {
		return slices.Concat(cluster, tenant)
	}
	return slices.Concat(bytes.TrimSuffix(cluster, []byte("}")), []byte(","), bytes.TrimPrefix(tenant, []byte("{")))
}

// ParseCABundle is the inverse of ReadCABundle.
func ParseCABundle(data []byte) (CABundle, error) {
	var bundle CABundle
	if err := json.Unmarshal(data, &bundle); err != nil || bundle.Format != caBundleFormat {
		return bundle, fmt.Errorf("the backup's credentials are not those of a standalone cluster in format %s", caBundleFormat)
	}
	return bundle, bundle.check()
}

func (b CABundle) check() error {
	for _, ca := range []CA{b.Client, b.Peer} {
		if _, err := pki.ParseAuthority(pki.Pair(ca)); err != nil {
			return err
		}
	}
	return nil
}
