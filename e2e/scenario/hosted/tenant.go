// Package hosted has e2e helpers to create and probe tenants, and to stop Metapilot's controllers.
package hosted

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// ReadyTimeout is the timeout for a tenant to be created or to recover.
const ReadyTimeout = 3 * time.Minute

// Tenant is a TenantCluster in the namespace of a scenario.
type Tenant struct {
	*scenario.Scenario
	Name   string
	Home   string // namespace of its control plane pods
	Config *rest.Config
	API    *kubernetes.Clientset

	kubeconfig []byte
	gateway    string // where to connect instead of resolving the endpoint
}

// New creates a tenant and waits until it is Ready. spec has further YAML fields of its spec.
func New(s *scenario.Scenario, name, spec string) *Tenant {
	s.Helper()
	return NewOf(s, name, component.SelectedVersion(), spec)
}

// NewOf is like New, with the given Kubernetes version.
func NewOf(s *scenario.Scenario, name, version, spec string) *Tenant {
	s.Helper()
	tc := &Tenant{Scenario: s, Name: name}
	s.Apply(fmt.Sprintf(`
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: %s}
spec:
  version: %s
  expose: {type: NodePort, hostname: %q}
%s`, name, version, NodeAddress(s), spec))
	tc.addDiagnostics()
	tc.awaitAndConnect()
	return tc
}

// In connects to an existing tenant in another namespace.
func In(s *scenario.Scenario, namespace, name string) *Tenant {
	s.Helper()
	scoped := *s
	scoped.Namespace = namespace
	tc := &Tenant{Scenario: &scoped, Name: name}
	tc.awaitAndConnect()
	return tc
}

// Through connects to an existing tenant at the address of its Gateway, because its hostname does not resolve here.
func Through(s *scenario.Scenario, name, gateway string) *Tenant {
	s.Helper()
	tc := &Tenant{Scenario: s, Name: name, gateway: gateway}
	tc.addDiagnostics()
	tc.awaitAndConnect()
	return tc
}

func (tc *Tenant) throughGateway(kubeconfig []byte) []byte {
	tc.Helper()
	config, err := clientcmd.Load(kubeconfig)
	require.NoError(tc.T, err)
	for _, cluster := range config.Clusters {
		cluster.Server, cluster.TLSServerName = "https://"+tc.gateway, tc.Get("{.spec.expose.hostname}")
	}
	kubeconfig, err = clientcmd.Write(*config)
	require.NoError(tc.T, err)
	return kubeconfig
}

func (tc *Tenant) awaitAndConnect() {
	tc.Helper()
	tc.AwaitReady()
	tc.Home = tc.Get("{.status.namespace}")
	tc.Reconnect()
}

// addDiagnostics registers what to save of the tenant if the test fails. It selects the pods by label, because their
// namespace may not exist yet.
func (tc *Tenant) addDiagnostics() {
	selector := []string{"--all-namespaces", "--selector", "metapilot.io/tenant=" + tc.Name}
	tc.AddDiagnostic("tenant-"+tc.Name+"-pods.txt", true, append([]string{"get", "pods", "-o", "wide"}, selector...)...)
	tc.AddDiagnostic("tenant-"+tc.Name+"-pods.yaml", false, append([]string{"get", "pods", "-o", "yaml"}, selector...)...)
	tc.AddDiagnostic("metapilot.yaml", false, "get", "metapilot", "-o", "yaml")
	for _, controller := range Programs {
		tc.AddDiagnostic(controller+".log", false, "--namespace", system, "logs", "deployment/"+controller, "--tail=20000")
	}
}

// NodeAddress is where node ports are reached from this machine.
func NodeAddress(s *scenario.Scenario) string {
	s.Helper()
	nodes, err := s.Client.CoreV1().Nodes().List(s.Context(), metav1.ListOptions{Limit: 1})
	require.NoError(s, err)
	for _, a := range nodes.Items[0].Status.Addresses {
		if a.Type == corev1.NodeInternalIP {
			return a.Address
		}
	}
	s.Fatal("the first node has no internal address")
	return ""
}

// Get evaluates a JSONPath template on the TenantCluster with kubectl.
func (tc *Tenant) Get(jsonpath string) string {
	tc.Helper()
	return tc.Kubectl("get", "tenantcluster", tc.Name, "-o", "jsonpath="+jsonpath)
}

