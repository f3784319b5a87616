package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"golang.org/x/tools/txtar"
)

// starter returns a committed repository from gitops init --example.
func starter(t *testing.T, args ...string) string {
	t.Helper()
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	for _, role := range []string{"AUTHOR", "COMMITTER"} {
		t.Setenv("GIT_"+role+"_NAME", "a")
		t.Setenv("GIT_"+role+"_EMAIL", "a@example.org")
	}
	folder := t.TempDir()
	expectGitops(t, folder, 0, append([]string{"init"}, args...), "Created a fleet repository")
	commit(t, folder)
	return folder
}

// expectGitops runs a subcommand and checks its exit code, and its output with whitespace collapsed.
func expectGitops(t *testing.T, folder string, code int, args []string, texts ...string) {
	t.Helper()
	out, info, err := runGitops(t, folder, args...)
	if out += info; err != nil {
		out += err.Error()
	}
	if codeOf(err) != code {
		t.Errorf("%v exits with %d, want %d:\n%s", args, codeOf(err), code, out)
	}
	for _, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
			t.Errorf("%v does not print %q:\n%s", args, text, out)
		}
	}
}

func writeArchive(t *testing.T, folder, archive string) {
	t.Helper()
	for _, f := range txtar.Parse([]byte(archive)).Files {
		file := filepath.Join(folder, f.Name)
		must(t, os.MkdirAll(filepath.Dir(file), 0o755))
		must(t, os.WriteFile(file, f.Data, 0o600))
	}
}

func saveAsUTF16(t *testing.T, file string) {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	var data []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + string(text))) {
		data = append(data, byte(unit>>8), byte(unit))
	}
	must(t, os.WriteFile(file, data, 0o600))
}

var reportArgs = []string{"report", "--fail-on", "risk", "-o", "wide"}

func TestReportOnEditsOfTheFleetLayout(t *testing.T) {
	const region, layer = "regions/eu-1/region.yaml", "base/products/general.yaml"
	folder := starter(t, "--example")
	sh(t, folder, "git", "rm", "-rq", "snapshots", "base/metapilot.yaml")
	edit(t, folder, "base/kustomization.yaml", "resources:\n- metapilot.yaml\n", "")
	commit(t, folder)
	for _, c := range []struct {
		name, script, files, utf16 string
		edit                       []string
		code                       int
		want                       []string
	}{
		{name: "hidden files", script: "touch .editorconfig base/.keep regions/.DS_Store; echo a: b > regions/.yamllint.yml",
			want: []string{"4 of 4 rendered, 0 objects changed"}},
		{name: "region dropped in a .yml file", script: "cd clusters/main; sed 's#path: ./regions #path: regions/us-1 #' fleet.yaml > a.yml; rm fleet.yaml",
			code: 2, want: []string{"applies regions/eu-1, so Flux would prune"}},
		{name: "kustomization of all regions", files: "-- regions/kustomization.yaml --\nresources: [us-1/region.yaml, eu-1/region.yaml]",
			want: []string{"4 of 4 rendered, 0 objects changed"}},
		{name: "kustomization of one region", files: "-- regions/kustomization.yaml --\nresources: [us-1/region.yaml]",
			code: 2, want: []string{"regions/kustomization.yaml leaves out regions/eu-1"}},
		{name: "region as a .yml file", script: "mv " + region + " regions/eu-1.yml", want: []string{"4 of 4 rendered, 0 objects changed"}},
		{name: "invalid label", edit: []string{layer, "product: general", "product: general, owner: a/b"},
			code: 2, want: []string{layer + ":2: TenantCluster first: metadata.labels[owner]"}},
		{name: "unknown kind", files: "-- regions/eu-1/a.yaml --\napiVersion: metapilot.io/v1alpha1\nkind: Tenant\nmetadata: {name: a, namespace: b}",
			code: 2, want: []string{"regions/eu-1/a.yaml:2:", "has no kind Tenant"}},
		{name: "schedule and time zone", edit: []string{"base/environments/production.yaml", `"0 2 * * *"`, `"0 25 * * *", timeZone: Mars/Base`},
			code: 2, want: []string{"base/environments/production.yaml:10:", "0 25 * * *", "Mars/Base"}},
		{name: "downgrade", edit: []string{"base/versions/1.36.yaml", "v1.36.3", "v1.35.1"},
			code: 2, want: []string{"base/versions/1.36.yaml:1: the API server would reject TenantCluster eu-1-general/first"}},
		{name: "region in UTF-16", utf16: region, code: 2, want: []string{region + ":1: the file is UTF-16"}},
		{name: "layer in UTF-16", utf16: layer, code: 2, want: []string{layer + ":1: the file is UTF-16"}},
		{name: "merge key", edit: []string{region, "lake: {preset: L}", "lake: &l {preset: L}\n      pond: {<<: *l, preset: small}"},
			want: []string{"New tenants: 1", "eu-1-analytics/pond"}},
		{name: "numeric name", edit: []string{region, "first: {}", "first: {}\n      \"42\": {}"}, want: []string{"eu-1-general/42"}},
		{name: "JSON patch", files: "-- regions/eu-1/kustomization.yaml --\nresources: [region.yaml]\n" +
			"patches: [{path: p.json, target: {kind: HelmRelease, name: eu-1-general}}]\n" +
			"-- regions/eu-1/p.json --\n" + `[{"op": "replace", "path": "/spec/timeout", "value": "1h"}]`, want: []string{"1 object changed"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			sh(t, folder, "sh", "-ec", "git reset -q --hard; git clean -qfd; "+c.script)
			writeArchive(t, folder, c.files)
			if c.edit != nil {
				edit(t, folder, c.edit[0], c.edit[1], c.edit[2])
			}
			if c.utf16 != "" {
				saveAsUTF16(t, filepath.Join(folder, c.utf16))
			}
			expectGitops(t, folder, c.code, reportArgs, c.want...)
		})
	}
}

