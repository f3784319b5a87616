package tenant

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/credentials/userconfig"
)

func apiServerPod(name string, ready corev1.ConditionStatus) *corev1.Pod {
	return &corev1.Pod{
		Namespace: "tc-demo", Name: name, Labels: map[string]string{
			v1alpha1.TenantLabel: "demo", v1alpha1.FleetLabel: "fleet", v1alpha1.ComponentLabel: "kube-apiserver",
		},
		Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: ready}}},
	}
}

// testTunnel forwards to servers by pod name. Only the pod "first" exists at the start.
func testTunnel(t *testing.T, servers map[string]*httptest.Server) *tunnel {
	t.Helper()
	for _, server := range servers {
		t.Cleanup(server.Close)
	}
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: servers["first"].Certificate().Raw})
	kubeconfig, err := userconfig.Admin{CA: ca}.Encode()
	scheme := runtime.NewScheme()
	must(t, err, corev1.AddToScheme(scheme), v1alpha1.AddToScheme(scheme))
	secret := &corev1.Secret{
		Namespace: "fleet", Name: "demo-kubeconfig", Data: map[string][]byte{"value": kubeconfig},
	}
	tc := &v1alpha1.TenantCluster{Namespace: "fleet", Name: "demo"}
	tc.Status.Namespace = "tc-demo"
	return &tunnel{
		tenant: tc,
		meta:   fake.NewClientBuilder().WithScheme(scheme).WithObjects(secret, apiServerPod("first", corev1.ConditionTrue)).Build(),
		portForward: func(_ context.Context, address string) (net.Conn, error) {
			server := servers[strings.TrimSuffix(address, ".kube-apiserver.tc-demo.svc:6443")]
			if server == nil {
				return nil, fmt.Errorf("cannot forward to %s", address)
			}
			return net.Dial("tcp", server.Listener.Addr().String())
		},
	}
}

func namedServers(names ...string) map[string]*httptest.Server {
	servers := map[string]*httptest.Server{}
	for _, name := range names {
		servers[name] = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, name) }))
	}
	return servers
}

func TestConnectOutlastsTheAPIServer(t *testing.T) {
	ctx, servers := t.Context(), namedServers("first", "not-ready", "second")
	tunnel := testTunnel(t, servers)
	var path string
	must(t, tunnel.withLocalPort(ctx, log.New(io.Discard, "", 0), func(kubeconfig string) error {
		path = kubeconfig
		config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
		must(t, err)
		api := kubernetes.NewForConfigOrDie(config).RESTClient()
		expect := func(pod string) {
			if got, err := api.Get().DoRaw(ctx); string(got) != pod {
				t.Errorf("got %q and %v, want a response from %s", got, err, pod)
			}
		}
		expect("first")

		servers["first"].Close()
		must(t, tunnel.meta.Delete(ctx, apiServerPod("first", "")), tunnel.meta.Create(ctx, apiServerPod("not-ready", corev1.ConditionFalse)))
		created := make(chan error, 1)
		time.AfterFunc(100*time.Millisecond, func() { created <- tunnel.meta.Create(ctx, apiServerPod("second", corev1.ConditionTrue)) })
		expect("second")
		return <-created
	}))
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the admin's kubeconfig was left behind: %v", err)
	}
}

func TestConnectReportsWhyItCannotForward(t *testing.T) {
	tunnel, forbidden := testTunnel(t, namedServers("first")), errors.New("forbidden")
	tunnel.portForward = func(context.Context, string) (net.Conn, error) { return nil, forbidden }
	if err := tunnel.withLocalPort(t.Context(), log.Default(), func(string) error { return nil }); !errors.Is(err, forbidden) {
		t.Errorf("got %v, want the error of the port-forward", err)
	}
}

func TestConnectPassesTheKubeconfigAndTheExitCode(t *testing.T) {
	t.Setenv("KUBECONFIG", "meta")
	err := runWithKubeconfig("tenant", []string{"sh", "-c", `test "$KUBECONFIG" = tenant && exit 7`})
	if exit, _ := errors.AsType[cli.ExitError](err); exit.Code != 7 {
		t.Errorf("got %v, want exit code 7", err)
	}
}
