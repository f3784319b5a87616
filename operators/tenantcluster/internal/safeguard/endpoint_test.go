package safeguard

import (
	"context"
	"fmt"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
)

const endpoint, service = "demo.example.org:443", "kube-apiserver." + home + ".svc:6443"

// exposedTenant has a real API server and node lifecycle controller. Its node "connected" keeps reporting, so that
// Kubernetes does not stop evictions by itself.
type exposedTenant struct {
	*fixture
	admin, nodeController client.Client
}

func (f *fixture) file(name string, content []byte) string {
	path := filepath.Join(f.TempDir(), name)
	f.must(os.WriteFile(path, content, 0o600))
	return path
}

func newExposedTenant(t *testing.T) *exposedTenant {
	ca, err := pki.NewAuthority("demo", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	e := &exposedTenant{fixture: newFixture(t,
		v1alpha1.TenantClusterSpec{
			Expose: v1alpha1.Expose{Type: v1alpha1.ExposeLoadBalancer}, ControlPlaneEndpoint: &v1alpha1.Endpoint{Host: "demo.example.org", Port: 443},
		},
		&corev1.Namespace{ObjectMeta: owned("", home, "")},
		&corev1.Secret{ObjectMeta: owned(home, "ca", ""), Data: map[string][]byte{"tls.crt": ca.Cert, "tls.key": ca.Key}},
		&corev1.Secret{ObjectMeta: owned(home, "kube-apiserver", ""), Data: map[string][]byte{"ca.crt": ca.Cert}},
	)}
	hosts := []string{"demo.example.org", "kube-apiserver." + home + ".svc"}
	serving, err := ca.Issue(pki.Request{CommonName: "api", Hosts: hosts, Validity: time.Hour}, time.Now())
	e.must(err)
	env := testenv.Start(t, testenv.Options{APIServer: map[string]string{
		"tls-sni-cert-key": e.file("api.crt", serving.Cert) + "," + e.file("api.key", serving.Key),
	}})
	clientCAs := env.ControlPlane.APIServer.Configure().Get("client-ca-file").Get(nil)[0] // The API server reloads it.
	trusted, err := os.ReadFile(clientCAs)
	e.must(err, os.WriteFile(clientCAs+".new", append(trusted, ca.Cert...), 0o600), os.Rename(clientCAs+".new", clientCAs))
	server, err := url.Parse(env.Config.Host)
	e.must(err)
	e.routes[service] = server.Host

	e.admin, err = client.New(env.Config, client.Options{})
	e.must(err)
	impersonating := rest.CopyConfig(env.Config)
	impersonating.Impersonate.UserName = "system:serviceaccount:kube-system:node-controller"
	e.nodeController, err = client.New(impersonating, client.Options{})
	e.must(err, e.admin.Create(t.Context(), &rbacv1.ClusterRoleBinding{
		Name: "admins", RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects: []rbacv1.Subject{{Kind: "Group", Name: tenantaccess.Admin.Groups[0]}},
	}), e.admin.Create(t.Context(), node("connected")), e.admin.Create(t.Context(), node("cut-off")))

	manager := exec.CommandContext(t.Context(), filepath.Join(env.BinaryAssetsDirectory, "kube-controller-manager"),
		"--kubeconfig="+e.file("kubeconfig", env.KubeConfig), "--leader-elect=false", "--secure-port=0", "--controllers=nodelifecycle",
		"--use-service-account-credentials", "--node-monitor-period=500ms", "--node-startup-grace-period=1s",
		"--node-monitor-grace-period=3s", "--node-eviction-rate=5")
	manager.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	e.must(manager.Start())
	t.Cleanup(func() { t.Log("kube-controller-manager ended:", manager.Wait()) })
	e.heartbeat("cut-off")
	return e
}

func node(name string) *corev1.Node { return &corev1.Node{Name: name} }

func (e *exposedTenant) heartbeat(name string) {
	status := fmt.Appendf(nil, `{"status":{"conditions":[{"type":"Ready","status":"True","lastHeartbeatTime":%q}]}}`, time.Now().Format(time.RFC3339))
	e.must(e.admin.Status().Patch(e.Context(), node(name), client.RawPatch(types.MergePatchType, status)))
}

func (e *exposedTenant) await(what string, done func() bool) {
	e.Helper()
	err := wait.PollUntilContextTimeout(e.Context(), 500*time.Millisecond, 2*time.Minute, true, func(context.Context) (bool, error) {
		e.heartbeat("connected")
		return done(), nil
	})
	if err != nil {
		e.Fatalf("timed out waiting until %s: %+v", what, e.tenant().Status.Conditions)
	}
}

func (e *exposedTenant) evicts() bool {
	n := node("cut-off")
	e.must(e.admin.Get(e.Context(), client.ObjectKeyFromObject(n), n))
	return slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool { return t.Effect == corev1.TaintEffectNoExecute })
}