func TestInit(t *testing.T) {
	folder := starter(t, "--cli-version", "v1.2.3", "--registry", "registry.test/team")
	expectGitops(t, folder, 0, []string{"init-region", "ap-1", "--environment", "staging", "--product", "general=1.36"})
	expectGitops(t, folder, 0, reportArgs, "New tenants: 1", "ap-1-general/first")
	expectGitops(t, folder, 0, []string{"render", "-n", "metapilot-system", "-A=false"}, "registry.test/team/cluster-scaler")
	expectGitops(t, folder, 1, []string{"init"}, "already exists")
	expectGitops(t, folder, 1, []string{"init", "other", "--cli-version", "latest"}, "must be a release tag")
	expectGitops(t, folder, 1, []string{"rendr"}, "rendr")
	expectGitops(t, t.TempDir(), 1, []string{"render"}, "metapilot gitops init")
	sh(t, folder, "sh", "-ec", `test -x ci/report; grep -q "METAPILOT_VERSION || 'v1.2.3'" .github/workflows/report.yaml`)
}

func TestFirstReportOnTheExample(t *testing.T) {
	folder := starter(t, "--example")
	edit(t, folder, "base/metapilot.yaml", "savings: {enabled: true}", "savings: {enabled: false}")
	expectGitops(t, folder, 0, []string{"report"}, "this is sample data", "scaled up")
	sh(t, folder, "git", "update-ref", "-d", "HEAD")
	expectGitops(t, folder, 0, []string{"report"}, "no commit yet", "New tenants: 4")
}

// ordinaryRepository returns a repository with the sample snapshot and the files of an archive.
func ordinaryRepository(t *testing.T, archive string) string {
	t.Helper()
	folder := starter(t, "--example")
	sh(t, folder, "git", "rm", "-rq", "base", "regions", "nodes", "clusters", "charts/metapilot", "charts/metapilot-crds")
	writeArchive(t, folder, archive)
	commit(t, folder)
	return folder
}

const (
	boundedScaler = `
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: first, namespace: eu-1-general, labels: {tier: gold}}
spec: {}
---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: first, namespace: eu-1-general}
spec: {version: v1.36.3}
---
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata: {name: floor, namespace: eu-1-general}
spec: ` + boundedPolicy + "\n"
	boundedPolicy = "{mode: {up: Auto, down: Auto}, defaults: {scaleDown: {belowPercent: 60}, bounds: {min: {cpu: 1}}}}"
	twoOverlays   = "-- base/kustomization.yaml --\nresources: [all.yaml]\n-- base/all.yaml --" + boundedScaler +
		"-- overlays/prod/kustomization.yaml --\nresources:\n  - ../../base\n-- overlays/test/kustomization.yaml --\nresources: [../../base]\n"
)

