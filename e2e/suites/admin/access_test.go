package admin

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/cert"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

func TestPeopleGetTheirOwnAccess(t *testing.T) {
	s := scenario.New(t)
	provider := startIssuer(s)
	s.Kubectl("create", "configmap", "issuer", "--from-literal=ca="+string(provider.ca))
	tc := tenant{hosted.New(s, "shared", fmt.Sprintf(`  authentication:
    oidc: {issuerURL: %q, clientID: kubectl, usernameClaim: email, groupsClaim: groups, ca: {configMap: {name: issuer, key: ca}}}`, provider.url))}
	tc.inside("create", "clusterrolebinding", "viewers", "--clusterrole=view", "--group=viewers", "--group=oidc:viewers")
	tc.awaitCondition("IssuersReachable=False", provider.url)
	if out := tc.metapilot("status"); !strings.Contains(out, "OIDC issuer is unreachable") {
		t.Errorf("the status is\n%s", out)
	}
	provider.up.Store(true)

	file := tc.kubeconfig(tc.Name, "--user", "ci", "--group", "viewers", "--ttl", "15m")
	tc.mustOnlyView(file, "ci")
	config, err := clientcmd.BuildConfigFromFlags("", file)
	tc.must(err)
	certs, err := cert.ParseCertsPEM(config.CertData)
	if tc.must(err); time.Until(certs[0].NotAfter) > 15*time.Minute {
		t.Errorf("the certificate is valid until %s", certs[0].NotAfter)
	}
	if out, err := hosted.Metapilot(t.Context(), s, "kubeconfig", tc.Name, "--user", "a", "--group", "system:masters"); err == nil {
		t.Errorf("got a certificate that RBAC cannot restrict: %.100s", out)
	}

	s.Apply("{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: internal}, spec: {version: v1.36.3}}")
	s.Kubectl("wait", "tenantcluster/internal", "--for=condition=Ready", "--timeout=3m")
	if config, err = clientcmd.BuildConfigFromFlags("", tc.kubeconfig("internal", "--user", "ci")); err != nil || len(config.CertData) == 0 {
		t.Errorf("a tenant without an outside address has signed no certificate: %v", err)
	}

	tc.requestReconcile()
	tc.awaitCondition("IssuersReachable=True")
	tc.mustOnlyView(tc.kubeconfig(tc.Name, "--oidc", "--oidc-scope", "groups"), "user@example.org")
}

func (tc tenant) binary(path ...string) string {
	checkout, err := component.Checkout()
	tc.must(err)
	return filepath.Join(append([]string{checkout, "bin"}, path...)...)
}

// kubeconfig saves the standard output of metapilot kubeconfig.
func (tc tenant) kubeconfig(args ...string) string {
	tc.Helper()
	var messages strings.Builder
	cmd := exec.CommandContext(tc.Context(), tc.binary("metapilot"),
		append([]string{"--kubeconfig", tc.Cluster.Kubeconfig(), "-n", tc.Namespace, "kubeconfig"}, args...)...)
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		tc.Fatalf("metapilot kubeconfig %v: %v: %s", args, err, &messages)
	}
	file := filepath.Join(tc.TempDir(), "kubeconfig")
	tc.must(os.WriteFile(file, out, 0o600))
	return file
}

// mustOnlyView runs kubectl as a user with kubelogin installed, whose browser is curl.
func (tc tenant) mustOnlyView(kubeconfig, user string) {
	tc.Helper()
	home := tc.TempDir()
	ctx, cancel := context.WithTimeout(tc.Context(), time.Minute)
	defer cancel()
	kubectl := tc.Cluster.KubectlFor(ctx, kubeconfig).Path
	tc.must(os.Symlink(kubectl, filepath.Join(home, "kubectl")))
	tc.must(os.Symlink(tc.binary("kubelogin"), filepath.Join(home, "kubectl-oidc_login")))
	tc.must(os.WriteFile(filepath.Join(home, "xdg-open"), []byte("#!/bin/sh\nexec curl --noproxy '*' -skL -o /dev/null \"$1\"\n"), 0o700))
	for command, want := range map[string]string{"auth whoami": user, "get pods": "No resources", "get secrets": "Forbidden"} {
		cmd := exec.CommandContext(ctx, filepath.Join(home, "kubectl"), append(strings.Fields(command), "--kubeconfig", kubeconfig)...)
		cmd.Env = []string{"HOME=" + home, "PATH=" + home + ":/usr/bin:/bin"}
		if out, _ := cmd.CombinedOutput(); !strings.Contains(string(out), want) {
			tc.Errorf("kubectl %s as %s: %s", command, user, out)
		}
	}
}
