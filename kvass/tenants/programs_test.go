package tenants

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	promhttp "github.com/prometheus/common/config"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

func TestOnAPIServer(t *testing.T) {
	folder := t.TempDir()
	ca, err := pki.NewAuthority("servers", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	serving, err := ca.Issue(pki.Request{CommonName: "kube-apiserver", Hosts: []string{"kube-apiserver"}, Validity: time.Hour}, time.Now())
	crt, key := filepath.Join(folder, "tls.crt"), filepath.Join(folder, "tls.key")
	if err := errors.Join(err, os.WriteFile(crt, serving.Cert, 0o600), os.WriteFile(key, serving.Key, 0o600)); err != nil {
		t.Fatal(err)
	}
	env := testenv.Start(t, testenv.Options{APIServer: map[string]string{"tls-sni-cert-key": crt + "," + key + ":kube-apiserver"}})
	// This one counts the tenants of the whole cluster, so it runs first.
	t.Run("tenants come and go", func(t *testing.T) { testTenantsComeAndGo(t, env) })
	t.Run("the shared watch finds what Prometheus finds", func(t *testing.T) { testSharedWatch(t, env) })
	t.Run("the certificate reads only metrics", func(t *testing.T) { testMetricsAccess(t, env, ca.Cert) })
}

// testMetricsAccess uses the jobs' credentials on real components, with a tenant's authentication flags.
func testMetricsAccess(t *testing.T, env *testenv.Env, ca []byte) {
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	user, err := env.AddUser(envtest.User{Name: "cluster-scaler", Groups: []string{"system:monitoring"}}, nil)
	if err := errors.Join(err, os.WriteFile(kubeconfig, env.KubeConfig, 0o600)); err != nil {
		t.Fatal(err)
	}
	s := secret(t, "tc-a-1", "a")
	s.Data["tls.crt"], s.Data["tls.key"], s.Data["ca.crt"] = user.Config().CertData, user.Config().KeyData, ca
	jobs := written(t, s)

	api, address := jobs["tc-a-1/kube-apiserver"].HTTPClientConfig, strings.TrimSuffix(env.Config.Host, "/")
	shows(t, api, address+"/metrics", http.StatusOK)
	shows(t, api, address+"/api/v1/secrets", http.StatusForbidden)
	for _, program := range []string{"kube-scheduler", "kube-controller-manager"} {
		address := serve(t, filepath.Join(env.BinaryAssetsDirectory, program), kubeconfig)
		shows(t, jobs["tc-a-1/others"].HTTPClientConfig, address+"/metrics", http.StatusOK)
		shows(t, jobs["tc-a-1/others"].HTTPClientConfig, address+"/configz", http.StatusForbidden)
	}
}

// serve runs a client of the API server until the test ends, and returns where it answers.
func serve(t *testing.T, program, kubeconfig string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := l.Addr().(*net.TCPAddr).Port
	l.Close()
	var log bytes.Buffer
	cmd := exec.Command(program, "--kubeconfig="+kubeconfig, "--authentication-kubeconfig="+kubeconfig, "--authorization-kubeconfig="+kubeconfig,
		"--bind-address=127.0.0.1", fmt.Sprintf("--secure-port=%d", port), "--leader-elect=false")
	if filepath.Base(program) == "kube-controller-manager" {
		cmd.Args = append(cmd.Args, "--flex-volume-plugin-dir="+t.TempDir()) // or it makes one in /usr/libexec
	}
	cmd.Stdout, cmd.Stderr = &log, &log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("%s:\n%s", program, log.String()[max(0, log.Len()-4000):])
		}
	})
	return fmt.Sprintf("https://127.0.0.1:%d", port)
}

// shows waits until the URL answers with the code.
func shows(t *testing.T, c promhttp.HTTPClientConfig, url string, code int) {
	t.Helper()
	client, err := promhttp.NewClientFromConfig(c, "test")
	if err != nil {
		t.Fatal(err)
	}
	said := ""
	for range 600 {
		response, err := client.Get(url)
		if err == nil {
			raw, _ := io.ReadAll(io.LimitReader(response.Body, 300)) // as much as there is
			response.Body.Close()
			if response.StatusCode == code {
				return
			}
			said = response.Status + " " + string(raw)
		} else {
			said = err.Error()
		}
		time.Sleep(100 * time.Millisecond)
	}
	t.Errorf("%s never answered %d; last: %s", url, code, said)
}
