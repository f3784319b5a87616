package rig

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// StartAPIServer starts a kube-apiserver, and returns a client with all permissions.
func StartAPIServer(t testing.TB, etcdURLs []string) *kubernetes.Clientset {
	ca, err := pki.NewAuthority("tenant", time.Now(), 24*time.Hour)
	Must(t, err)
	dir, _ := etcdtest.IssueDir(t, ca, "127.0.0.1")
	address := etcdtest.Address(t)
	_, port, err := net.SplitHostPort(address)
	cert, key, tokens := filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key"), filepath.Join(dir, "tokens")
	Must(t, err, os.WriteFile(tokens, []byte("admin,admin,admin,system:masters\n"), 0o600))
	Start(t, etcdtest.Binary(t, "kube-apiserver"), "--etcd-servers="+strings.Join(etcdURLs, ","),
		"--bind-address=127.0.0.1", "--secure-port="+port, "--tls-cert-file="+cert, "--tls-private-key-file="+key,
		"--advertise-address=192.0.2.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16",
		"--token-auth-file="+tokens, "--authorization-mode=RBAC", "--disable-admission-plugins=ServiceAccount",
		"--service-account-issuer=https://rig", "--service-account-key-file="+cert, "--service-account-signing-key-file="+key)
	config := &rest.Config{Host: "https://" + address, BearerToken: "admin", QPS: -1}
	config.CAData, config.ContentType = ca.Cert, runtime.ContentTypeProtobuf
	client, err := kubernetes.NewForConfig(config)
	Must(t, err)
	etcdtest.Eventually(t, func(ctx context.Context) error {
		if err := client.RESTClient().Get().AbsPath("/readyz").Do(ctx).Error(); err != nil {
			return err
		}
		_, err := client.CoreV1().Namespaces().Get(ctx, metav1.NamespaceDefault, metav1.GetOptions{})
		return err
	})
	return client
}

// IsListed reports whether a consistent list of the pod's namespace contains it.
func IsListed(ctx context.Context, client kubernetes.Interface, pod *corev1.Pod) (bool, error) {
	// A selector on the name would make it a read of one key.
	list, err := client.CoreV1().Pods(pod.Namespace).List(ctx, metav1.ListOptions{LabelSelector: "name=" + pod.Name})
	return err == nil && len(list.Items) == 1, err
}

// NewPod returns a pod for IsListed.
func NewPod(name string) *corev1.Pod {
	return &corev1.Pod{
		Name: name, Namespace: metav1.NamespaceDefault, Labels: map[string]string{"name": name},
		Annotations: map[string]string{"padding": strings.Repeat("x", 2048)},
		Spec:        corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: "app"}}},
	}
}
