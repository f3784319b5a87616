package plan

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

var kubernetesDirs = flag.String("kubernetes", "",
	"start every preset with these comma-separated <version>=<directory of binaries>, instead of XL with bin/assets")

// binariesSpec uses a file in each component, and most ways to configure kube-apiserver.
const binariesSpec = `
network: {podCIDRs: [10.128.0.0/11], nodeCIDRMaskSize: 25}
etcd: {storage: {size: 16Gi}, dedicated: []}
audit: {policy: {configMap: {name: c, key: audit}}}
authentication: {config: {configMap: {name: c, key: authn}}, serviceAccountIssuer: "https://issuer.example"}
apiServer:
  files: [{path: /etc/authz.yaml, configMap: {name: c, key: authz}}]
  extraArgs:
  - {name: authorization-config, value: /etc/authz.yaml}
  - {name: enable-admission-plugins, value: AlwaysPullImages}
  - {name: api-audiences, value: one}
  - {name: api-audiences, value: two}
  - {name: feature-gates, value: "kube:APIResponseCompression=false"}
controllerManager: {extraArgs: [{name: controllers, value: -ttl}]}
`

// The real components become ready with the rendered flags and files.
func TestComponentsStartWithRenderedFlags(t *testing.T) {
	dirs, tried := "v1.36.3="+filepath.Dir(etcdtest.Binary(t, "etcd")), allPresets[3:]
	if *kubernetesDirs != "" {
		dirs, tried = *kubernetesDirs, allPresets
	}
	for entry := range strings.SplitSeq(dirs, ",") {
		version, dir, _ := strings.Cut(entry, "=")
		for _, p := range tried {
			t.Run(version+"/"+string(p), func(t *testing.T) { startControlPlane(t, version, dir, p) })
		}
	}
}

func startControlPlane(t *testing.T, version, binaries string, p v1alpha1.Preset) {
	w := &world{o: observedWithPreset(p, version), c: newWorld().c}
	w.configure(t, binariesSpec)
	api := config.Minors[config.MinorSeries(version)].ConfigVersions
	w.o.Configuration.Sources = map[string]FileData{"ConfigMap c": {Data: map[string][]byte{
		"audit": []byte("apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Metadata, nonResourceURLs: [/version]}]"),
		"authn": fmt.Appendf(nil, "apiVersion: %s\nkind: AuthenticationConfiguration\nanonymous: {enabled: true, "+
			"conditions: [{path: /livez}, {path: /readyz}]}", api[config.AuthenticationKind][0]),
		"authz": fmt.Appendf(nil, "apiVersion: %s\nkind: AuthorizationConfiguration\nauthorizers: [{type: Node, name: node}, "+
			"{type: RBAC, name: rbac}]", api[config.AuthorizationKind][0]),
	}}}
	w.run()
	plan := Decide(w.o, w.c)
	wantCondition(t, plan, v1alpha1.StalledCondition, "absent")
	host := newLoopbackHost(t, w, binaries)
	logs := map[string]func() string{}
	for _, component := range Components[1:] {
		logs[component] = host.start(t, component, templatesOf(plan)[component].Spec.Containers[0])
	}
	// The controller manager starts its controllers, and checks their flags, only once it leads.
	host.await(t, host.admin, APIServer, "/api/v1/namespaces/default/serviceaccounts/default", "default")
	host.await(t, host.admin, APIServer, "/.well-known/openid-configuration", `"issuer":"https://issuer.example"`)
	host.await(t, host.admin, APIServer, "/version", "major")
	etcdtest.Eventually(t, func(context.Context) error {
		for _, want := range []string{`"requestURI":"/version"`, "NodeRestriction", "AlwaysPullImages"} {
			if !strings.Contains(logs[APIServer](), want) {
				return fmt.Errorf("the log of kube-apiserver lacks %s", want)
			}
		}
		return nil
	})
	host.await(t, host.admin, ControllerManager, "/healthz?verbose", "[+]node-ipam-controller ok")
}

// loopbackHost runs containers as processes. One certificate serves every purpose.
type loopbackHost struct {
	w                *world
	binaries, root   string
	etcd             string
	addresses        map[string]string
	anonymous, admin *http.Client
}

func newLoopbackHost(t *testing.T, w *world, binaries string) *loopbackHost {
	h := &loopbackHost{w: w, binaries: binaries, root: t.TempDir(), addresses: map[string]string{}}
	quota := "--quota-backend-bytes=" + config.ParseArgs(componentArgs(w.o, Etcd)).Last(config.QuotaFlag)
	h.etcd = "http://" + etcdtest.Address(t)
	h.run(t, etcdtest.Binary(t, "etcd"), quota, "--data-dir="+h.root+"/etcd", "--unsafe-no-fsync",
		"--listen-client-urls="+h.etcd, "--advertise-client-urls="+h.etcd, "--listen-peer-urls=http://"+etcdtest.Address(t))
	pair, roots := writeLoopbackCertificate(t, h.root)
	client := func(certificates ...tls.Certificate) *http.Client {
		config := &tls.Config{RootCAs: roots, Certificates: certificates, MinVersion: tls.VersionTLS12}
		return &http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	}
	h.anonymous, h.admin = client(), client(pair)
	return h
}

