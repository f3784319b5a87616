package migration

import (
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// A split is requested together with a flag that etcd rejects. Later, a hibernation has to wait for its soak.
func TestSplitBesideOtherChanges(t *testing.T) {
	const tenant, reasons = "tenantcluster/busy", "{.status.conditions[*].reason}"
	b := &busyTenant{Tenant: hosted.New(scenario.NewOwn(t), "busy", "")}
	b.createPodAndConfigMap("early")

	b.patch(tenant, `{"etcd": {"dedicated": ["pods"], "extraArgs": [{"name": "auto-compaction-mode", "value": "never"}]}}`)
	b.awaitField(tenant, reasons, "PreflightFailed")
	b.awaitField("etcdcluster/busy-pods", "{.status.conditions[*].message}", "waiting for the pod template")
	if pods := b.Pods(b.Context(), "etcd-pods"); len(pods) > 0 {
		t.Errorf("pod %s was started with the rejected flag", pods[0].Name)
	}
	b.patch(tenant, `{"etcd": {"extraArgs": null}}`)
	b.awaitMigration("busy-pods", "Soaking", "A rollback is possible")

	b.patch(tenant, `{"hibernate": true}`)
	b.awaitField(tenant, reasons, "HibernationWaiting")
	if out, err := hosted.Metapilot(b.Context(), b.Scenario, "connect", b.Name, "--", "true"); err != nil {
		t.Errorf("connecting to the tenant, which still serves: %v\n%s", err, out)
	}
	if out, err := runEtcd(b.Scenario, "split", b.Name, "leases", "--soak=0s"); err == nil || !strings.Contains(out, "would shorten") {
		t.Fatalf("a second split with a shorter soak returned %v", err)
	}

	b.etcd("split", b.Name, "pods", "--rollback")
	b.mustNotHaveReportedAnOutage("busy-pods")
	b.awaitField(tenant, "{.status.hibernation.phase}", "Hibernated")
	b.patch(tenant, `{"hibernate": false}`)
	b.mustHavePodsAndConfigMaps("early")
}
