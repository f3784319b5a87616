// Package doctor checks whether a cluster meets Metapilot's prerequisites and whether an installation is healthy.
//
// It changes nothing: it sends only reads, access reviews and token requests, which the API server does not store.
package doctor

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/discovery"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const connectionCheck = "api-server"

// cluster holds the clients and the data that all checks share.
type cluster struct {
	client    client.Client
	discovery *discovery.DiscoveryClient
	namespace string // Metapilot's own.
	version   string // Of the API server.

	// Several checks need these lists, which are read once.
	deployments func() ([]appsv1.Deployment, error)
	nodes       func() ([]corev1.Node, error)
	tenants     func() ([]v1alpha1.TenantCluster, error)
	scalers     func() ([]v1alpha1.ClusterScaler, error)
}

type check struct {
	name string
	run  func(context.Context) (Result, error)
	// statusOnError is the status if run returns an error: Fail for a requirement, and Warn for a recommendation.
	statusOnError Status
}

func (c *cluster) checks() []check {
	return []check{
		{"kubernetes-version", c.checkVersion, Fail},
		{"pod-resize", c.checkResize, Fail},
		{"admission-policy", c.checkAdmissionPolicy, Fail},
		{"metrics-api", c.checkMetrics, Fail},
		{"storage-class", c.checkStorageClass, Fail},
		{"nodes", c.checkNodes, Fail},
		{"node-packing", c.checkPacking, Warn},
		{"savings", c.checkSavings, Warn},
		{"kubelet-certificates", c.checkKubeletCertificates, Warn},
		{"openshift", c.checkOpenShift, Warn},
		{"install-permissions", c.checkInstallPermissions, Warn},
		{"crds", c.checkCRDs, Fail},
		{"controllers", c.checkControllers, Fail},
		{"etcd-agent", c.checkAgentImage, Warn},
		{"secret-access", c.checkSecretAccess, Warn},
		{"tenant-policy", c.checkTenantPolicy, Warn},
		{"backup-isolation", c.checkBackupIsolation, Warn},
		{"priority", c.checkPriority, Warn},
		{"network-policies", c.checkNetworkPolicies, Warn},
		{"endpoints", c.checkEndpoints, Warn},
		{"production", c.checkProduction, Warn},
		{"leases", c.checkLeases, Fail},
		{"shards", c.checkShards, Warn},
		{"workload-permissions", c.checkWorkloadPermissions, Warn},
		{"resource-quotas", c.checkQuotas, Warn},
		{"limit-ranges", c.checkLimitRanges, Warn},
	}
}

// Run runs all checks against a cluster. Metapilot is, or will be, installed in the given namespace. If the API server
// cannot be reached, the report has only that result. The caller limits each request with config.Timeout.
func Run(ctx context.Context, config *rest.Config, namespace string) Report {
	c, err := connect(ctx, config, namespace)
	if err != nil {
		return Unreachable(fmt.Errorf("cannot connect to %s: %w", config.Host, err))
	}
	results := []Result{{Name: connectionCheck, Status: Pass, Message: "connected to " + config.Host}}
	for _, check := range c.checks() {
		result, err := check.run(ctx)
		if err != nil {
			result = Result{Status: check.statusOnError, Message: "could not check: " + err.Error(), Remedy: remedyFor(err)}
		}
		result.Name = check.name
		results = append(results, result)
	}
	return newReport(results...)
}

// Unreachable returns the report for a cluster that no request could be sent to.
func Unreachable(err error) Report {
	return newReport(Result{Name: connectionCheck, Status: Fail, Message: err.Error(), Remedy: remedyFor(err)})
}

func remedyFor(err error) string {
	var certificate *tls.CertificateVerificationError
	var status apierrors.APIStatus
	switch {
	case apierrors.IsForbidden(err):
		return "grant this user the missing RBAC permission, or run metapilot doctor as a cluster administrator"
	case apierrors.IsUnauthorized(err):
		return "log in again: the API server rejected the credentials in the kubeconfig"
	case errors.As(err, &certificate):
		return "get a current kubeconfig: its CA or server name does not match the API server's certificate"
	case errors.As(err, &status):
		return "check the API server's health with kubectl get --raw '/readyz?verbose'"
	default:
		return "select the cluster with --kubeconfig or KUBECONFIG, and check that kubectl version reaches it"
	}
}

func connect(ctx context.Context, config *rest.Config, namespace string) (*cluster, error) {
	config = rest.CopyConfig(config)
	config.QPS, config.WarningHandler = -1, rest.NoWarnings{}
	scheme := runtime.NewScheme()
	err := errors.Join(clientgoscheme.AddToScheme(scheme), apiextensionsv1.AddToScheme(scheme), v1alpha1.AddToScheme(scheme))
	if err != nil {
		return nil, err
	}
	c := &cluster{namespace: namespace}
	if c.discovery, err = discovery.NewDiscoveryClientForConfig(config); err != nil {
		return nil, err
	}
	var version struct {
		GitVersion string `json:"gitVersion"`
	}
	if err := c.getJSON(ctx, "/version", &version); err != nil {
		return nil, err
	}
	c.version = version.GitVersion
	c.client, err = client.New(config, client.Options{Scheme: scheme})
	c.initCachedLists(ctx)
	return c, err
}

func (c *cluster) initCachedLists(ctx context.Context) {
	c.tenants = sync.OnceValues(func() ([]v1alpha1.TenantCluster, error) {
		tenants, err := list[v1alpha1.TenantCluster](ctx, c, &v1alpha1.TenantClusterList{})
		return tenants, ignoreMissingKind(err)
	})
	c.deployments = sync.OnceValues(func() ([]appsv1.Deployment, error) {
		return list[appsv1.Deployment](ctx, c, &appsv1.DeploymentList{}, client.InNamespace(c.namespace), partOfMetapilot)
	})
	c.nodes = sync.OnceValues(func() ([]corev1.Node, error) { return list[corev1.Node](ctx, c, &corev1.NodeList{}) })
	c.scalers = sync.OnceValues(func() ([]v1alpha1.ClusterScaler, error) {
		scalers, err := list[v1alpha1.ClusterScaler](ctx, c, &v1alpha1.ClusterScalerList{})
		return scalers, ignoreMissingKind(err)
	})
}
