package userconfig

import (
	"context"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"time"

	certificatesv1 "k8s.io/api/certificates/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	certificatesclient "k8s.io/client-go/kubernetes/typed/certificates/v1"
	"k8s.io/client-go/rest"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/keyutil"
)

// The shortest and longest certificate lifetimes that Kubernetes signs with its default settings.
const (
	MinTTL = 10 * time.Minute
	MaxTTL = 365 * 24 * time.Hour
)

// Certificate has the tenant sign a client certificate, and returns it with its expiry. The key never leaves this
// process, and the tenant's audit log shows the request.
func Certificate(
	ctx context.Context, admin *rest.Config, user string, groups []string, ttl time.Duration,
) (*clientcmdapi.AuthInfo, time.Time, error) {
	keyPEM, request, err := newRequest(user, groups, ttl)
	if err != nil {
		return nil, time.Time{}, err
	}
	api, err := certificatesclient.NewForConfig(admin)
	if err != nil {
		return nil, time.Time{}, err
	}
	certPEM, err := sign(ctx, api.CertificateSigningRequests(), request)
	if err != nil {
		return nil, time.Time{}, err
	}
	certs, err := cert.ParseCertsPEM(certPEM)
	if err != nil {
		return nil, time.Time{}, err
	}
	return &clientcmdapi.AuthInfo{ClientCertificateData: certPEM, ClientKeyData: keyPEM}, certs[0].NotAfter, nil
}

func newRequest(user string, groups []string, ttl time.Duration) (keyPEM []byte, _ *certificatesv1.CertificateSigningRequest, err error) {
	if keyPEM, err = keyutil.MakeEllipticPrivateKeyPEM(); err != nil {
		return nil, nil, err
	}
	key, err := keyutil.ParsePrivateKeyPEM(keyPEM)
	if err != nil {
		return nil, nil, err
	}
	csr, err := cert.MakeCSR(key, &pkix.Name{CommonName: user, Organization: groups}, nil, nil)
	return keyPEM, &certificatesv1.CertificateSigningRequest{
		GenerateName: "metapilot-kubeconfig-",
		Spec: certificatesv1.CertificateSigningRequestSpec{
			Request: csr, SignerName: certificatesv1.KubeAPIServerClientSignerName, ExpirationSeconds: new(int32(ttl / time.Second)),
			Usages: []certificatesv1.KeyUsage{certificatesv1.UsageDigitalSignature, certificatesv1.UsageClientAuth},
		},
	}, err
}

func sign(
	ctx context.Context, api certificatesclient.CertificateSigningRequestInterface, request *certificatesv1.CertificateSigningRequest,
) (certPEM []byte, err error) {
	if request, err = api.Create(ctx, request, metav1.CreateOptions{}); err != nil {
		return nil, err
	}
	request.Status.Conditions = append(request.Status.Conditions, certificatesv1.CertificateSigningRequestCondition{
		Type: certificatesv1.CertificateApproved, Status: corev1.ConditionTrue, Reason: "MetapilotKubeconfig",
	})
	if _, err := api.UpdateApproval(ctx, request.Name, request, metav1.UpdateOptions{}); err != nil {
		return nil, err
	}
	err = wait.PollUntilContextCancel(ctx, 200*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		current, err := api.Get(ctx, request.Name, metav1.GetOptions{})
		if err != nil {
			return false, err
		}
		for _, c := range current.Status.Conditions {
			if c.Type == certificatesv1.CertificateFailed {
				return false, fmt.Errorf("the signer has refused CertificateSigningRequest %s: %s", request.Name, c.Message)
			}
		}
		certPEM = current.Status.Certificate
		return len(certPEM) > 0, nil
	})
	if errors.Is(ctx.Err(), context.DeadlineExceeded) && err != nil {
		return nil, fmt.Errorf("kube-controller-manager has not signed CertificateSigningRequest %s in time; see metapilot status", request.Name)
	}
	return certPEM, err
}
