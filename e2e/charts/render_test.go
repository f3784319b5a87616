package charts

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

var rewrite = flag.Bool("rewrite", false, "write what is generated into its files, in the place of comparing")

// mustBe compares a generated text with its file, or writes that.
func mustBe(t *testing.T, file, text string) {
	t.Helper()
	if *rewrite {
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	have, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if string(have) != text {
		t.Errorf("%s is not what is generated: run go test ./charts -rewrite in e2e, and read the difference", file)
	}
}

func values(t *testing.T, text string) map[string]any {
	t.Helper()
	v, err := loader.LoadValues(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestManifests(t *testing.T) {
	files, err := filepath.Glob("testdata/values/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("no values: %v", err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var made [2]string
			for i := range made {
				if made[i], err = Render(Metapilot, "metapilot-system", component.DefaultVersion, values(t, string(text))); err != nil {
					t.Fatal(err)
				}
			}
			if made[0] != made[1] {
				t.Error("the same values gave two results")
			}
			mustBe(t, filepath.Join("testdata/golden", filepath.Base(file)), made[0])
		})
	}
}

// TestOlderClusterHasNoPolicy: it does not serve the kind, and would refuse the release.
func TestOlderClusterHasNoPolicy(t *testing.T) {
	for version, want := range map[string]bool{"v1.35.4": false, "v1.36.0-rc.1": true, "v1.36.3-gke.100": true} {
		made, err := Render(Metapilot, "metapilot-system", version, values(t, "images: {repository: example.org}"))
		if got := strings.Contains(made, "kind: MutatingAdmissionPolicy\n"); err != nil || got != want {
			t.Errorf("on %s there is a policy: %v, not %v; %v", version, got, want, err)
		}
	}
}

// TestShardsKeepWhatTheyWrite: a pod in the place of another needs the last good configuration. Certificates of tenants are fetched anew.
func TestShardsKeepWhatTheyWrite(t *testing.T) {
	made, err := Render(Region, "metapilot-system", component.DefaultVersion, values(t, "{stage: kvass, kvass: {image: example.org/kvass}}"))
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(made, "kind: StatefulSet\n")
	text, _, _ = strings.Cut(text, "\n---\n")
	var set appsv1.StatefulSet
	if err := yaml.Unmarshal([]byte(text), &set); err != nil || len(set.Spec.Template.Spec.Volumes) == 0 {
		t.Fatalf("the shards have no volumes: %v", err)
	}
	for _, volume := range set.Spec.Template.Spec.Volumes {
		if volume.EmptyDir != nil && volume.Name != "tenants" {
			t.Errorf("what is written to %s is gone with the pod", volume.Name)
		}
	}
}

func TestUserIDsCanBeLeftToOpenShift(t *testing.T) {
	for chart, given := range map[string]string{
		Metapilot: "{images: {repository: a}, pods: {fixedUserIDs: false}, kvass: {enabled: true, configMap: a, tokenSecret: a, statefulSets: [a]}}",
		Region:    "{stage: kvass, kvass: {image: a, fixedUserIDs: false}}",
	} {
		made, err := Render(chart, "metapilot-system", component.DefaultVersion, values(t, given))
		if err != nil {
			t.Fatal(err)
		}
		for text, want := range map[string]bool{
			"runAsUser": false, "runAsGroup": false, "fsGroup": false, "runAsNonRoot: true": true, "--fixed-user-ids=false": chart == Metapilot,
		} {
			if strings.Contains(made, text) != want {
				t.Errorf("chart %s contains %q: %t", chart, text, !want)
			}
		}
	}
}

func TestWrongValuesAreSaid(t *testing.T) {
	for given, want := range map[string]string{
		`{}`: `set images.repository to the registry and path of the Metapilot images`,
		`{images: {repository: a}, clusterscaler: {enabled: false}}`:      `at '': additional properties 'clusterscaler' not allowed`,
		`{images: {repository: a}, clusterScaler: {replica: 1}}`:          `at '/clusterScaler': additional properties 'replica' not allowed`,
		`{images: {repository: a}, masterOperator: {kvass: 1}}`:           `at '/masterOperator': additional properties 'kvass' not allowed`,
		`{images: {repository: a/}}`:                                      `at '/images/repository': 'a/' does not match pattern '[^/]$|^$'`,
		`{images: {repository: a}, masterOperator: {replicas: "2"}}`:      `at '/masterOperator/replicas': got string, want integer`,
		`{images: {repository: a}, kvass: {enabled: true}}`:               `kvass.configMap is required: set it to the ConfigMap that contains prometheus.yml`,
		`{images: {repository: a}, clusterScaler: {resources: {cpu: 1}}}`: `at '/clusterScaler/resources': additional properties 'cpu' not allowed`,
	} {
		_, err := Render(Metapilot, "metapilot-system", component.DefaultVersion, values(t, given))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngives  %v\nand not %s", given, err, want)
		}
	}
}
