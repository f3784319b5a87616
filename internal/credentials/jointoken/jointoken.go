// Package jointoken creates the bootstrap tokens with which "kubeadm join" adds a node to a tenant.
package jointoken

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/cert"

	"github.com/metapilot/metapilot/internal/credentials/userconfig"
)

// nodeGroup is the group of kubeadm's tokens, whose certificate requests are approved automatically.
const nodeGroup = "system:bootstrappers:kubeadm:default-node-token"

// Token is what a node needs besides the endpoint.
type Token struct {
	Value   string
	Expires time.Time
	// CACertHashes pin each CA of the tenant's bundle. kubeadm accepts the bundle if any of them matches.
	CACertHashes []string
}

// Create adds a token to the tenant at the endpoint, a host and port. It waits until ctx ends for a new tenant to
// publish cluster-info.
func Create(ctx context.Context, kubeconfig []byte, endpoint string, expires time.Time) (Token, error) {
	trust, err := userconfig.Embedded(kubeconfig)
	if err != nil {
		return Token{}, fmt.Errorf("invalid admin kubeconfig: %w", err)
	}
	hashes, err := publicKeyHashes(trust.CAData)
	if err != nil {
		return Token{}, fmt.Errorf("invalid CA bundle in the admin kubeconfig: %w", err)
	}
	api, err := corev1client.NewForConfig(&rest.Config{Host: "https://" + endpoint, TLSClientConfig: trust})
	if err != nil {
		return Token{}, err
	}
	if err := awaitClusterInfo(ctx, api); err != nil {
		return Token{}, err
	}
	id, secret := strings.ToLower(rand.Text()[:6]), strings.ToLower(rand.Text()[:16])
	token := Token{Value: id + "." + secret, Expires: expires.UTC().Truncate(time.Second), CACertHashes: hashes}
	_, err = api.Secrets(metav1.NamespaceSystem).Create(ctx, &corev1.Secret{
		Name: "bootstrap-token-" + id,
		Type: corev1.SecretTypeBootstrapToken,
		StringData: map[string]string{
			"token-id": id, "token-secret": secret, "expiration": token.Expires.Format(time.RFC3339),
			"usage-bootstrap-authentication": "true", "usage-bootstrap-signing": "true", "auth-extra-groups": nodeGroup,
			"description": "Created by metapilot join-command.",
		},
	}, metav1.CreateOptions{})
	return token, err
}

func publicKeyHashes(bundle []byte) (hashes []string, err error) {
	certificates, err := cert.ParseCertsPEM(bundle)
	for _, c := range certificates {
		sum := sha256.Sum256(c.RawSubjectPublicKeyInfo)
		hashes = append(hashes, "sha256:"+hex.EncodeToString(sum[:]))
	}
	return hashes, err
}

func awaitClusterInfo(ctx context.Context, api corev1client.CoreV1Interface) error {
	missing := false
	err := wait.PollUntilContextCancel(ctx, time.Second, true, func(ctx context.Context) (bool, error) {
		_, err := api.ConfigMaps(metav1.NamespacePublic).Get(ctx, "cluster-info", metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			missing = true
			return false, nil
		}
		return true, err
	})
	if err != nil && missing {
		return errors.New("ConfigMap kube-public/cluster-info does not exist yet; check the tenant's AddonsReady condition")
	}
	return err
}
