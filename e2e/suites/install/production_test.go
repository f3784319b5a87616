package install

import (
	"context"
	"encoding/base64"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/network"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/installpage"
	"github.com/metapilot/metapilot/e2e/scenario/s3server"
)

const productionGuide = "docs/guides/production.md"

// monitoringCRD stands in for one of the Prometheus Operator, which does not run here.
const monitoringCRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[2]s.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: %[1]s, plural: %[2]s}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}`

var productionCheck = regexp.MustCompile(`(?m)^(PASS +production |WARN +production +the production set is incomplete)`)

func TestProductionGuide(t *testing.T) {
	s := scenario.NewOwn(t)
	checkout, err := component.Checkout()
	if err != nil {
		t.Fatal(err)
	}
	p, _ := readProductionGuide(s, checkout)
	tenant := followProductionGuide(s, p)

	// Tenants of other scenarios may be left, and two nodes cannot spread etcd, so the check need not pass.
	report := strings.ReplaceAll(p.Run(t, "Check it"), "prod/shop lacks etcd members on different nodes", "")
	if !productionCheck.MatchString(report) || strings.Contains(report, "prod/shop lacks") {
		t.Error("metapilot doctor does not find the production set in the guide's tenant")
	}
	mustHaveTheGuidesAlerts(s, checkout)

	// A larger preset in the chart's values changes the pod range.
	_, err = tenant.TryKubectl(t.Context(), "patch", "tenantcluster/shop", "--type=merge", "--dry-run=server",
		`--patch={"spec": {"network": {"podCIDRs": ["10.128.0.0/12"]}}}`)
	if err == nil || !strings.Contains(err.Error(), "grow the tenant with spec.preset") {
		t.Errorf("the refusal of another pod range does not name the remedy: %v", err)
	}

	p.Run(t, "Test the backup")
	tenant.CreateMarker("kept")
	if out := p.Run(t, "Practice a restore"); !strings.Contains(out, base64.StdEncoding.EncodeToString([]byte("restored"))) {
		t.Error("the restore has not brought back the Secret's value")
	}
	tenant.AwaitMarker("kept")

	p.Run(t, "Delete the tenant")
	s.Eventually("the tenant's namespace is gone", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		left, err := s.TryKubectl(ctx, "get", "namespace", tenant.Home, "--ignore-not-found", "-o", "name")
		return err == nil && left == "", fmt.Sprint(left, err)
	})
}

// followProductionGuide runs the guide until it has a tenant.
func followProductionGuide(s *scenario.Scenario, p installpage.Page) *hosted.Tenant {
	for _, kind := range []string{"PrometheusRule", "ServiceMonitor"} {
		plural := strings.ToLower(kind) + "s"
		s.Apply(fmt.Sprintf(monitoringCRD, kind, plural))
		s.Kubectl("wait", "crd/"+plural+".monitoring.coreos.com", "--for=condition=Established")
	}
	s.Cleanup(func() { undoProductionGuide(s) })

	p.Run(s.T, "Configure Metapilot")
	p.Run(s.T, "Prepare the namespace")
	p.Run(s.T, "Create the tenant")
	tenant := hosted.In(s, "prod", "shop")
	tenant.AwaitTwoAPIServers()
	tenant.Kubectl("wait", "tenantcluster/shop", "--for=condition=EncryptedAtRest", "--timeout=3m")
	tenant.Kubectl("wait", "etcdbackup/shop", "--for=condition=CredentialsIncluded", "--timeout=3m")
	return tenant
}

// readProductionGuide returns the page with the charts and the variables that it starts from.
func readProductionGuide(s *scenario.Scenario, checkout string) (installpage.Page, *s3server.Server) {
	helm, err := install.NewHelm(s.Context(), s.Cluster, progress.New(os.Stderr))
	if err != nil {
		s.Fatal(err)
	}
	server, err := s3server.Start(s.Context(), s.TempDir(), net.JoinHostPort(network.HostAddress.String(), "0"))
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(server.Stop)
	s.LetPodsReach(strings.TrimPrefix(server.URL, "http://"))
	p := installpage.ReadPage(s.T, productionGuide, s.Cluster.Kubeconfig(), map[string]string{
		"helm": helm.Program, "kubectl": filepath.Join(s.Cluster.Tools, "kubectl"), "metapilot": filepath.Join(checkout, "bin", "metapilot"),
	})
	if err := os.CopyFS(filepath.Join(p.Dir, "charts"), os.DirFS(filepath.Join(checkout, "charts"))); err != nil {
		s.Fatal(err)
	}
	p.Env = append(p.Env, "endpoint="+server.URL, "bucket="+s3server.Bucket, "hostname="+hosted.NodeAddress(s),
		"spread=Preferred", "access_key="+server.AccessKeyID, "secret_key="+server.SecretAccessKey)
	return p, server
}

func mustHaveTheGuidesAlerts(s *scenario.Scenario, checkout string) {
	text, err := os.ReadFile(filepath.Join(checkout, productionGuide))
	named := regexp.MustCompile("`(Metapilot[A-Z]\\w+)`").FindAllSubmatch(text, -1)
	if len(named) == 0 {
		s.Fatalf("the guide names no alert: %v", err)
	}
	installed := s.Kubectl("--namespace", install.Namespace, "get", "prometheusrules", "-o=jsonpath={.items[*].spec.groups[*].rules[*].alert}")
	for _, match := range named {
		if !slices.Contains(strings.Fields(installed), string(match[1])) {
			s.Errorf("alert %s is not installed", match[1])
		}
	}
}

// undoProductionGuide gives other scenarios what they expect. The namespace goes first, while the operator may still
// finalize its objects.
func undoProductionGuide(s *scenario.Scenario) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context()), timeout.Scale(10*time.Minute))
	defer cancel()
	if s.Failed() {
		objects, _ := s.TryKubectl(ctx, "--namespace=prod", "get", "metapilot", "-o", "yaml")
		log, _ := s.TryKubectl(ctx, "--namespace", install.Namespace, "logs", "deployment/master-operator", "--tail=300")
		s.Log(objects, log)
	}
	// After a failure the tenant may exist, and its backup may not work.
	_, _ = s.TryKubectl(ctx, "--namespace=prod", "patch", "tenantcluster/shop", "--type=merge", `--patch={"spec": {"deletionPolicy": "Delete"}}`)
	if _, err := s.TryKubectl(ctx, "delete", "namespace", "prod", "--ignore-not-found"); err != nil {
		s.Error(err)
	}
	reinstall(s.T, s)
	if _, err := s.TryKubectl(ctx, "delete", "crd", "prometheusrules.monitoring.coreos.com", "servicemonitors.monitoring.coreos.com"); err != nil {
		s.Error(err)
	}
}