// AwaitReady waits until the tenant is usable and not Stalled. It does not wait for a rollout to finish.
func (tc *Tenant) AwaitReady() {
	tc.Helper()
	tc.Eventually("tenant "+tc.Name+" is Ready", ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := tc.Field(ctx, `{range .status.conditions[?(@.type=="Ready")]}{.status} {.reason}: {.message}{end}`)
		return strings.HasPrefix(out, "True"), fmt.Sprint(out, err)
	})
}

// KubeconfigFile writes the admin kubeconfig to a temporary file.
func (tc *Tenant) KubeconfigFile() string {
	tc.Helper()
	path := filepath.Join(tc.TempDir(), "kubeconfig")
	require.NoError(tc.T, os.WriteFile(path, tc.kubeconfig, 0o600))
	return path
}

// Reconnect builds a client from the admin kubeconfig that the operator wrote, as a user does during a CA rotation.
func (tc *Tenant) Reconnect() {
	tc.Helper()
	secret, err := tc.Client.CoreV1().Secrets(tc.Namespace).Get(tc.Context(), tc.Name+"-kubeconfig", metav1.GetOptions{})
	require.NoError(tc.T, err)
	if secret.Type != "cluster.x-k8s.io/secret" || secret.Labels["cluster.x-k8s.io/cluster-name"] != tc.Name {
		tc.Errorf("Secret %s has type %s and labels %v, which Cluster API would not take", secret.Name, secret.Type, secret.Labels)
	}
	if tc.gateway != "" {
		secret.Data["value"] = tc.throughGateway(secret.Data["value"])
	}
	config, err := clientcmd.RESTConfigFromKubeConfig(secret.Data["value"])
	require.NoError(tc.T, err)
	config.QPS = -1
	tc.Config, tc.kubeconfig = config, secret.Data["value"]
	tc.API, err = kubernetes.NewForConfig(config)
	require.NoError(tc.T, err)
}

// CreateMarker creates a marker ConfigMap in the tenant.
func (tc *Tenant) CreateMarker(key string) {
	tc.Helper()
	_, err := tc.API.CoreV1().ConfigMaps("default").Create(tc.Context(), &corev1.ConfigMap{Name: key}, metav1.CreateOptions{})
	if err != nil {
		tc.Fatalf("writing into the tenant: %v", err)
	}
}

// AwaitMarker waits until the marker ConfigMap can be read.
func (tc *Tenant) AwaitMarker(key string) {
	tc.Helper()
	tc.Eventually("the tenant still has "+key, ReadyTimeout, func(ctx context.Context) (bool, string) {
		_, err := tc.API.CoreV1().ConfigMaps("default").Get(ctx, key, metav1.GetOptions{})
		return err == nil, fmt.Sprint(err)
	})
}

// Pods lists the pods of a component.
func (tc *Tenant) Pods(ctx context.Context, component string) []corev1.Pod {
	tc.Helper()
	list, err := tc.Client.CoreV1().Pods(tc.Home).List(ctx, metav1.ListOptions{LabelSelector: "metapilot.io/component=" + component, Limit: 50})
	require.NoError(tc.T, err)
	return list.Items
}

// Kill force-deletes pods, which simulates a node failure.
func (tc *Tenant) Kill(pods ...corev1.Pod) {
	tc.Helper()
	for _, p := range pods {
		err := tc.Client.CoreV1().Pods(tc.Home).Delete(tc.Context(), p.Name, *metav1.NewDeleteOptions(0))
		require.NoError(tc.T, err)
	}
}

// AwaitTwoAPIServers waits until two API servers are ready.
func (tc *Tenant) AwaitTwoAPIServers() {
	tc.Helper()
	tc.Eventually("both API servers are ready", ReadyTimeout, func(ctx context.Context) (bool, string) {
		ready := tc.Ready(ctx, "kube-apiserver")
		return ready == 2, fmt.Sprint(ready, " ready")
	})
}

// Ready counts the ready pods of a component.
func (tc *Tenant) Ready(ctx context.Context, component string) (n int) {
	for _, p := range tc.Pods(ctx, component) {
		if p.DeletionTimestamp == nil && scenario.Ready(&p) {
			n++
		}
	}
	return n
}

// Identities returns the names and UIDs of the tenant's pods, to detect replacements.
func (tc *Tenant) Identities() string {
	tc.Helper()
	return tc.Kubectl("--namespace", tc.Home, "get", "pods", "--sort-by=.metadata.name", "-o", "jsonpath={range .items[*]}{.metadata.name} {.metadata.uid};{end}")
}
