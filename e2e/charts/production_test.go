package charts

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

const productionFleet = `
defaults:
  production: true
  spec: {version: v1.36.3}
  backup: {storage: {s3: {bucket: backups}, encryptionSecretRef: {name: key}}}
tenants:
  shop: {}
  large: {preset: L, spec: {upgrade: {requireBackup: false}, apiGateway: {listBudget: 64Mi}}, backup: {drillSchedule: "0 1 * * *"}}
  unsaved: {backup: {enabled: false}, inspection: {enabled: false}}
  lean: {spec: {standbyControllers: false}, backup: {enabled: false}}
  trial: {production: false}
  direct: {productionExcept: [apiGateway, placement, networkPolicy]}
etcdClusters:
  queue: {spec: {managed: {version: v3.6.8}}}`

func TestProductionSetIsTheLowestLayer(t *testing.T) {
	const (
		common  = "version: v1.36.3, standbyControllers: true, encryption: {}, networkPolicy: {}, placement: {priorityClassName: metapilot-control-plane}, "
		small   = common + "replicas: 2, etcd: {members: 3}, apiGateway: {}, "
		storage = "storage: {s3: {bucket: backups}, encryptionSecretRef: {name: key}}, "
	)
	objects := renderObjects(t, Region, productionFleet)
	for name, want := range map[string]string{
		"TenantCluster/shop":  small + "deletionPolicy: BackupAndDelete, upgrade: {requireBackup: true}",
		"EtcdBackup/shop":     storage + `clusterRef: {name: shop}, drillSchedule: "30 3 * * 0"`,
		"EtcdInspection/shop": "clusterRef: {name: shop}",

		"TenantCluster/large": common + "preset: L, replicas: 3, etcd: {members: 3, storage: {size: 32Gi}}, apiGateway: {listBudget: 64Mi}, " +
			"network: {podCIDRs: [10.128.0.0/13]}, deletionPolicy: BackupAndDelete, upgrade: {requireBackup: false}",
		"EtcdBackup/large-leases":     storage + `clusterRef: {name: large-leases}, drillSchedule: "0 1 * * *"`,
		"EtcdInspection/large-leases": "clusterRef: {name: large-leases}",

		"TenantCluster/unsaved": small + "deletionPolicy: Retain", "EtcdBackup/unsaved": "", "EtcdInspection/unsaved": "",

		"TenantCluster/lean": strings.Replace(small, "Controllers: true", "Controllers: false", 1) + "deletionPolicy: Retain",

		"TenantCluster/trial": "version: v1.36.3", "EtcdBackup/trial": storage + "clusterRef: {name: trial}", "EtcdInspection/trial": "",

		"TenantCluster/direct": "version: v1.36.3, replicas: 2, etcd: {members: 3}, encryption: {}, deletionPolicy: BackupAndDelete, " +
			"standbyControllers: true, upgrade: {requireBackup: true}",

		"EtcdBackup/queue": storage + "clusterRef: {name: queue}", "EtcdInspection/queue": "",
	} {
		got := []byte("{}\n")
		if object := objects[name]; object != nil {
			got, _ = yaml.Marshal(object.Object["spec"])
		}
		if wanted, _ := yaml.Marshal(values(t, "{"+want+"}")); string(got) != string(wanted) {
			t.Errorf("%s has the spec\n%swant\n%s", name, got, wanted)
		}
	}
}

func TestProductionNeedsAnEncryptedBackup(t *testing.T) {
	for tenant, want := range map[string]string{
		"{production: true}": "tenants.shop.backup has no storage",
		"{production: true, backup: {storage: {s3: {bucket: backups}}}}": "tenants.shop.backup is not encrypted",
		`{production: "yes"}`:          "production",
		"{productionExcept: [backup]}": "productionExcept",
	} {
		given := "{defaults: {spec: {version: v1.36.3}}, tenants: {shop: " + tenant + "}}"
		if _, err := Render(Region, "eu-1", component.DefaultVersion, values(t, given)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", tenant, err, want)
		}
	}
}
