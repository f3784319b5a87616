package tenantworkers

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const tenantNamespace = "tc-demo-0d3c5ab1"

// fixture is one real control plane that is both the meta cluster and the tenant. It serves the tenant's certificate by
// SNI, and accepts clients of the tenant's CA.
type fixture struct {
	client.Client
	env      *testenv.Env
	ca       *pki.Authority
	folder   string
	endpoint string
	clock    *clocktesting.FakePassiveClock
	r        *Reconciler
	dns      staticResolver
}

type staticResolver map[string][]netip.Addr

func (s staticResolver) LookupNetIP(_ context.Context, _, host string) ([]netip.Addr, error) {
	if s[host] == nil {
		return nil, &net.DNSError{Name: host, IsNotFound: true}
	}
	return s[host], nil
}

var must = require.NoError

func eventually(t *testing.T, check func() error) {
	t.Helper()
	var last error
	err := wait.PollUntilContextTimeout(t.Context(), 200*time.Millisecond, 2*time.Minute, true,
		func(context.Context) (bool, error) { last = check(); return last == nil, nil })
	if err != nil {
		t.Fatalf("timed out: %v", last)
	}
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{
		folder: t.TempDir(), clock: clocktesting.NewFakePassiveClock(time.Now()),
		dns: staticResolver{"localhost": {netip.MustParseAddr("192.0.2.10"), netip.MustParseAddr("2001:db8::10")}},
	}
	var err error
	f.ca, err = pki.NewAuthority("demo", time.Now(), time.Hour)
	must(t, err)
	serving := f.issue(t, pki.Request{CommonName: "api", Hosts: []string{"localhost", "kube-apiserver." + tenantNamespace + ".svc"}})
	flags := map[string]string{
		"tls-sni-cert-key":   f.write(t, "api.crt", serving.Cert) + "," + f.write(t, "api.key", serving.Key),
		"authorization-mode": "Node,RBAC", "enable-bootstrap-token-auth": "true", "endpoint-reconciler-type": "none",
	}
	f.env = testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}, APIServer: flags})
	scheme := runtime.NewScheme()
	must(t, clientgoscheme.AddToScheme(scheme))
	must(t, v1alpha1.AddToScheme(scheme))
	f.Client, err = client.New(f.env.Config, client.Options{Scheme: scheme})
	must(t, err)
	server, err := url.Parse(f.env.Config.Host)
	must(t, err)
	f.endpoint = "localhost:" + server.Port()
	f.trustTenantCA(t)
	f.startControllerManager(t)
	f.createTenant(t, server.Port())
	f.r = &Reconciler{
		Client: f.Client, Direct: f.Client, Clock: f.clock, Images: tenantplan.Images{Repository: "registry.k8s.io"},
		Resolver: f.dns,
		Dialer: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, network, server.Host)
		},
	}
	return f
}

func (f *fixture) issue(t *testing.T, request pki.Request) pki.Pair {
	request.Client, request.Validity = true, time.Hour
	pair, err := f.ca.Issue(request, time.Now())
	must(t, err)
	return pair
}

func (f *fixture) write(t *testing.T, name string, content []byte) string {
	path := filepath.Join(f.folder, name)
	must(t, os.WriteFile(path, content, 0o600))
	return path
}

func (f *fixture) kubeconfig(t *testing.T, user *clientcmdapi.AuthInfo) []byte {
	raw, err := clientcmd.Write(clientcmdapi.Config{
		Clusters:  map[string]*clientcmdapi.Cluster{"c": {Server: "https://" + f.endpoint, CertificateAuthorityData: f.ca.Cert}},
		AuthInfos: map[string]*clientcmdapi.AuthInfo{"u": user},
		Contexts:  map[string]*clientcmdapi.Context{"x": {Cluster: "c", AuthInfo: "u"}}, CurrentContext: "x",
	})
	must(t, err)
	return raw
}

// trustTenantCA extends the client CA file, which the API server reloads.
func (f *fixture) trustTenantCA(t *testing.T) {
	path := f.env.ControlPlane.APIServer.Configure().Get("client-ca-file").Get(nil)[0]
	own, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path+".new", append(own, f.ca.Cert...), 0o600))
	must(t, os.Rename(path+".new", path))
}

func (f *fixture) startControllerManager(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), filepath.Join(f.env.BinaryAssetsDirectory, "kube-controller-manager"),
		"--kubeconfig="+f.write(t, "admin.kubeconfig", f.env.KubeConfig), "--leader-elect=false", "--secure-port=0",
		"--controllers=bootstrapsigner,csrapproving,csrsigning,deployment,replicaset,daemonset,endpoint,endpointslice",
		"--cluster-signing-cert-file="+f.write(t, "ca.crt", f.ca.Cert), "--cluster-signing-key-file="+f.write(t, "ca.key", f.ca.Key))
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, cmd.Start())
	t.Cleanup(func() { t.Log("kube-controller-manager ended:", cmd.Wait()) })
}