// tryTaint is a dry run of what the node lifecycle controller does.
func (e *exposedTenant) tryTaint(key string, at time.Time) error {
	patch := fmt.Appendf(nil, `{"spec":{"taints":[{"key":%q,"effect":"NoExecute","timeAdded":%q}]}}`, key, at.Format(time.RFC3339))
	return e.nodeController.Patch(e.Context(), node("connected"), client.RawPatch(types.MergePatchType, patch), client.DryRunAll)
}

func TestEndpointOutage(t *testing.T) {
	const reachable, paused = v1alpha1.EndpointReachableCondition, v1alpha1.EvictionsPausedCondition
	e := newExposedTenant(t)
	awaitCondition := func(conditionType, want string) {
		t.Helper()
		e.await(conditionType+" is "+want, func() bool { return strings.Contains(e.after(1, conditionType), want) })
	}
	stranger := httptest.NewTLSServer(nil)
	defer stranger.Close()
	e.routes[endpoint] = stranger.Listener.Addr().String()
	awaitCondition(reachable, "False NeverReached: the API servers work, but not at the endpoint demo.example.org:443: the certificate there")
	e.expect(0, paused, "absent")
	api := e.routes[service]
	e.routes[endpoint] = api
	awaitCondition(reachable, "True")

	setAvailable := func(status metav1.ConditionStatus) {
		tc := e.tenant()
		apimeta.FindStatusCondition(tc.Status.Conditions, v1alpha1.AvailableCondition).Status = status
		e.must(e.Client.Status().Update(t.Context(), tc))
	}
	setAvailable(metav1.ConditionFalse)
	e.expect(1, reachable, "Unknown NotProbed")
	setAvailable(metav1.ConditionTrue)
	e.expect(1, reachable, "True")

	clear(e.routes)
	e.expect(failureThreshold, reachable, "True") // The API servers are down, which is not the endpoint's fault.
	e.routes[service] = api
	e.await("the node is tainted", e.evicts)
	e.expect(failureThreshold-1, reachable, "True")
	awaitCondition(paused, "True")
	setAvailable(metav1.ConditionFalse)
	e.expect(1, reachable, "False EndpointUnreachable")
	setAvailable(metav1.ConditionTrue)
	e.await("the policy is in force", func() bool { return apierrors.IsInvalid(e.tryTaint(corev1.TaintNodeUnreachable, time.Now())) })
	e.await("the taint is removed", func() bool { e.after(1, paused); return !e.evicts() })
	since := time.Now()
	e.await("the controller has retried", func() bool { return e.evicts() || time.Since(since) > 3*time.Second })
	if e.evicts() {
		t.Fatal("the node was tainted during the outage")
	}
	e.must(e.tryTaint(corev1.TaintNodeNotReady, time.Now()), e.tryTaint(corev1.TaintNodeUnreachable, time.Now().Add(3*renewPeriod)))

	e.routes[endpoint] = api
	awaitCondition(reachable, "True")
	e.expect(1, paused, "True")
	e.clock.SetTime(e.clock.Now().Add(reconnectGrace))
	awaitCondition(paused, "absent")
	e.await("a node that stays away is tainted", e.evicts)

	balancer := &corev1.Service{ObjectMeta: owned(home, "kube-apiserver", "")}
	balancer.Spec.Type, balancer.Spec.ExternalTrafficPolicy = corev1.ServiceTypeNodePort, corev1.ServiceExternalTrafficPolicyLocal
	e.must(e.Client.Create(t.Context(), balancer))
	e.expect(1, reachable, "Unknown ReachableFromInside")

	tc := e.tenant()
	tc.Spec.Expose.SkipProbe = true
	e.must(e.Client.Update(t.Context(), tc))
	e.expect(1, reachable, "absent")
}

func TestOnlySomeLoadBalancersSeeAPodsConnections(t *testing.T) {
	for name, test := range map[string]struct {
		ingress  corev1.LoadBalancerIngress
		bypassed bool
	}{
		"a virtual IP":         {corev1.LoadBalancerIngress{IP: "192.0.2.1", IPMode: new(corev1.LoadBalancerIPModeVIP)}, true},
		"an IP without a mode": {corev1.LoadBalancerIngress{IP: "192.0.2.1"}, true},
		"a proxy":              {corev1.LoadBalancerIngress{IP: "192.0.2.1", IPMode: new(corev1.LoadBalancerIPModeProxy)}, false},
		"a hostname":           {corev1.LoadBalancerIngress{Hostname: "lb.example.org"}, false},
	} {
		s := &corev1.Service{Spec: corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer}}
		s.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{test.ingress}
		if got := kubeProxyBypass(s); (got != "") != test.bypassed {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
