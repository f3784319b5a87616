package doctor

import (
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// installProductionTenant applies what the region chart renders, so that the chart and the check cannot drift apart.
func installProductionTenant(f fixture) {
	chart, err := loader.Load("../../../../charts/region")
	f.must(err)
	var values map[string]any
	f.must(yaml.Unmarshal([]byte(`{tenants: {a: {}}, defaults: {production: true, spec: {version: v1.36.3},
  backup: {storage: {s3: {bucket: backups}, encryptionSecretRef: {name: key}}}}}`), &values))
	merged, err := util.ToRenderValues(chart, values, common.ReleaseOptions{Name: "test", Namespace: "fleet"}, nil)
	f.must(err)
	files, err := engine.Render(chart, merged)
	f.must(err)
	for _, document := range strings.Split(files["region/templates/tenants.yaml"], "\n---\n")[1:] {
		f.apply("%s", document)
	}
}

// production starts with the tenant fleet/a, which has only a version.
func production(f fixture) {
	expectDetails := func(want string) {
		f.Helper()
		f.expect("production", Warn, "1 of 1 tenant: fleet/a")
		report := Run(f.Context(), f.config, system)
		if got := find(report, "production").Details; !slices.Equal(got, []string{"fleet/a lacks " + want}) {
			f.Errorf("got %q, want that fleet/a lacks %s", got, want)
		}
		var text, wide strings.Builder
		f.must(report.WriteText(&text))
		f.must(report.WriteWide(&wide))
		if strings.Contains(text.String(), "fleet/a lacks") || !strings.Contains(wide.String(), "fleet/a lacks") {
			f.Errorf("only the wide output should have the details:\n%s\n%s", &text, &wide)
		}
	}
	expectDetails("a second API server (replicas), standbyControllers, three etcd members (etcd.members), encryption, networkPolicy, apiGateway, " +
		"placement.priorityClassName, a deletionPolicy that keeps the data, upgrade.requireBackup, " +
		"an active EtcdBackup of a, an active EtcdInspection of a")
	installProductionTenant(f)
	expectDetails("a current and intact backup of a")
	f.setCondition(&v1alpha1.EtcdBackup{}, "Ready", "True")
	f.expect("production", Pass, "1 tenant")

	const backup = `{apiVersion: metapilot.io/v1alpha1, kind: EtcdBackup, metadata: {name: %s, namespace: fleet},
  spec: {clusterRef: {name: %s}, storage: {s3: {bucket: backups}}, suspend: %t}}`
	f.apply(backup, "paused", "next", true)
	f.apply(`{apiVersion: metapilot.io/v1alpha1, kind: EtcdInspection, metadata: {name: paused, namespace: fleet},
  spec: {clusterRef: {name: next}, suspend: true}}`)
	f.apply(`{apiVersion: metapilot.io/v1alpha1, kind: EtcdCluster, metadata: {name: next, namespace: fleet},
  spec: {managed: {version: v3.6.14, members: 1}}}`)
	f.apply(backup, "plain", "a-pods", false)
	f.must(f.client.Status().Patch(f.Context(), &v1alpha1.TenantCluster{Namespace: "fleet", Name: "a"},
		client.RawPatch(types.MergePatchType, []byte(`{"status": {"etcd": {"servedBy": "next"}, "dedicatedEtcds": [
		{"name": "etcd-pods", "resource": "pods", "routed": true}, {"name": "etcd-leases", "resource": "leases"}]}}`))))
	expectDetails("three members of next (managed.members), an active EtcdBackup of next, an active EtcdInspection of next, " +
		"a current and intact backup of a-pods, encryption of the backup of a-pods, " +
		"a drillSchedule for the backup of a-pods, an active EtcdInspection of a-pods")
}
