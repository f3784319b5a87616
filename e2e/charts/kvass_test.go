package charts

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	_ "github.com/prometheus/prometheus/discovery/kubernetes" // registers kubernetes_sd_configs
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/kvass/config"
)

const (
	operatorValues = "operator: {prometheus: main, secrets: [etcd-client], configMaps: [ca-bundle]}"
	operatorShards = "{stage: kvass, kvass: {image: a, thanos: {enabled: true}, " + operatorValues + "}}"
	operatorLeader = "{images: {repository: a}, kvass: {enabled: true, tokenSecret: a, statefulSets: [a], tenants: true, " +
		"env: [{name: AWS_REGION, value: r}], serviceAccountAnnotations: {example.org/role: discovery}, " + operatorValues + "}}"
	replicatedShards = "{stage: kvass, kvass: {image: a, replicas: 2, maxUnavailable: 10%, thanos: {enabled: true}, " +
		"placement: {nodeSelector: {pool: monitoring}, tolerations: [{key: a, operator: Exists}], priorityClassName: high}}}"
	queryClients = `{images: {repository: a}, monitoring: {queryURL: "http://thanos-query:9090", ruleConfigMap: true, dashboards: true}}`
	thanosShards = `
stage: kvass
kvass:
  repository: example.org
  pullSecrets: [registry]
  jobs: {cadvisor: {enabled: true}, metapilot: {enabled: true, secureMetrics: true}}
  remoteWrite: [{url: "https://store/write", write_relabel_configs: [{action: labeldrop, regex: id}]}]
  args: [--storage.tsdb.retention.time=30d]
  volumes: [{name: login, secret: {secretName: login}}]
  volumeMounts: [{name: login, mountPath: /login}]
  containers:
  - name: backup
    image: b
    volumeMounts: [{name: data, mountPath: /data}]
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
  networkPolicy: {enabled: true, from: [{podSelector: {matchLabels: {app: grafana}}}], egress: [{ports: [{port: 9009}]}]}
  thanos:
    enabled: true
    ruler:
      alertmanagers: ["dns+http://alertmanager:9093"]
      groups: [{name: a, rules: [{alert: Down, expr: up == 0, annotations: {summary: "{{ $labels.job }}"}}]}]
`
)

type manifest struct {
	Kind     string
	Metadata struct{ Name string }
	Data     map[string]string
	Spec     struct{ Template corev1.PodTemplateSpec }
}

// manifestsOf returns a chart's objects by "<kind> <name>".
func manifestsOf(t *testing.T, chart, given string) map[string]manifest {
	t.Helper()
	made, err := Render(chart, "metapilot-system", component.DefaultVersion, values(t, given))
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]manifest{}
	for document := range strings.SplitSeq(made, "\n---\n") {
		var m manifest
		if err := yaml.Unmarshal([]byte(document), &m); err != nil {
			t.Fatal(err)
		}
		all[m.Kind+" "+m.Metadata.Name] = m
	}
	return all
}

// mounts returns the volume at each path of a container.
func (m manifest) mounts(container string) map[string]corev1.VolumeSource {
	pod := m.Spec.Template.Spec
	volumes, mounted := map[string]corev1.VolumeSource{}, map[string]corev1.VolumeSource{}
	for _, v := range pod.Volumes {
		volumes[v.Name] = v.VolumeSource
	}
	for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
		for _, mount := range c.VolumeMounts {
			if c.Name == container {
				mounted[mount.MountPath] = volumes[mount.Name]
			}
		}
	}
	return mounted
}

func TestShardConfigIsValid(t *testing.T) {
	text := manifestsOf(t, Region, thanosShards)["ConfigMap prometheus"].Data["prometheus.yml"]
	f, err := config.Parse("prometheus.yml", []byte(text), nil)
	if err != nil || len(f.Warnings) > 0 || len(f.Jobs) != 4 {
		t.Fatalf("got %v and %+v for:\n%s", err, f, text)
	}
	if _, err := f.Rewrite("/shard"); err != nil {
		t.Error(err)
	}
	for part, want := range map[string]bool{
		"prometheus_replica: ${POD_NAME}": true, "shard:": false, "regex: id": true, "regex: prometheus_replica": true,
	} {
		if strings.Contains(text, part) != want {
			t.Errorf("contains %q: %t\n%s", part, !want, text)
		}
	}
}

func TestShardsTakeContainersAndVolumes(t *testing.T) {
	shards := manifestsOf(t, Region, thanosShards)["StatefulSet prometheus"]
	for container, path := range map[string]string{"prometheus": "/login", "sidecar": "/login", "thanos": "/login", "backup": "/data"} {
		if _, found := shards.mounts(container)[path]; !found {
			t.Errorf("container %s does not mount %s", container, path)
		}
	}
}

