package gitops

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	lua "github.com/yuin/gopher-lua"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
)

// tool returns a program that make has built.
func tool(t *testing.T, name, target string) string {
	t.Helper()
	for _, folder := range []string{"../bin", "../bin/assets"} {
		if file, err := exec.LookPath(filepath.Join(folder, name)); err == nil {
			return file
		}
	}
	t.Skipf("%s is not built; run make %s", name, target)
	return ""
}

// compareWithTool requires that a cell has the objects that a program prints, apart from a HelmRelease.
func compareWithTool(t *testing.T, f *Fleet, cell, program string, args ...string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), program, args...).Output()
	if err != nil || f.Err() != nil {
		t.Fatalf("%s: %v; rendering: %v", program, err, f.Err())
	}
	printed, err := build.Parse(program, out)
	if err != nil || len(printed) == 0 {
		t.Fatalf("%s printed %d objects: %v", program, len(printed), err)
	}
	want, got := map[string]any{}, map[string]any{}
	for _, o := range printed {
		want[build.Identity(o.Unstructured, "")] = o.Object
	}
	for _, o := range f.Cells[slices.IndexFunc(f.Cells, func(c Cell) bool { return c.Name == cell })].Objects {
		if o.GetKind() != "HelmRelease" {
			got[build.Identity(o, "")] = o.Object
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("cell %s differs (-%s +rendered):\n%s", cell, program, diff)
	}
}

func onDisk(t *testing.T, tree fstest.MapFS) string {
	t.Helper()
	folder := t.TempDir()
	for name, f := range tree {
		write(t, filepath.Join(folder, name), string(f.Data))
	}
	return folder
}

func TestSameAsKubectlKustomize(t *testing.T) {
	folder := onDisk(t, withFiles(fstest.MapFS{}, `
-- base/kustomization.yml --
resources: [all.yaml]
configMapGenerator: [{name: settings, files: [settings.conf], envs: [.env]}]
secretGenerator: [{name: token, literals: [token=abc]}]
-- base/settings.conf --
level = 2
-- base/.env --
ZONE=a
-- base/all.yaml --
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: "7", labels: &labels {tier: gold}, annotations: {<<: *labels, tier: silver}}
spec: {mode: {up: "Off"}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  template:
    spec:
      containers: [{name: web, image: web, envFrom: [{configMapRef: {name: settings}}]}, {name: proxy, image: proxy}]
-- auto/kustomization.yaml --
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches: [{path: auto.json, target: {kind: ClusterScaler}}]
-- auto/auto.json --
[{"op": "add", "path": "/spec/mode/down", "value": "Auto"}]
-- prod/kustomization.yaml --
namespace: fleet
namePrefix: p-
bases: [../base]
components: [../auto]
commonLabels: {env: prod}
images: [{name: web, newTag: "2"}]
replicas: [{name: web, count: 3}]
patchesStrategicMerge: [proxy.yaml]
transformers: [owner.yaml]
configMapGenerator: [{name: settings, behavior: merge, literals: [ZONE=b]}]
replacements:
- source: {kind: Deployment, fieldPath: metadata.name}
  targets: [{select: {kind: ClusterScaler}, fieldPaths: [metadata.labels.tier]}]
-- prod/proxy.yaml --
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {template: {spec: {containers: [{name: proxy, args: [-v]}]}}}}
-- prod/owner.yaml --
apiVersion: builtin
kind: LabelTransformer
metadata: {name: owner}
labels: {owner: sre}
fieldSpecs: [{path: metadata/labels, create: true}]
`))
	compareWithTool(t, render(t, os.DirFS(folder)), "prod/fleet",
		tool(t, "kubectl", "assets"), "--kubeconfig", os.DevNull, "kustomize", filepath.Join(folder, "prod"))
}

