package tenantworkers

import (
	"context"
	"crypto/x509/pkix"
	"errors"
	"strings"
	"testing"
	"time"

	certificatesv1 "k8s.io/api/certificates/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/certificate/csr"
	"k8s.io/client-go/util/keyutil"

	"github.com/metapilot/metapilot/internal/credentials/jointoken"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func (f *fixture) createToken(t *testing.T) jointoken.Token {
	admin := f.issue(t, pki.Request{CommonName: "admin", Organizations: []string{tenantplan.AdminGroup}})
	kubeconfig := f.kubeconfig(t, &clientcmdapi.AuthInfo{ClientCertificateData: admin.Cert, ClientKeyData: admin.Key})
	token, err := jointoken.Create(t.Context(), kubeconfig, f.endpoint, time.Now().Add(time.Hour))
	must(t, err)
	return token
}

func (f *fixture) clientFor(t *testing.T, user *clientcmdapi.AuthInfo) kubernetes.Interface {
	config, err := clientcmd.RESTConfigFromKubeConfig(f.kubeconfig(t, user))
	must(t, err)
	api, err := kubernetes.NewForConfig(config)
	must(t, err)
	return api
}

// testJoin sends the requests of kubeadm and the kubelet, with their identities.
func testJoin(t *testing.T, f *fixture) {
	token := f.createToken(t)
	id, _, _ := strings.Cut(token.Value, ".")
	anonymous := f.clientFor(t, &clientcmdapi.AuthInfo{})
	eventually(t, func() error {
		info, err := anonymous.CoreV1().ConfigMaps("kube-public").Get(t.Context(), "cluster-info", metav1.GetOptions{})
		if err == nil && info.Data["jws-kubeconfig-"+id] == "" {
			return errors.New("cluster-info is not signed")
		}
		return err
	})
	joining := f.clientFor(t, &clientcmdapi.AuthInfo{Token: token.Value})
	eventually(t, func() error { return readConfiguration(t.Context(), joining) })
	eventually(t, func() error {
		if _, err := joining.CoreV1().Nodes().Get(t.Context(), "worker", metav1.GetOptions{}); !apierrors.IsNotFound(err) {
			return errors.Join(errors.New("want NotFound for a Node of the same name"), err)
		}
		return nil
	})
	if _, err := joining.CoreV1().Secrets("kube-system").List(t.Context(), metav1.ListOptions{}); !apierrors.IsForbidden(err) {
		t.Errorf("listing Secrets with a bootstrap token: %v, want Forbidden", err)
	}
	node := f.clientFor(t, requestCertificate(t, joining))
	renewed := f.clientFor(t, requestCertificate(t, node))
	must(t, readConfiguration(t.Context(), renewed))
}

func readConfiguration(ctx context.Context, api kubernetes.Interface) (err error) {
	for _, name := range []string{"kubeadm-config", "kubelet-config"} {
		_, getErr := api.CoreV1().ConfigMaps("kube-system").Get(ctx, name, metav1.GetOptions{})
		err = errors.Join(err, getErr)
	}
	return err
}

func requestCertificate(t *testing.T, api kubernetes.Interface) *clientcmdapi.AuthInfo {
	keyPEM, err := keyutil.MakeEllipticPrivateKeyPEM()
	must(t, err)
	key, err := keyutil.ParsePrivateKeyPEM(keyPEM)
	must(t, err)
	request, err := cert.MakeCSR(key, &pkix.Name{CommonName: "system:node:worker", Organization: []string{"system:nodes"}}, nil, nil)
	must(t, err)
	name, uid, err := csr.RequestCertificateWithContext(t.Context(), api, request, "",
		certificatesv1.KubeAPIServerClientKubeletSignerName, nil,
		[]certificatesv1.KeyUsage{certificatesv1.UsageDigitalSignature, certificatesv1.UsageClientAuth}, key)
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	certificate, err := csr.WaitForCertificate(ctx, api, name, uid)
	must(t, err)
	return &clientcmdapi.AuthInfo{ClientCertificateData: certificate, ClientKeyData: keyPEM}
}
