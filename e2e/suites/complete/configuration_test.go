package complete

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

const auditPolicyManifest = `
apiVersion: v1
kind: ConfigMap
metadata: {name: audit}
data:
  policy: |
    apiVersion: audit.k8s.io/v1
    kind: Policy
    rules: [{level: Metadata, verbs: [create], resources: [{resources: [nodes]}]}]
`

// Files and merged flags reach the API server, a new issuer invalidates no token, and a bad file costs no pod.
func TestConfiguration(t *testing.T) {
	s := scenario.New(t)
	s.Apply(auditPolicyManifest)
	tc := hosted.New(s, "configured", `
  audit: {policy: {configMap: {name: audit, key: policy}}}
  placement: {nodeSelector: {kubernetes.io/os: linux}}
  apiServer:
    extraArgs:
    - {name: enable-admission-plugins, value: AlwaysPullImages}
    - {name: api-audiences, value: one}
    - {name: api-audiences, value: two}
`)
	nodesAreRestricted(t, tc)
	s.Eventually("the audit log has the node's request", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		log, _ := s.TryKubectl(ctx, "--namespace", tc.Home, "logs", "deployment/kube-apiserver", "-c", "kube-apiserver")
		return strings.Contains(log, `"username":"system:node:one"`), "no such event"
	})

	tc.ApplyInside(`
apiVersion: v1
kind: ServiceAccount
metadata: {name: old, namespace: default}
`)
	old := kubernetes.NewForConfigOrDie(tc.As("old"))
	s.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "--patch",
		`{"spec": {"authentication": {"serviceAccountIssuer": "https://issuer.example"}}}`)
	s.Eventually("the old token sees the new issuer", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		body, _ := old.RESTClient().Get().AbsPath("/.well-known/openid-configuration").DoRaw(ctx)
		return strings.Contains(string(body), `"issuer":"https://issuer.example"`), string(body)
	})

	// Only kube-apiserver itself knows that a rule cannot have both resources and URLs.
	s.Apply(strings.Replace(auditPolicyManifest, "verbs: [create]", "nonResourceURLs: [/version]", 1))
	s.Kubectl("annotate", "tenantcluster", tc.Name, "reconcile.fluxcd.io/requestedAt=1")
	awaitStalledWith(tc, "CrashLoop", "audit policy")
	s.Kubectl("delete", "configmap", "audit")
	s.Kubectl("annotate", "tenantcluster", tc.Name, "--overwrite", "reconcile.fluxcd.io/requestedAt=2")
	awaitStalledWith(tc, "FileMissing", "ConfigMap audit does not exist")
	nodesAreRestricted(t, tc)
}

func nodesAreRestricted(t *testing.T, tc *hosted.Tenant) {
	t.Helper()
	config := rest.CopyConfig(tc.Config)
	config.Impersonate = rest.ImpersonationConfig{UserName: "system:node:one", Groups: []string{"system:nodes"}}
	_, err := kubernetes.NewForConfigOrDie(config).CoreV1().Nodes().Create(t.Context(),
		&corev1.Node{Name: "other"}, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	if err == nil || !strings.Contains(err.Error(), "is not allowed to modify node") {
		t.Errorf("NodeRestriction did not refuse one node to create another: %v", err)
	}
}

func awaitStalledWith(tc *hosted.Tenant, reason, text string) {
	tc.Helper()
	tc.Eventually("Stalled with "+reason, hosted.ReadyTimeout, func(context.Context) (bool, string) {
		got := tc.Get(`{range .status.conditions[?(@.type=="Stalled")]}{.reason}: {.message}{end}`)
		return strings.HasPrefix(got, reason) && strings.Contains(got, text), got
	})
}
