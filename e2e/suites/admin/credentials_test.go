package admin

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/etcd/etcdops"
)

var signers = []string{"ca", "etcd-client-ca", "etcd-peer-ca", "front-proxy-ca", "service-account"}

// credential is something that a CA or key has signed, with a request that needs it.
type credential struct {
	signer, component, port, path string
	certificate                   []tls.Certificate
	header                        http.Header
	ca                            string // as the tenant publishes it
}

// Every CA and the signing key are regenerated, then rotated, and then the data from before both is restored.
func TestReplacedCredentialsStopWorking(t *testing.T) {
	tc := tenant{hosted.New(scenario.NewOwn(t), "keys", "  replicas: 2")}
	tc.AwaitTwoAPIServers()
	tc.startBackup()
	first := tc.credentials()
	tc.awaitAccepted(first, signers...)
	time.Sleep(6 * time.Second) // for the backup's next delta
	restorePoint := time.Now().UTC().Format(time.RFC3339)

	t.Log("regenerating the service account key")
	tc.regenerate("service-account")
	tc.awaitAccepted(first, signers[:4]...)
	t.Log("regenerating the CAs")
	tc.regenerate(signers[:4]...)
	tc.awaitAccepted(first)
	tc.Reconnect()
	second := tc.credentials()
	tc.awaitAccepted(second, signers...)

	t.Log("rotating")
	var requests []string
	for _, name := range signers {
		force := map[bool]string{true: `, "force": "1"`}[name == "ca" || name == "service-account"]
		requests = append(requests, fmt.Sprintf(`{"name": %q, "id": "1"%s}`, name, force))
	}
	tc.patch(`{"rotation": {"requests": [` + strings.Join(requests, ",") + `]}}`)
	tc.Eventually("the rotations have completed", 15*time.Minute, func(ctx context.Context) (bool, string) {
		out, err := tc.Field(ctx, `{range .status.rotations[*]}{.name} {.phase} {.message}; {end}`)
		return strings.Count(out, " Completed ") == len(signers), fmt.Sprint(out, err)
	})
	tc.Reconnect()
	if accepted := tc.accepted(t.Context(), second); len(accepted) > 0 {
		t.Errorf("after the rotations, these still work: %v", accepted)
	}

	t.Log("restoring")
	tc.metapilot("etcd", "restore", tc.Name, "--time", restorePoint, "--yes")
	tc.AwaitReady()
	tc.awaitAccepted(tc.credentials(), signers...)
	tc.awaitAccepted(append(first, second...))
}

func (tc tenant) startBackup() {
	key, err := age.GenerateX25519Identity()
	tc.must(err)
	tc.Kubectl("create", "secret", "generic", "backup-key", "--from-literal=key="+key.String())
	tc.Apply(`
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: metapilot.io/v1alpha1
kind: EtcdBackup
metadata: {name: keys}
spec: {clusterRef: {name: keys}, storage: {volume: {claimName: backups}, encryptionSecretRef: {name: backup-key}}}`)
	tc.Kubectl("wait", "etcdbackup/keys", "--for=condition=Ready", "--timeout=3m")
}

func (tc tenant) regenerate(names ...string) {
	tc.Kubectl("annotate", "tenantcluster", tc.Name, "metapilot.io/regenerate-credentials="+strings.Join(names, ","))
	tc.Kubectl(append([]string{"--namespace", tc.Home, "delete", "secret", "--wait=false"}, names...)...)
	tc.Eventually("the Secrets are regenerated", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := tc.Field(ctx, `{.metadata.annotations.metapilot\.io/regenerate-credentials}`)
		return err == nil && out == "", fmt.Sprint(out, err)
	})
}

// credentials returns one of each signer, as someone would have who has copied the tenant's Secrets.
func (tc tenant) credentials() []credential {
	tc.Helper()
	from := func(name, signer, component, port, path string) credential {
		secret, err := tc.Client.CoreV1().Secrets(tc.Home).Get(tc.Context(), name, metav1.GetOptions{})
		tc.must(err)
		pair, err := tls.X509KeyPair(secret.Data["tls.crt"], secret.Data["tls.key"])
		tc.must(err)
		return credential{signer, component, port, path, []tls.Certificate{pair}, http.Header{}, string(secret.Data["ca.crt"])}
	}
	proxy := from("front-proxy-client", "front-proxy-ca", "kube-apiserver", "6443", "/api")
	proxy.header.Set("X-Remote-User", "someone")
	return []credential{
		from("kube-scheduler", "ca", "kube-apiserver", "6443", "/api"), proxy,
		from("kube-apiserver-etcd-client", "etcd-client-ca", "etcd", "2379", "/version"),
		from("etcd-peer", "etcd-peer-ca", "etcd", "2380", "/version"),
		{
			signer: "service-account", component: "kube-apiserver", port: "6443", path: "/api",
			header: http.Header{"Authorization": {"Bearer " + tc.As("default").BearerToken}},
		},
	}
}

// awaitAccepted waits until the tenant is at rest, and exactly the credentials of the given signers work.
func (tc tenant) awaitAccepted(all []credential, want ...string) {
	tc.Helper()
	tc.Eventually(fmt.Sprint("only these work: ", want), 2*hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		time.Sleep(2 * time.Second)
		state, _ := tc.Field(ctx, `{.status.conditions[?(@.type=="Ready")].status} {.status.conditions[?(@.type=="RollingOut")].status}`)
		if state != "True False" || tc.Ready(ctx, "kube-apiserver") != 2 {
			return false, "Ready and RollingOut are " + state
		}
		got := tc.accepted(ctx, all)
		return slices.Equal(got, want), fmt.Sprint(got)
	})
}

// accepted presents each credential to every pod, and returns the signers of those that any accepts, or whose CA the
// tenant still publishes for aggregated API servers.
func (tc tenant) accepted(ctx context.Context, all []credential) (names []string) {
	config, err := tc.Cluster.REST()
	tc.must(err)
	dial, err := etcdops.PortForward(config)
	tc.must(err)
	tc.Reconnect()
	published, err := tc.API.CoreV1().ConfigMaps("kube-system").Get(ctx, "extension-apiserver-authentication", metav1.GetOptions{})
	if err != nil {
		return []string{err.Error()}
	}
	for _, c := range all {
		works := c.ca != "" && strings.Contains(published.Data["client-ca-file"]+published.Data["requestheader-client-ca-file"], c.ca)
		for _, pod := range tc.Pods(ctx, c.component) {
			transport := &http.Transport{
				TLSClientConfig:   &tls.Config{InsecureSkipVerify: true, Certificates: c.certificate},
				DisableKeepAlives: true,
				DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
					return dial(ctx, fmt.Sprintf("%s.pod.%s.svc:%s", pod.Name, tc.Home, c.port))
				},
			}
			request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://localhost"+c.path, http.NoBody)
			tc.must(err)
			request.Header = c.header
			if response, err := (&http.Client{Transport: transport, Timeout: 10 * time.Second}).Do(request); err == nil {
				works = response.Body.Close() == nil && response.StatusCode == http.StatusOK || works
			}
		}
		if works {
			names = append(names, c.signer)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