func TestQueryEndpointIsUsed(t *testing.T) {
	all := manifestsOf(t, Metapilot, queryClients)
	for _, name := range []string{"workload-recommender", "cluster-scaler"} {
		if args := all["Deployment "+name].Spec.Template.Spec.Containers[0].Args; !slices.Contains(args, "--prometheus-url=http://thanos-query:9090") {
			t.Errorf("%s has the flags %q", name, args)
		}
	}
	if source := all["ConfigMap metapilot-datasource"].Data["metapilot.yaml"]; !strings.Contains(source, `url: "http://thanos-query:9090"`) {
		t.Errorf("the data source is %q", source)
	}
	if !strings.Contains(all["ConfigMap etcd-dashboard"].Data["etcd.json"], `"current":{"text":"Metapilot","value":"metapilot"}`) {
		t.Error("the dashboard does not select the data source")
	}
	rules := all["ConfigMap metapilot-rules"].Data["metapilot.yaml"]
	for _, a := range alerts(t) {
		if !strings.HasPrefix(a.Alert, "Kvass") && !strings.Contains(rules, "alert: "+a.Alert+"\n") {
			t.Errorf("the ConfigMap lacks %s", a.Alert)
		}
	}
}

// The ruler's pattern must match the files of both charts, where the ruler mounts them.
func TestRulerFindsRuleFiles(t *testing.T) {
	all := manifestsOf(t, Region, thanosShards)
	maps.Copy(all, manifestsOf(t, Metapilot, queryClients))
	ruler, root := all["StatefulSet thanos-ruler"], t.TempDir()
	for path, volume := range ruler.mounts("reloader") {
		for key := range all["ConfigMap "+volume.ConfigMap.Name].Data {
			if err := os.MkdirAll(filepath.Join(root, path, key), 0o700); err != nil {
				t.Fatal(err)
			}
		}
	}
	var found []string
	for _, arg := range ruler.Spec.Template.Spec.Containers[0].Args {
		if pattern, ok := strings.CutPrefix(arg, "--rule-file="); ok {
			found, _ = filepath.Glob(root + pattern)
		}
	}
	if len(found) != 2 {
		t.Errorf("the ruler finds %q, want one file of each chart", found)
	}
}

func TestOperatorFilesAreMountedAlike(t *testing.T) {
	all := manifestsOf(t, Region, operatorShards)
	shards, coordinator := all["StatefulSet prometheus"], manifestsOf(t, Metapilot, operatorLeader)["Deployment kvass"].mounts("kvass")
	for path, container := range map[string]string{
		"/etc/prometheus/config": "sidecar", "/etc/prometheus/certs": "prometheus",
		"/etc/prometheus/secrets/etcd-client": "prometheus", "/etc/prometheus/configmaps/ca-bundle": "prometheus",
	} {
		if volume, found := shards.mounts(container)[path]; !found || !reflect.DeepEqual(volume, coordinator[path]) {
			t.Errorf("%s is %+v in %s, but %+v in the coordinator", path, volume, container, coordinator[path])
		}
	}
	if _, found := all["StatefulSet thanos-ruler"].mounts("ruler")["/etc/thanos/rules/prometheus-main-rulefiles-0"]; !found {
		t.Error("the ruler does not mount the operator's rules")
	}
}

func TestConflictingShardValuesAreRejected(t *testing.T) {
	for given, want := range map[string]string{
		"thanos: {enabled: true}, config: {rule_files: [a]}":           "move the rules to kvass.thanos.ruler",
		"operator: {prometheus: a}, remoteWrite: [{url: a}]":           "have no effect with kvass.operator.prometheus",
		"operator: {prometheus: a}, jobs: {cadvisor: {enabled: true}}": "have no effect with kvass.operator.prometheus",
		"replicas: 2, remoteWrite: [{url: a}]":                         "kvass.replicas must be 1",
		"remoteWrite: [{name: a}]":                                     "missing property 'url'",
		"thanos: {ruler: {alertmanagers: ['alertmanager:9093']}}":      "/kvass/thanos/ruler/alertmanagers/0",
	} {
		_, err := Render(Region, "a", component.DefaultVersion, values(t, "{stage: kvass, kvass: {image: a, "+given+"}}"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", given, err, want)
		}
	}
}

// helm upgrade --reuse-values does not add the defaults of new values.
func TestShardsRenderWithoutNewValues(t *testing.T) {
	const old = "{stage: kvass, kvass: {image: a, thanos: null, jobs: null, operator: null, remoteWrite: null, " +
		"args: null, containers: null, volumes: null, volumeMounts: null, repository: null}}"
	if !reflect.DeepEqual(manifestsOf(t, Region, old), manifestsOf(t, Region, "{stage: kvass, kvass: {image: a}}")) {
		t.Error("the manifests differ from those with the defaults")
	}
}

func TestShardsHaveReplicasAndPlacement(t *testing.T) {
	all := manifestsOf(t, Region, replicatedShards)
	for _, name := range []string{"StatefulSet prometheus", "StatefulSet prometheus-b", "StatefulSet thanos-ruler", "Deployment thanos-query"} {
		pod := all[name].Spec.Template.Spec
		if pod.NodeSelector["pool"] != "monitoring" || len(pod.Tolerations) != 1 || pod.PriorityClassName != "high" {
			t.Fatalf("%s lacks the placement", name)
		}
	}
	if all["PodDisruptionBudget prometheus"].Kind == "" || all["StatefulSet prometheus-b"].Spec.Template.Spec.Affinity == nil {
		t.Error("the replicas of a shard can go down together")
	}
	if args := all["Deployment thanos-query"].Spec.Template.Spec.Containers[0].Args; !slices.Contains(args, "--deduplication.func=penalty") {
		t.Errorf("Thanos would count the samples of both replicas: %q", args)
	}
}