func TestSameAsHelmTemplate(t *testing.T) {
	folder := onDisk(t, withFiles(fstest.MapFS{}, `
-- release.yaml --
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: fleet}
spec:
  chart: {spec: {chart: chart, sourceRef: {kind: GitRepository, name: flux-system}}}
  values: {global: {zone: b}, dropped: null, size: 10000000, extra: {enabled: false}}
-- values.yaml --
{global: {zone: b}, dropped: null, size: 10000000, extra: {enabled: false}}
-- chart/Chart.yaml --
apiVersion: v2
name: web
version: 1.0.0
dependencies: [{name: sub, version: 1.0.0}, {name: sub, alias: extra, version: 1.0.0, condition: extra.enabled}]
-- chart/values.yaml --
{dropped: 1, kept: [a], sub: {name: inner}}
-- chart/.helmignore --
*.bak
-- chart/files/a.txt --
a
-- chart/files/b.bak --
b
-- chart/crds/crd.yaml --
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: as.example.org}}
-- chart/templates/NOTES.txt --
Installed.
-- chart/templates/empty.yaml --
# Only a comment.
-- chart/templates/config.yaml --
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }}}
data:
  values: {{ omit .Values "sub" "extra" | toJson | quote }}
  size: "{{ .Values.size }}"
  {{- (.Files.Glob "files/*").AsConfig | nindent 2 }}
-- chart/charts/sub/Chart.yaml --
{apiVersion: v2, name: sub, version: 1.0.0}
-- chart/charts/sub/templates/hook.yaml --
apiVersion: v1
kind: ConfigMap
metadata: {name: "{{ .Chart.Name }}-{{ .Values.name }}", annotations: {helm.sh/hook: pre-install}}
data: {zone: {{ .Values.global.zone }}}
`))
	compareWithTool(t, render(t, os.DirFS(folder)), "main/fleet", tool(t, "helm", "bin/helm"), "--kubeconfig", os.DevNull,
		"template", "web", filepath.Join(folder, "chart"), "-n", "fleet", "--include-crds", "-f", filepath.Join(folder, "values.yaml"))
}

// Argo CD runs health checks with gopher-lua, and without the string library.
func TestArgoCDHealthChecks(t *testing.T) {
	text, err := os.ReadFile("fleet/argocd/health-checks.yaml")
	var patch struct{ Data map[string]string }
	if err != nil || yaml.Unmarshal(text, &patch) != nil {
		t.Fatalf("cannot read the health checks: %v", err)
	}
	const ready, unready = `{type = "Ready", status = "True"}`, `{type = "Ready", status = "False"}`
	for _, kind := range []string{"TenantCluster", "ClusterScaler", "ScalingPolicy", "EtcdCluster", "EtcdBackup", "EtcdRestore", "EtcdInspection", "UpgradePolicy", "NodeGroup"} {
		for status, want := range map[string]string{
			`{conditions = {{type = "Reconciling", status = "True", reason = "UpgradePaused", observedGeneration = 2}}}`: "Suspended",
			`nil`: "Progressing",
			`{observedGeneration = 1, conditions = {` + ready + `}}`:                    "Progressing",
			`{observedGeneration = 2, conditions = {` + ready + `}}`:                    "Healthy",
			`{conditions = {` + ready + `, {type = "RollingOut", status = "True"}}}`:    "Progressing",
			`{conditions = {` + unready + `, {type = "Reconciling", status = "True"}}}`: "Progressing",
			`{conditions = {` + ready + `, {type = "Stalled", status = "True"}}}`:       "Degraded",
			`{conditions = {` + unready + `}}`:                                          "Degraded",
		} {
			state := lua.NewState(lua.Options{SkipOpenLibs: true})
			lua.OpenBase(state)
			script := patch.Data["resource.customizations.health.metapilot.io_"+kind]
			if err := state.DoString("obj = {metadata = {generation = 2}, status = " + status + "}\n" + script); err != nil {
				t.Fatal(err)
			}
			if got := state.GetField(state.Get(-1), "status").String(); got != want {
				t.Errorf("%s with the status %s is %s, want %s", kind, status, got, want)
			}
			state.Close()
		}
	}
}
