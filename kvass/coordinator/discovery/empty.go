package discovery

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	commonconfig "github.com/prometheus/common/config"
	"github.com/prometheus/prometheus/discovery"
	"github.com/prometheus/prometheus/discovery/file"
	"github.com/prometheus/prometheus/discovery/kubernetes"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// isKnownEmpty reports whether a provider certainly has no targets. File and Kubernetes discovery send nothing in that
// case, which looks the same as a provider that has not responded yet.
func isKnownEmpty(ctx context.Context, c discovery.Config) bool {
	switch c := c.(type) {
	case *file.SDConfig:
		return !slices.ContainsFunc(c.Files, func(pattern string) bool {
			found, err := filepath.Glob(pattern)
			return err != nil || len(found) > 0
		})
	case *kubernetes.SDConfig:
		found, err := anyObjectMatches(ctx, c)
		return err == nil && !found
	}
	return false
}

var roleResources = map[kubernetes.Role]schema.GroupVersionResource{
	kubernetes.RoleNode:          {Version: "v1", Resource: "nodes"},
	kubernetes.RolePod:           {Version: "v1", Resource: "pods"},
	kubernetes.RoleService:       {Version: "v1", Resource: "services"},
	kubernetes.RoleEndpoint:      {Version: "v1", Resource: "endpoints"},
	kubernetes.RoleEndpointSlice: {Group: "discovery.k8s.io", Version: "v1", Resource: "endpointslices"},
	kubernetes.RoleIngress:       {Group: "networking.k8s.io", Version: "v1", Resource: "ingresses"},
}

const listTimeout = 10 * time.Second

func anyObjectMatches(ctx context.Context, c *kubernetes.SDConfig) (bool, error) {
	config, err := restConfig(c)
	if err != nil {
		return false, err
	}
	client, err := metadata.NewForConfig(config)
	if err != nil {
		return false, err
	}
	namespaces, err := namespacesOf(c)
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	options := metav1.ListOptions{Limit: 1}
	for _, s := range c.Selectors {
		if s.Role == c.Role {
			options.LabelSelector, options.FieldSelector = s.Label, s.Field
		}
	}
	for _, namespace := range namespaces {
		list, err := client.Resource(roleResources[c.Role]).Namespace(namespace).List(ctx, options)
		if err != nil || len(list.Items) > 0 {
			return true, err
		}
	}
	return false, nil
}

// restConfig connects to the API server as Prometheus's discovery does.
func restConfig(c *kubernetes.SDConfig) (*rest.Config, error) {
	if c.APIServer.URL == nil {
		return clientcmd.BuildConfigFromFlags("", c.KubeConfig) // An empty path selects the in-cluster configuration.
	}
	transport, err := commonconfig.NewRoundTripperFromConfig(c.HTTPClientConfig, "kubernetes_sd")
	return &rest.Config{Host: c.APIServer.String(), Transport: transport}, err
}

const ownNamespaceFile = "/var/run/secrets/kubernetes.io/serviceaccount/namespace"

func namespacesOf(c *kubernetes.SDConfig) ([]string, error) {
	names := slices.Clone(c.NamespaceDiscovery.Names)
	if c.NamespaceDiscovery.IncludeOwnNamespace {
		name, err := os.ReadFile(ownNamespaceFile)
		return append(names, string(name)), err
	}
	if len(names) == 0 || c.Role == kubernetes.RoleNode {
		return []string{metav1.NamespaceAll}, nil
	}
	return names, nil
}
