package charts

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/validation"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

// kubectl apply stores the whole CRD, descriptions included, in an annotation.
func TestCRDsFitTheLastAppliedAnnotation(t *testing.T) {
	c, err := Load(Kinds)
	if err != nil || len(c.Templates) == 0 {
		t.Fatalf("no CRDs: %v", err)
	}
	for _, file := range c.Templates {
		applied, err := yaml.YAMLToJSON(file.Data)
		if err != nil {
			t.Fatal(err)
		}
		annotations := map[string]string{corev1.LastAppliedConfigAnnotation: string(applied)}
		if err := validation.ValidateAnnotationsSize(annotations); err != nil {
			t.Errorf("%s: %v", file.Name, err)
		}
	}
}

// Helm stores the chart and its manifests in one Secret, as JSON that is gzipped and then encoded in base64.
func TestCRDsFitTheReleaseSecret(t *testing.T) {
	c, err := Load(Kinds)
	if err != nil {
		t.Fatal(err)
	}
	manifests, err := Render(Kinds, "metapilot-system", component.DefaultVersion, nil)
	if err != nil {
		t.Fatal(err)
	}
	var release bytes.Buffer
	zipper := gzip.NewWriter(&release)
	if err := json.NewEncoder(zipper).Encode([]any{c, manifests}); err != nil {
		t.Fatal(err)
	}
	if err := zipper.Close(); err != nil {
		t.Fatal(err)
	}
	size := base64.StdEncoding.EncodedLen(release.Len())
	t.Logf("the release takes about %d KiB", size>>10)
	if size > corev1.MaxSecretSize {
		t.Errorf("the release takes %d bytes, but a Secret holds at most %d", size, corev1.MaxSecretSize)
	}
}