func TestReportOnOverlaysWithTheSameTenants(t *testing.T) {
	folder := ordinaryRepository(t, twoOverlays)
	const patch = "patches: [{target: {kind: TenantCluster}, patch: '- {op: replace, path: /spec/version, value: v1.36.4}'}]\nresources:"
	edit(t, folder, "overlays/prod/kustomization.yaml", "resources:", patch)
	expectGitops(t, folder, 3, reportArgs, "1 API server of 1 tenant will restart (prod: 1)", "of 4 ClusterScalers")
	expectGitops(t, folder, 0, []string{"diff", "-A", "-o", "json"}, `"cell": "prod/eu-1-general"`)
	expectGitops(t, folder, 0, []string{"render", "test/eu-1-general", "-l", "tier=gold", "-o", "wide"}, "ClusterScaler eu-1-general first base/all.yaml:1")
	expectGitops(t, folder, 0, []string{"render", "-n", "other"}, "kind: ClusterScaler", "all namespaces are included")
	expectGitops(t, folder, 0, []string{"render", "-n", "other", "-A=false", "-o", "json"}, `"items": []`, `no object is selected in namespace "other"`)
	expectGitops(t, folder, 3, []string{"report", "--fail-on", "risk", "-o", "yaml"}, "cellsRendered: 2")
	edit(t, folder, "overlays/prod/kustomization.yaml", "v1.36.4", "v1.35.4")
	expectGitops(t, folder, 2, reportArgs, "overlays/prod/kustomization.yaml:1: the API server would reject")
	sh(t, folder, "git", "rm", "-rqf", "overlays/prod")
	expectGitops(t, folder, 3, reportArgs, "1 tenant will be deleted with its data (prod: 1)")
}

func TestProposalsInOrdinaryRepositories(t *testing.T) {
	for _, c := range []struct{ name, archive, cell, files string }{
		{"folder", "-- tenants/all.yaml --" + boundedScaler, "tenants", "tenants/proposed-bounds-eu-1-general.yaml"},
		{"block list", twoOverlays, "prod", "overlays/prod/kustomization.yaml\noverlays/prod/proposed-bounds-eu-1-general.yaml"},
		{"flow list", twoOverlays, "test", "overlays/test/kustomization.yaml\noverlays/test/proposed-bounds-eu-1-general.yaml"},
		{"values of an Application", `
-- apps/tenants.yaml --
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: tenants, namespace: argocd}
spec:
  destination: {name: eu, namespace: eu-1-general}
  source: {repoURL: "https://example.org/fleet", path: charts/region, helm: {valueFiles: [/values/eu.yaml]}}
-- values/eu.yaml --
defaults: {spec: {version: v1.36.3}}
tenants: {first: {}, second: {}}
policies:
  floor: ` + boundedPolicy, "eu", "values/eu.yaml"},
	} {
		t.Run(c.name, func(t *testing.T) {
			folder, branch := ordinaryRepository(t, c.archive), "proposals/"+c.cell+"/eu-1-general"
			start := sh(t, folder, "git", "rev-parse", "HEAD")
			for range 2 { // The second proposal replaces the first.
				expectGitops(t, folder, 0, []string{"propose"}, branch)
				if got := sh(t, folder, "git", "diff", "--name-only", start, branch); got != c.files {
					t.Errorf("the proposal changes\n%s\nwant\n%s", got, c.files)
				}
				expectGitops(t, folder, 0, []string{"report", "HEAD", branch}, "1 object changed", "scaled down")
				sh(t, folder, "git", "merge", "-q", branch)
			}
		})
	}
}

func TestProposalFormats(t *testing.T) {
	folder := ordinaryRepository(t, "-- tenants/all.yaml --"+boundedScaler)
	expectGitops(t, folder, 0, []string{"propose", "-o", "json"}, `"branch": "proposals/tenants/eu-1-general"`, `"changes": [ "`)
	expectGitops(t, folder, 0, []string{"propose", "-o", "wide"}, "BRANCH CELL UNTIL CHANGES proposals/tenants/eu-1-general")
	expectGitops(t, folder, 1, []string{"propose", "-o", "pdf"}, "invalid --output")
}
