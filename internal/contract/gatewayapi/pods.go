package gatewayapi

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// HasGateway reports whether a pod has a gateway container, and has not ended.
func HasGateway(pod *corev1.Pod) bool {
	return pod.Status.Phase != corev1.PodFailed && pod.Status.Phase != corev1.PodSucceeded &&
		slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == v1alpha1.APIGatewayComponent })
}

// Running reports whether a pod's gateway runs, whatever the state of its API server.
func Running(pod *corev1.Pod) bool {
	return pod.Status.PodIP != "" && slices.ContainsFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool {
		return s.Name == v1alpha1.APIGatewayComponent && s.State.Running != nil
	})
}

// URL returns the address of a path on a pod's gateway.
func URL(pod *corev1.Pod, path string) string {
	return "https://" + net.JoinHostPort(pod.Status.PodIP, strconv.Itoa(Port)) + path
}

// NewClient returns a client for the API server pods in a Secret's namespace, with the certificate in that Secret. It
// keeps no connection open.
func NewClient(secret *corev1.Secret) (*http.Client, error) {
	pair, err := tls.X509KeyPair(secret.Data[corev1.TLSCertKey], secret.Data[corev1.TLSPrivateKeyKey])
	if err != nil {
		return nil, fmt.Errorf("invalid certificate in Secret %s: %w", secret.Name, err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(secret.Data[corev1.ServiceAccountRootCAKey]) {
		return nil, fmt.Errorf("no CA certificate in Secret %s", secret.Name)
	}
	config := &tls.Config{
		MinVersion: tls.VersionTLS12, RootCAs: roots, Certificates: []tls.Certificate{pair},
		ServerName: "kube-apiserver." + secret.Namespace + ".svc", // pod addresses are in no certificate
	}
	return &http.Client{
		Transport:     &http.Transport{TLSClientConfig: config, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}