// createTenant creates what the tenant controller would have, with an API server from before revisionWorkers.
func (f *fixture) createTenant(t *testing.T, port string) {
	f.create(t, fmt.Sprintf(`
{apiVersion: v1, kind: Namespace, metadata: {name: fleet}}
---
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s, labels: {%[2]s: demo, %[3]s: fleet}}
---
apiVersion: v1
kind: Service
metadata: {name: konnectivity, namespace: %[1]s}
spec: {type: NodePort, ports: [{port: 8132, nodePort: 30132}]}
---
apiVersion: v1
kind: Pod
metadata: {name: api, namespace: %[1]s, labels: {%[4]s: kube-apiserver}}
spec: {containers: [{name: api, image: api}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: admins}
roleRef: {kind: ClusterRole, name: cluster-admin}
subjects: [{kind: Group, name: %[5]q}]
---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: demo, namespace: fleet}
spec:
  version: v1.36.3
  expose: {type: NodePort, hostname: localhost}
  controlPlaneEndpoint: {host: localhost, port: %[6]s}
  network: {serviceCIDRs: [10.0.0.0/16]}
`, tenantNamespace, v1alpha1.TenantLabel, v1alpha1.FleetLabel, v1alpha1.ComponentLabel, tenantplan.AdminGroup, port))
	for name, data := range map[string]map[string][]byte{
		tenantplan.CA: {"tls.crt": f.ca.Cert, "tls.key": f.ca.Key}, tenantplan.APIServer: {"ca.crt": f.ca.Cert},
	} {
		must(t, f.Create(t.Context(), &corev1.Secret{Namespace: tenantNamespace, Name: name, Data: data}))
	}
	tc := f.tenant(t)
	tc.Status = v1alpha1.TenantClusterStatus{Namespace: tenantNamespace, Version: "v1.36.3", Conditions: []metav1.Condition{{
		Type: v1alpha1.AvailableCondition, Status: metav1.ConditionTrue, Reason: "CanaryPassed", LastTransitionTime: metav1.Now(),
	}}}
	must(t, f.Status().Update(t.Context(), tc))
}

func (f *fixture) create(t *testing.T, text string) {
	t.Helper()
	objects, err := manifest.Decode("test", []byte(text))
	must(t, err)
	for _, object := range objects {
		must(t, f.Create(t.Context(), object.Unstructured))
	}
}

func (f *fixture) tenant(t *testing.T) *v1alpha1.TenantCluster {
	tc := &v1alpha1.TenantCluster{}
	must(t, f.Get(t.Context(), client.ObjectKey{Namespace: "fleet", Name: "demo"}, tc))
	return tc
}

func (f *fixture) setWorkers(t *testing.T, workers *v1alpha1.Workers) {
	tc := f.tenant(t)
	tc.Spec.Workers = workers
	must(t, f.Update(t.Context(), tc))
}

// reconcile runs once after the given time, and returns the tenant.
func (f *fixture) reconcile(t *testing.T, after time.Duration) *v1alpha1.TenantCluster {
	t.Helper()
	f.clock.SetTime(f.clock.Now().Add(after))
	_, err := f.r.Reconcile(t.Context(), reconcile.Request{Namespace: "fleet", Name: "demo"})
	must(t, err)
	return f.tenant(t)
}

// await reconciles until an add-on has a state, and returns its message. An empty state stands for an absent add-on.
func (f *fixture) await(t *testing.T, name string, state v1alpha1.AddonState) (message string) {
	t.Helper()
	eventually(t, func() error {
		tc := f.reconcile(t, repairPeriod)
		if tc.Status.Workers == nil {
			return fmt.Errorf("no status.workers: %+v", tc.Status.Conditions)
		}
		var found v1alpha1.AddonStatus
		for _, addon := range tc.Status.Workers.Addons {
			if addon.Name == name {
				found = addon
			}
		}
		if message = found.Message; found.State != state {
			return fmt.Errorf("%s is not %q: %+v %+v", name, state, tc.Status.Workers, tc.Status.Conditions)
		}
		return nil
	})
	return message
}

// get reads an object that must exist.
func get[T client.Object](t *testing.T, f *fixture, namespace, name string, into T) T {
	t.Helper()
	must(t, f.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, into))
	return into
}

func (f *fixture) wantExists(t *testing.T, namespace, name string, into client.Object, want bool) {
	t.Helper()
	err := f.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, into)
	must(t, client.IgnoreNotFound(err))
	if exists := err == nil && into.GetDeletionTimestamp() == nil; exists != want {
		t.Errorf("%T %s/%s exists: %t, want %t", into, namespace, name, exists, want)
	}
}
