package main

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/loader/archive"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
)

func TestPackagesWorkOutsideTheCheckout(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "dist")
	_, err := execute(t, "package", "--out", dir, "--registry", "registry.test/team", "--version", "v1.2.3", "--platforms", hostPlatform)
	if err != nil {
		t.Fatal(err)
	}
	cliArchive := "metapilot_1.2.3_" + runtime.GOOS + "_" + runtime.GOARCH + ".tar.gz"
	verified := "fleet_1.2.3.tar.gz: OK\nmetapilot-1.2.3.tgz: OK\nmetapilot-crds-1.2.3.tgz: OK\n" + cliArchive + ": OK\nregion-1.2.3.tgz: OK\n"
	for _, step := range []struct{ command, want string }{
		{"LC_ALL=C sha256sum --strict -c checksums.txt", verified},
		{"tar -xzf " + cliArchive + " && ./metapilot --version", "metapilot version v1.2.3 ("},
		{"tar -xzf fleet_1.2.3.tar.gz && test -x fleet/ci/report && ./metapilot gitops -C fleet render", "registry.test/team/cluster-scaler:v1.2.3"},
		{"./metapilot gitops -C fleet init-region ap-1 --environment staging --product general=1.36", "regions/ap-1/region.yaml"},
	} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", step.command)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), step.want) {
			t.Errorf("%s: %v; want %q in:\n%.2000s", step.command, err, step.want, out)
		}
	}
}

func TestPackagedChartsUseTheReleasesImages(t *testing.T) {
	r := must(newRelease(t.Context(), flags{registry: "registry.test/team", version: "v1.2.3"}, cliPlatforms, io.Discard))
	for _, c := range []struct {
		chart  string
		values map[string]any
		images []string
	}{
		{"metapilot-crds", nil, nil},
		{"metapilot", nil, []string{"master-operator", "workload-recommender", "cluster-scaler"}},
		{"region", map[string]any{"stage": "kvass"}, []string{"kvass"}},
	} {
		packaged := must(loader.LoadArchive(bytes.NewReader(must(r.packageChart(c.chart)))))
		if m := packaged.Metadata; m.Version != "1.2.3" || m.AppVersion != "v1.2.3" {
			t.Errorf("%s has version %s and appVersion %s", c.chart, m.Version, m.AppVersion)
		}
		options := common.ReleaseOptions{Name: c.chart, Namespace: "metapilot-system", IsInstall: true}
		var manifests string
		for _, text := range must(engine.Render(packaged, must(util.ToRenderValues(packaged, c.values, options, nil)))) {
			manifests += text
		}
		for _, program := range c.images {
			if want := "image: registry.test/team/" + program + ":v1.2.3\n"; !strings.Contains(manifests, want) {
				t.Errorf("%s does not render %q", c.chart, want)
			}
		}
	}
}

func TestPackagedChartHasNoFileTimesAndKeepsItsValues(t *testing.T) {
	r := must(newRelease(t.Context(), flags{registry: "registry.test/team"}, cliPlatforms, io.Discard))
	source := string(must(os.ReadFile(filepath.Join(r.checkout, "charts", "metapilot", "values.yaml"))))
	var values string
	for _, f := range must(archive.LoadArchiveFiles(bytes.NewReader(must(r.packageChart("metapilot"))))) {
		if !f.ModTime.Equal(fileTime) {
			t.Errorf("%s has the time %s, so the package is not reproducible", f.Name, f.ModTime)
		}
		if f.Name == "values.yaml" {
			values = string(f.Data)
		}
	}
	if want := strings.Replace(source, `repository: ""`, `repository: "registry.test/team"`, 1); values != want {
		t.Errorf("values.yaml differs in more than images.repository:\n%s", values)
	}
}
