package charts

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

const etcdFleet = `
defaults:
  spec: {version: v1.36.3, deletionPolicy: BackupAndDelete}
  backup: {storage: {s3: {bucket: backups}, prefix: eu/}, drillSchedule: "30 3 * * 0"}
  inspection: {enabled: true}
tenants:
  "1001": {spec: {initialData: Restore}}
  guarded: {preset: M, etcdClusters: {main: {gateway: {presets: [Events]}}, events: {monitoring: false}}}
  split: {spec: {etcd: {dedicated: [secrets]}}, etcdClusters: {secrets: {monitoring: false}}}
  scratch: {backup: {enabled: false}, inspection: {enabled: false}}
etcdClusters:
  locks: {spec: {managed: {version: v3.6.8, members: 5}}, backup: {storage: {volume: {claimName: nfs}, prefix: own}}}
  legacy: {spec: {imported: {endpoints: ["https://etcd.example.org:2379"]}}, inspection: {interval: 1h}}`

// renderObjects returns a chart's objects by "Kind/name".
func renderObjects(t *testing.T, chart, given string) map[string]*unstructured.Unstructured {
	t.Helper()
	made, err := Render(chart, "eu-1", component.DefaultVersion, values(t, given))
	if err != nil {
		t.Fatal(err)
	}
	objects := map[string]*unstructured.Unstructured{}
	for document := range strings.SplitSeq(strings.TrimPrefix(made, "---\n"), "\n---\n") {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(document), &o.Object); err != nil {
			t.Fatal(err)
		}
		objects[o.GetKind()+"/"+o.GetName()] = o
	}
	return objects
}

func TestEtcdValuesAreMergedOverTheDefaults(t *testing.T) {
	objects := renderObjects(t, Region, etcdFleet)
	for name, want := range map[string]string{
		"EtcdBackup/1001": `{clusterRef: {name: "1001"}, drillSchedule: "30 3 * * 0",
			storage: {s3: {bucket: backups}, prefix: eu/eu-1/1001}}`,
		"EtcdBackup/guarded-events": `{clusterRef: {name: guarded-events}, drillSchedule: "30 3 * * 0",
			storage: {s3: {bucket: backups}, prefix: eu/eu-1/guarded-events}}`,
		"EtcdBackup/locks": `{clusterRef: {name: locks}, drillSchedule: "30 3 * * 0",
			storage: {volume: {claimName: nfs}, prefix: own}}`,
		"EtcdInspection/1001":        `{clusterRef: {name: "1001"}}`,
		"EtcdInspection/legacy":      `{clusterRef: {name: legacy}, interval: 1h}`,
		"EtcdCluster/guarded":        `{tenant: {}, gateway: {presets: [Events]}}`,
		"EtcdCluster/guarded-events": `{tenant: {resource: events}, monitoring: false}`,
		"EtcdCluster/split-secrets":  `{tenant: {resource: secrets}, monitoring: false}`,
		"EtcdCluster/locks":          `{managed: {version: v3.6.8, members: 5}}`,
		"TenantCluster/1001":         `{version: v1.36.3, deletionPolicy: BackupAndDelete, initialData: Restore}`,
	} {
		if objects[name] == nil {
			t.Fatalf("no %s among %v", name, slices.Sorted(maps.Keys(objects)))
		}
		got, _ := yaml.Marshal(objects[name].Object["spec"])
		if wanted, _ := yaml.Marshal(values(t, strings.ReplaceAll(want, "\n\t\t\t", " "))); string(got) != string(wanted) {
			t.Errorf("%s has the spec\n%swant\n%s", name, got, wanted)
		}
	}
	if objects["EtcdBackup/scratch"] != nil || objects["EtcdInspection/scratch"] != nil {
		t.Error("enabled: false does not override the defaults")
	}
	for name := range renderObjects(t, Region, tenants) {
		if strings.HasPrefix(name, "Etcd") {
			t.Errorf("values without etcd settings render %s", name)
		}
	}
}

