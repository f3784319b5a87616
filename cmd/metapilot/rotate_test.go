package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/pki"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

func TestRotate(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	c, kubeconfig := connected(t, env.Config), filepath.Join(t.TempDir(), "kubeconfig")
	must(t, os.WriteFile(kubeconfig, env.KubeConfig, 0o600))
	create(t, c, "{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: demo, namespace: default}, spec: {version: v1.36.3}}")
	tc := &v1alpha1.TenantCluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"}}
	for _, step := range []struct{ phase, args, want string }{
		{"", "status demo", "has had no rotation"},
		{"", "start demo", "expected TENANT and one or more of ca,"},
		{"", "start nobody ca", "tenant nobody not found"},
		{"", "start demo ca tls", `unknown CA or key "tls"`},
		{"", "start demo encryption-key", "set spec.encryption"},
		{"", "start demo ca ca", "Requested the rotation"},
		{"", "start demo ca", "still in the phase Pending"},
		{"Switching", "node-script demo", "could get a certificate from the old CA"},
		{"", "confirm demo ca", "no rotation of ca is in the phase WaitingForClients"},
		{"", "status demo --wait --timeout 1s", "stopped waiting"},
		{"WaitingForClients", "status demo --wait", "WaitingForClients"},
		{"", "confirm demo etcd-peer-ca", "only ca and service-account"},
		{"", "confirm demo ca -o yaml", "confirm: "},
		{"", "status demo --wait --timeout 1s", "stopped waiting"},
		{"", "confirm demo ca --force -o yaml", "force: "},
		{"Completed", "status demo --wait -o json", `"phase": "Completed"`},
	} {
		if step.phase != "" {
			must(t, c.Get(t.Context(), client.ObjectKeyFromObject(tc), tc))
			patch := fmt.Appendf(nil, `{"status": {"rotations": [{"name": "ca", "id": %q, "phase": %q}]}}`,
				tc.Spec.Rotation.Requests[0].ID, step.phase)
			must(t, c.Status().Patch(t.Context(), tc, client.RawPatch(types.MergePatchType, patch)))
		}
		out, _, err := metapilot(t, append(strings.Fields("rotate "+step.args), "--kubeconfig", kubeconfig)...)
		if err != nil {
			out = err.Error()
		}
		if !strings.Contains(out, step.want) {
			t.Errorf("metapilot rotate %s prints\n%s\nwant %q", step.args, out, step.want)
		}
	}
}

func kubeconfigWithCA(t *testing.T, ca []byte, clientFile string) []byte {
	t.Helper()
	config := clientcmdapi.NewConfig()
	config.Clusters["tenant"] = &clientcmdapi.Cluster{Server: "https://tenant.example:6443", CertificateAuthorityData: ca}
	config.AuthInfos["node"] = &clientcmdapi.AuthInfo{ClientCertificate: clientFile, ClientKey: clientFile}
	raw, err := clientcmd.Write(*config)
	must(t, err)
	return raw
}

func TestNodeScript(t *testing.T) {
	var cas [3][]byte
	for i := range cas {
		ca, err := pki.NewAuthority("ca", time.Now(), time.Hour)
		must(t, err)
		cas[i] = ca.Cert
	}
	dir := t.TempDir()
	conf, clientFile := filepath.Join(dir, "kubelet.conf"), filepath.Join(dir, "kubelet-client-current.pem")
	must(t, os.Mkdir(filepath.Join(dir, "pki"), 0o700))
	must(t, os.WriteFile(filepath.Join(dir, "pki", "ca.crt"), cas[0], 0o600))
	must(t, os.WriteFile(conf, kubeconfigWithCA(t, cas[0], clientFile), 0o600))
	must(t, os.WriteFile(clientFile, []byte("old certificate"), 0o600))
	run := func(bundle []byte, restart string) (string, error) {
		script, err := nodeScript(kubeconfigWithCA(t, bundle, ""))
		must(t, err)
		sh := exec.CommandContext(t.Context(), "sh")
		sh.Dir, sh.Stdin = dir, strings.NewReader(script)
		sh.Env = append(os.Environ(), "KUBERNETES_DIR="+dir, "KUBELET_PKI_DIR="+dir, "RESTART_KUBELET="+restart)
		out, err := sh.CombinedOutput()
		return string(out), err
	}
	if out, err := run(cas[2], "true"); err == nil || !strings.Contains(out, "belongs to another cluster") {
		t.Fatalf("another tenant's script prints %q", out)
	}

	bundle := slices.Concat(cas[1], cas[0])
	if _, err := run(slices.Concat(bundle, []byte("'; text that is no certificate\n")), "false"); err == nil {
		t.Fatal("the script ignored a failed restart")
	}
	interrupted := loadKubeconfig(t, conf).AuthInfos["node"]
	if string(interrupted.ClientCertificateData) != "old certificate" || string(interrupted.ClientKeyData) != "old certificate" {
		t.Errorf("until it has a new certificate, the kubelet has %+v", interrupted)
	}

	if out, err := run(bundle, "echo new certificate > kubelet-client-current.pem"); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	installed, err := os.ReadFile(filepath.Join(dir, "pki", "ca.crt"))
	must(t, err)
	got, err := os.ReadFile(conf)
	must(t, err)
	if !bytes.Equal(installed, bundle) || !bytes.Equal(got, kubeconfigWithCA(t, bundle, clientFile)) {
		t.Errorf("ca.crt is\n%s\nand kubelet.conf is\n%s", installed, got)
	}
}

func loadKubeconfig(t *testing.T, path string) *clientcmdapi.Config {
	t.Helper()
	config, err := clientcmd.LoadFromFile(path)
	must(t, err)
	return config
}
