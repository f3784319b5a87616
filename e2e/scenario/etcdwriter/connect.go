package etcdwriter

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
)

// Connect returns a client for each of the first members of an etcd StatefulSet on the local meta cluster. It exposes
// them through node ports.
func Connect(ctx context.Context, kube kubernetes.Interface, namespace, statefulSet string, members int) ([]*clientv3.Client, error) {
	config, err := clientTLS(ctx, kube, namespace, statefulSet+"-client-ca")
	if err != nil {
		return nil, err
	}
	var clients []*clientv3.Client
	for i := range members {
		pod := fmt.Sprintf("%s-%d", statefulSet, i)
		address, err := expose(ctx, kube, namespace, pod)
		if err != nil {
			return nil, fmt.Errorf("exposing pod %s: %w", pod, err)
		}
		dialNodePort := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			return (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", address)
		})
		c, err := clientv3.New(clientv3.Config{
			Context: ctx, Endpoints: []string{fmt.Sprintf("https://%s.%s.%s.svc:2379", pod, statefulSet, namespace)},
			TLS: config, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{dialNodePort},
			DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: 3 * time.Second,
		})
		if err != nil {
			return nil, err
		}
		clients = append(clients, c)
	}
	return clients, nil
}

func clientTLS(ctx context.Context, kube kubernetes.Interface, namespace, caSecret string) (*tls.Config, error) {
	secret, err := kube.CoreV1().Secrets(namespace).Get(ctx, caSecret, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	ca, err := pki.ParseAuthority(pki.Pair{Cert: secret.Data[corev1.TLSCertKey], Key: secret.Data[corev1.TLSPrivateKeyKey]})
	if err != nil {
		return nil, err
	}
	pair, err := ca.Issue(pki.Request{CommonName: "writer", Client: true, Validity: 24 * time.Hour}, time.Now())
	if err != nil {
		return nil, err
	}
	return etcdaccess.Credentials{CA: ca.Cert, Cert: pair.Cert, Key: pair.Key}.TLSConfig()
}

// expose returns the address of a pod's client port.
func expose(ctx context.Context, kube kubernetes.Interface, namespace, pod string) (string, error) {
	services := kube.CoreV1().Services(namespace)
	service, err := services.Create(ctx, &corev1.Service{
		Name: "writer-" + pod,
		Spec: corev1.ServiceSpec{
			Type: corev1.ServiceTypeNodePort, PublishNotReadyAddresses: true,
			Selector: map[string]string{appsv1.StatefulSetPodNameLabel: pod}, Ports: []corev1.ServicePort{{Port: 2379}},
		},
	}, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		service, err = services.Get(ctx, "writer-"+pod, metav1.GetOptions{})
	}
	if err != nil {
		return "", err
	}
	return net.JoinHostPort(network.NodeNumber(1).Address.String(), strconv.Itoa(int(service.Spec.Ports[0].NodePort))), nil
}
