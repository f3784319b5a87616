package check

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
)

// Resource is a resource that the checker writes.
type Resource string

// Secrets are encrypted at rest, and Leases can be split into an etcd of their own.
const (
	ConfigMaps Resource = "configmaps"
	Secrets    Resource = "secrets"
	Leases     Resource = "leases"
)

var resources = []Resource{ConfigMaps, Secrets, Leases}

// Errors of an API.
var (
	ErrNotFound = errors.New("not found")
	ErrRefused  = errors.New("the credential is refused")
)

// API is the tenant's API. Every method returns within a timeout of its own, and every read is a consistent one.
type API interface {
	Create(ctx context.Context, resource Resource, name, value string) error
	// Delete, Get and ListOne return ErrNotFound for a missing object.
	Delete(ctx context.Context, resource Resource, name string) error
	Get(ctx context.Context, resource Resource, name string) (value string, err error)
	// ListOne is a list that selects one object. Unlike a get, it is served by the watch cache.
	ListOne(ctx context.Context, resource Resource, name string) (value string, err error)
	List(ctx context.Context, resource Resource) (values map[string]string, resourceVersion uint64, err error)
	// Probe returns nil if the tenant stores a write and admits a pod.
	Probe(ctx context.Context) error
	// ProbeControllers returns nil if the controller manager has handled the change of the last successful call.
	ProbeControllers(ctx context.Context) error
	// Authenticate returns ErrRefused if the tenant responds and does not accept the credential.
	Authenticate(ctx context.Context, credential Credential) error
}

const (
	// Namespace holds the checker's objects. The caller creates it, with its default ServiceAccount.
	Namespace = "check"
	// OwnerLabel is on all of the checker's objects, so that an admission policy can let them pass.
	OwnerLabel = "owner"

	valueAnnotation = "value"
)

// Client implements API with client-go.
type Client struct {
	timeout time.Duration
	current atomic.Pointer[connection]
}

type connection struct {
	config *rest.Config
	// The reader makes a new connection for each request, so that reads reach other API servers than writes.
	writer, reader *dynamic.DynamicClient
	typed          *kubernetes.Clientset
}

// NewClient returns a client with a timeout for each request. Call Connect before anything else.
func NewClient(timeout time.Duration) *Client { return &Client{timeout: timeout} }

// Connect makes the client use an administrator's kubeconfig with a client certificate from now on.
func (c *Client) Connect(config *rest.Config) error {
	admin := Credential{Cert: config.CertData, Key: config.KeyData}
	writer, writerErr := configFor(config, admin, true)
	reader, readerErr := configFor(config, admin, false)
	if err := errors.Join(writerErr, readerErr); err != nil {
		return err
	}
	// These fail only for options that configFor does not set.
	c.current.Store(&connection{
		config, dynamic.NewForConfigOrDie(writer), dynamic.NewForConfigOrDie(reader), kubernetes.NewForConfigOrDie(writer),
	})
	return nil
}

func configFor(server *rest.Config, credential Credential, keepAlive bool) (*rest.Config, error) {
	tlsConfig, err := rest.TLSConfigFor(&rest.Config{
		ServerName: server.ServerName, CAData: server.CAData, CertData: credential.Cert, KeyData: credential.Key})
	return &rest.Config{
		Host: server.Host, BearerToken: credential.Token, QPS: -1, UserAgent: "soak-checker", WarningHandler: rest.NoWarnings{},
		Transport: &http.Transport{TLSClientConfig: tlsConfig, DisableKeepAlives: !keepAlive, IdleConnTimeout: time.Minute},
	}, err
}

func (r Resource) in(client *dynamic.DynamicClient) dynamic.ResourceInterface {
	gvr := schema.GroupVersionResource{Version: "v1", Resource: string(r)}
	if r == Leases {
		gvr.Group = "coordination.k8s.io"
	}
	return client.Resource(gvr).Namespace(Namespace)
}

// Create implements API. The value is in an annotation, which is encrypted with the rest of a Secret.
func (c *Client) Create(ctx context.Context, resource Resource, name, value string) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(map[Resource]schema.GroupVersionKind{
		ConfigMaps: {Version: "v1", Kind: "ConfigMap"},
		Secrets:    {Version: "v1", Kind: "Secret"},
		Leases:     {Group: "coordination.k8s.io", Version: "v1", Kind: "Lease"},
	}[resource])
	object.SetName(name)
	object.SetLabels(map[string]string{OwnerLabel: "checker"})
	object.SetAnnotations(map[string]string{valueAnnotation: value})
	_, err := resource.in(c.current.Load().writer).Create(ctx, object, metav1.CreateOptions{})
	return err
}

// Delete implements API.
func (c *Client) Delete(ctx context.Context, resource Resource, name string) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	return notFound(resource.in(c.current.Load().writer).Delete(ctx, name, metav1.DeleteOptions{}))
}

// Get implements API.
func (c *Client) Get(ctx context.Context, resource Resource, name string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	object, err := resource.in(c.current.Load().reader).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return "", notFound(err)
	}
	return object.GetAnnotations()[valueAnnotation], nil
}

// ListOne implements API. It uses the writer's connection, because a stale cache may catch up during a handshake.
func (c *Client) ListOne(ctx context.Context, resource Resource, name string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	list, err := resource.in(c.current.Load().writer).List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + name})
	switch {
	case err != nil:
		return "", err
	case len(list.Items) == 0:
		return "", ErrNotFound
	}
	return list.Items[0].GetAnnotations()[valueAnnotation], nil
}

// List implements API.
func (c *Client) List(ctx context.Context, resource Resource) (map[string]string, uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	list, err := resource.in(c.current.Load().reader).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, 0, err
	}
	values := map[string]string{}
	for i := range list.Items {
		values[list.Items[i].GetName()] = list.Items[i].GetAnnotations()[valueAnnotation]
	}
	revision, err := strconv.ParseUint(list.GetResourceVersion(), 10, 64)
	return values, revision, err
}

// Probe implements API. The pod is a dry run.
func (c *Client) Probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	core := c.current.Load().typed.CoreV1()
	meta := metav1.ObjectMeta{Name: "probe", Labels: map[string]string{OwnerLabel: "checker"}}
	probe := &corev1.ConfigMap{ObjectMeta: meta, Data: map[string]string{"time": time.Now().String()}}
	_, err := core.ConfigMaps(Namespace).Update(ctx, probe, metav1.UpdateOptions{})
	if apierrors.IsNotFound(err) {
		_, err = core.ConfigMaps(Namespace).Create(ctx, probe, metav1.CreateOptions{})
	}
	if err != nil {
		return err
	}
	pod := &corev1.Pod{ObjectMeta: meta, Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "probe", Image: "probe"}}}}
	_, err = core.Pods(Namespace).Create(ctx, pod, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	return err
}

// Authenticate implements API. Every authenticated user may read /api, and an anonymous one may not.
func (c *Client) Authenticate(ctx context.Context, credential Credential) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	config, err := configFor(c.current.Load().config, credential, false)
	if err != nil {
		return err
	}
	err = kubernetes.NewForConfigOrDie(config).RESTClient().Get().AbsPath("/api").Do(ctx).Error()
	if apierrors.IsUnauthorized(err) || apierrors.IsForbidden(err) {
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return err
}

// notFound accepts only a response that names the object: a proxy's 404 does not show that it is missing.
func notFound(err error) error {
	if apierrors.IsNotFound(err) && !apierrors.IsUnexpectedServerError(err) {
		return fmt.Errorf("%w: %w", ErrNotFound, err)
	}
	return err
}
