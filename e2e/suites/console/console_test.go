// Package console runs the console from its chart and image, and reads a real tenant through it.
package console

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
	"github.com/metapilot/metapilot/internal/testing/require"
)

func TestMain(m *testing.M) { scenario.Main(m) }

var must = require.NoError

// install runs the console in the scenario's namespace, and returns a client that reaches it by port forwarding.
func install(s *scenario.Scenario) *http.Client {
	store, err := component.NewStore()
	must(s, err)
	r := progress.New(s.Output())
	built, err := cluster.Build(s.Context(), store, r, component.Console)
	must(s, err)
	must(s, s.Cluster.Load(s.Context(), r, built[component.Console]))
	off := map[string]any{"enabled": false}
	manifests, err := charts.Render(charts.Metapilot, s.Namespace, component.DefaultVersion, map[string]any{
		"masterOperator": off, "workloadRecommender": off, "clusterScaler": off, "priorityClass": map[string]any{"create": false},
		"console": map[string]any{"enabled": true, "image": built[component.Console].ImageRef(), "tenantKeys": true},
	})
	must(s, err)
	s.Apply(manifests)
	s.Cleanup(func() {
		_, err := s.TryKubectl(context.WithoutCancel(s.Context()),
			"delete", "clusterroles,clusterrolebindings", "--selector=app.kubernetes.io/name=console")
		must(s, err)
	})
	s.Kubectl("rollout", "status", "deployment/console", "--timeout=3m")
	pod := s.Kubectl("get", "pods", "--selector=app.kubernetes.io/name=console", "-o", "jsonpath={.items[0].metadata.name}")
	config, err := clientcmd.BuildConfigFromFlags("", s.Cluster.Kubeconfig())
	must(s, err)
	dial, err := etcdops.PortForward(config)
	must(s, err)
	return &http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true, // The certificate is self-signed.
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return dial(ctx, strings.TrimSpace(pod)+".console."+s.Namespace+".svc:8443")
		},
	}}
}

func TestConsoleInTheCluster(t *testing.T) {
	s := scenario.New(t)
	c := install(s)
	tc := hosted.New(s, "viewed", "  apiGateway: {}\n")
	const password = "correct-horse-battery"
	_, err := tc.API.CoreV1().Secrets("default").Create(t.Context(), &corev1.Secret{
		Name: "database", StringData: map[string]string{"password": password},
	}, metav1.CreateOptions{})
	must(s, err)
	s.Kubectl("create", "serviceaccount", "viewer")
	account := "--serviceaccount=" + s.Namespace + ":viewer"
	for _, role := range []string{"viewer", "key-browser"} {
		s.Kubectl("create", "rolebinding", role, "--clusterrole=metapilot:console-"+role, account)
	}
	for _, args := range [][]string{
		{"role", "clients", "--verb=list,get,create", "--resource=pods,pods/portforward"},
		{"rolebinding", "clients", "--role=clients", account},
	} {
		s.Kubectl(append([]string{"--namespace", tc.Home, "create"}, args...)...)
	}
	token := strings.TrimSpace(s.Kubectl("create", "token", "viewer"))
	object := s.Namespace + "/" + tc.Name
	for path, want := range map[string]string{
		"fleet":                          `"name":"` + tc.Name + `"`,
		"tenants/" + object + "/clients": `"gateways":1`,
		"etcd/" + object:                 `"healthy":true`,
		"etcd/" + object + "/keys?prefix=/registry/namespaces/":            "/registry/namespaces/default",
		"etcd/" + object + "/value?key=/registry/secrets/default/database": "password: (hidden)",
	} {
		s.Eventually(fmt.Sprintf("%s has %s", path, want), 2*time.Minute, func(ctx context.Context) (bool, string) {
			body, err := get(ctx, c, path, token)
			return err == nil && strings.Contains(body, want), fmt.Sprint(body, err)
		})
	}
	logged := fmt.Sprintf(`user="system:serviceaccount:%s:viewer" cluster=%q key="/registry/secrets/default/database"`, s.Namespace, object)
	if log := s.Kubectl("logs", "deployment/console"); !strings.Contains(log, logged) || strings.Contains(log, password) {
		t.Errorf("the log must have %s and no value, and is:\n%s", logged, log)
	}
}

func get(ctx context.Context, c *http.Client, path, token string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://console/api/"+path, nil)
	if err != nil {
		return "", err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := c.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}