// run starts a process for the rest of the test, and returns a function that reads its output.
func (h *loopbackHost) run(t *testing.T, binary string, args ...string) func() string {
	log, err := os.Create(filepath.Join(h.root, filepath.Base(binary)+".log"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), binary, args...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	output := func() string {
		text, _ := os.ReadFile(log.Name())
		return string(text)
	}
	t.Cleanup(func() {
		_, _ = cmd.Wait(), log.Close() // It has been killed.
		if text := output(); t.Failed() {
			t.Logf("%s: %s", binary, text[max(0, len(text)-1500):])
		}
	})
	return output
}

// start runs a container with its addresses and paths moved to this host, until its readiness probe passes.
func (h *loopbackHost) start(t *testing.T, component string, c corev1.Container) func() string {
	h.addresses[component] = etcdtest.Address(t)
	_, port, _ := strings.Cut(h.addresses[component], ":")
	args := []string{"--bind-address=127.0.0.1", "--secure-port=" + port}
	if component == APIServer {
		args = append(args, "--etcd-servers="+h.etcd)
	}
	local := []string{"secure-port", "etcd-servers", "etcd-cafile", "etcd-certfile", "etcd-keyfile"}
	for _, arg := range c.Args {
		if name, value, _ := strings.Cut(arg[2:], "="); !slices.Contains(local, name) {
			args = append(args, "--"+name+"="+h.localValue(t, component, c, value))
		}
	}
	output := h.run(t, filepath.Join(h.binaries, component), args...)
	h.await(t, h.anonymous, component, c.ReadinessProbe.HTTPGet.Path, "ok")
	h.await(t, h.anonymous, component, c.LivenessProbe.HTTPGet.Path, "ok")
	return output
}

func (h *loopbackHost) localValue(t *testing.T, component string, c corev1.Container, value string) string {
	var content []byte
	switch i := slices.IndexFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.MountPath == value }); {
	case i >= 0:
		content = config.FilesCopy(renderOf(h.w.o, Config{}).Configuration(component)).Data[c.VolumeMounts[i].SubPath]
	case strings.HasPrefix(value, tenant.ConfFolder):
		content = []byte(strings.NewReplacer(tenant.APIURL(h.w.o.Tenant), "https://"+h.addresses[APIServer],
			tenant.PKIFolder+"/x/ca.crt", h.root+"/tls.crt", tenant.PKIFolder+"/x", h.root,
		).Replace(render.Kubeconfig(h.w.o.Tenant, component, "x", tenant.APIURL(h.w.o.Tenant)).Data["kubeconfig"]))
	case strings.HasPrefix(value, tenant.PKIFolder) && strings.HasSuffix(value, ".crt"):
		return h.root + "/tls.crt"
	case strings.HasPrefix(value, tenant.PKIFolder):
		return h.root + "/tls.key"
	case strings.HasPrefix(value, tenant.TmpFolder+"/"):
		return h.root + value
	default:
		return value
	}
	file := filepath.Join(h.root, component+"-"+filepath.Base(value))
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func (h *loopbackHost) await(t *testing.T, client *http.Client, component, path, want string) {
	t.Helper()
	etcdtest.Eventually(t, func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+h.addresses[component]+path, nil)
		if err != nil {
			return err
		}
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err == nil && (response.StatusCode != http.StatusOK || !bytes.Contains(body, []byte(want))) {
			err = fmt.Errorf("%s%s: %s: %.500s", component, path, response.Status, body)
		}
		return err
	})
}

// writeLoopbackCertificate writes a self-signed CA that is also a server and an administrator.
func writeLoopbackCertificate(t *testing.T, dir string) (tls.Certificate, *x509.CertPool) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	self := &x509.Certificate{
		Subject:  pkix.Name{CommonName: "admin", Organization: []string{"system:masters"}},
		NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	der, certErr := x509.CreateCertificate(rand.Reader, self, self, key.Public(), key)
	keyDER, keyErr := x509.MarshalECPrivateKey(key)
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	keyPEM := pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: keyDER})
	err = errors.Join(certErr, keyErr, os.WriteFile(dir+"/tls.crt", certPEM, 0o600), os.WriteFile(dir+"/tls.key", keyPEM, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certPEM)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, roots
}