func TestInvalidEtcdValuesAreRejected(t *testing.T) {
	for given, want := range map[string]string{
		`tenants: {a: {backup: {drillSchedule: "@daily"}}}`:                  "tenants.a.backup has no storage",
		`tenants: {a: {backup: {clusterRef: {name: b}}}}`:                    "'clusterRef' not allowed",
		`tenants: {a: {etcdClusters: {widgets: {}}}}`:                        "widgets",
		`etcdClusters: {a: {}}`:                                              "missing property 'spec'",
		`etcdClusters: {a: {spec: {tenant: {}}}}`:                            "'tenant' not allowed",
		`{tenants: {a: {}}, etcdClusters: {a: {spec: {monitoring: false}}}}`: "a tenant has the same name",
	} {
		_, err := Render(Region, "eu-1", component.DefaultVersion, values(t, given))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q", given, err, want)
		}
	}
}

func TestArgoCDPrunesNoData(t *testing.T) {
	objects := renderObjects(t, Region, etcdFleet)
	maps.Copy(objects, renderObjects(t, Kinds, "{}"))
	maps.Copy(objects, renderObjects(t, Metapilot, "images: {repository: a}"))
	for name, o := range objects {
		kept := o.GetAnnotations()["helm.sh/resource-policy"] == "keep"
		holdsData := slices.Contains([]string{"CustomResourceDefinition", "TenantCluster", "EtcdCluster", "EtcdBackup"}, o.GetKind())
		protected := o.GetAnnotations()["argocd.argoproj.io/sync-options"] == "Prune=false,Delete=false"
		if kept != protected || holdsData && !kept {
			t.Errorf("%s is kept by Helm: %t, by Argo CD: %t", name, kept, protected)
		}
	}
}

func TestAgentImageFollowsTheOtherImages(t *testing.T) {
	const others = "clusterScaler: {enabled: false}, workloadRecommender: {enabled: false}"
	for given, want := range map[string]string{
		`images: {repository: a.org/m, tag: v1}`:                                   "a.org/m/etcd-agent:v1",
		`images: {repository: a.org/m}, masterOperator: {agentImage: b.org/x:2}`:   "b.org/x:2",
		`masterOperator: {image: "a.org:5000/master-operator/master-operator:v3"}`: "a.org:5000/master-operator/etcd-agent:v3",
		`masterOperator: {image: "a.org/master-operator:v3@sha256:00"}`:            "a.org/etcd-agent:v3",
		`masterOperator: {image: "a.org/master-operator@sha256:00"}`:               "",
		`masterOperator: {image: a.org/operator:v3, agentImage: null}`:             "",
	} {
		made, err := Render(Metapilot, "metapilot-system", component.DefaultVersion, values(t, "{"+given+", "+others+"}"))
		_, rest, _ := strings.Cut(made, "--etcd-agent-image=")
		if got, _, _ := strings.Cut(rest, "\n"); err != nil || got != want {
			t.Errorf("%s: got image %q and error %v, want %q", given, got, err, want)
		}
	}
}

func TestLayersKeepRepeatedFlagsAndEmptyValues(t *testing.T) {
	objects := renderObjects(t, Region, `
defaults:
  spec:
    version: v1.36.3
    hibernate: true
    workers: {}
    apiServer: {extraArgs: [{name: a, value: "1"}, {name: a, value: "2"}, {name: b, value: "1"}]}
tenants:
  one: {spec: {hibernate: false, encryption: {}, apiServer: {extraArgs: [{name: b, value: "3"}, {name: b, value: "2"}]}}}`)
	got, _ := yaml.Marshal(objects["TenantCluster/one"].Object["spec"])
	want, _ := yaml.Marshal(values(t, `{version: v1.36.3, hibernate: false, workers: {}, encryption: {}, apiServer: {extraArgs: [
  {name: a, value: "1"}, {name: a, value: "2"}, {name: b, value: "3"}, {name: b, value: "2"}]}}`))
	if string(got) != string(want) {
		t.Errorf("got the spec\n%swant\n%s", got, want)
	}
}
