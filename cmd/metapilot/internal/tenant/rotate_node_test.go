package tenant

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/require"
)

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

var must = require.NoError
