package tenantrotation

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	certificatesv1 "k8s.io/api/certificates/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/cert"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

const (
	// maxNames is the number of objects that a message names.
	maxNames = 5
	// maxNodes and maxUserName bound the memory used for a tenant's nodes. The user name of any node fits maxUserName.
	maxNodes, maxUserName = 50_000, 300
)

// checkNodes finds the nodes to which the new CA has not issued a client certificate. It records the others in an
// annotation, because the tenant deletes a CertificateSigningRequest after an hour.
func checkNodes(ctx context.Context, tenant *tenantaccess.Connection, k *keyring.Keyring, p *keyring.Progress) error {
	rotation := k.Rotation(v1alpha1.CredentialCA)
	issued, err := nodesWithCertificate(ctx, tenant, rotation.New.Public)
	if err != nil {
		return fmt.Errorf("listing CertificateSigningRequests: %w", err)
	}
	nodes := tenant.Metadata.Resource(corev1.SchemeGroupVersion.WithResource("nodes"))
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, v1alpha1.NodeClientCAAnnotation, rotation.Newest())
	var pending pendingObjects
	err = tenantaccess.Each(ctx, nodes.List, metav1.ListOptions{}, func(node *metav1.PartialObjectMetadata) error {
		switch {
		case node.Annotations[v1alpha1.NodeClientCAAnnotation] == rotation.Newest(): // Already recorded.
		case issued["system:node:"+node.Name]:
			_, err := nodes.Patch(ctx, node.Name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager})
			return client.IgnoreNotFound(err)
		default:
			pending.add(node.Name)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("checking nodes: %w", err)
	}
	pending.report(p, "nodes without a client certificate from the new CA",
		`run the output of "metapilot rotate node-script" on each, or delete it`)
	return nil
}

// nodesWithCertificate returns the common names of the kubelet client certificates that a CA has issued recently.
func nodesWithCertificate(ctx context.Context, tenant *tenantaccess.Connection, caPEM []byte) (map[string]bool, error) {
	ca, err := cert.ParseCertsPEM(caPEM)
	if err != nil {
		return nil, err
	}
	requests := tenant.Clientset().CertificatesV1().CertificateSigningRequests()
	issued, selector := map[string]bool{}, "spec.signerName="+certificatesv1.KubeAPIServerClientKubeletSignerName
	err = tenantaccess.Each(ctx, requests.List, metav1.ListOptions{FieldSelector: selector},
		func(request *certificatesv1.CertificateSigningRequest) error {
			if certs, err := cert.ParseCertsPEM(request.Status.Certificate); err == nil && certs[0].CheckSignatureFrom(ca[0]) == nil {
				issued[fmt.Sprintf("%.*s", maxUserName, certs[0].Subject.CommonName)] = true
			}
			if len(issued) > maxNodes {
				return fmt.Errorf("%w: more than %d nodes have a new certificate", tenantaccess.ErrExceeded, maxNodes)
			}
			return nil
		})
	return issued, err
}

// checkTokens finds the Secrets with a token signed by the old key. Kubernetes never refreshes such tokens.
func checkTokens(ctx context.Context, tenant *tenantaccess.Connection, k *keyring.Keyring, p *keyring.Progress) error {
	block, _ := pem.Decode(k.Rotation(v1alpha1.CredentialServiceAccount).Old.Public)
	if block == nil {
		return errors.New("the old public key is not in PEM format")
	}
	sum := sha256.Sum256(block.Bytes) // Kubernetes derives a key's ID from its DER form.
	oldKey := base64.RawURLEncoding.EncodeToString(sum[:])
	var pending pendingObjects
	selector := "type=" + string(corev1.SecretTypeServiceAccountToken)
	secrets := tenant.Clientset().CoreV1().Secrets("")
	err := tenantaccess.Each(ctx, secrets.List, metav1.ListOptions{FieldSelector: selector}, func(s *corev1.Secret) error {
		if keyID(string(s.Data[corev1.ServiceAccountTokenKey])) == oldKey {
			pending.add(s.Namespace + "/" + s.Name)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("listing token Secrets: %w", err)
	}
	pending.report(p, "Secrets with a token from the old key",
		`remove the key "token" from each to have it reissued, and update its users`)
	return nil
}

// keyID returns the ID of the key that has signed a JWT; "" if it is not one.
func keyID(token string) string {
	encoded, _, _ := strings.Cut(token, ".")
	raw, err := base64.RawURLEncoding.DecodeString(encoded)
	var header struct {
		KeyID string `json:"kid"`
	}
	if err != nil || json.Unmarshal(raw, &header) != nil {
		return ""
	}
	return header.KeyID
}

// pendingObjects counts objects, and keeps the names of the first.
type pendingObjects struct {
	names []string
	count int
}

func (o *pendingObjects) add(name string) {
	o.count++
	if len(o.names) < maxNames {
		o.names = append(o.names, name)
	}
}

func (o *pendingObjects) report(p *keyring.Progress, what, remedy string) {
	p.Done, p.Message = o.count == 0, ""
	if p.Done {
		return
	}
	listed := strings.Join(o.names, ", ")
	if o.count > maxNames {
		listed += fmt.Sprintf(" and %d more", o.count-maxNames)
	}
	p.Message = what + ": " + listed + "; " + remedy
}
