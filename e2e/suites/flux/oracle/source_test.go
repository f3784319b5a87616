package oracle

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// publish stands in for source-controller: it gives each source an artifact of the current commit.
func (r *repository) publish() {
	for _, o := range r.list(r.hub, r.model.namespace, sourceAPI, "GitRepository", "OCIRepository", "HelmChart") {
		content, revision := r.checkout(), "main@sha1:"+r.revision
		if o.GetKind() == "HelmChart" {
			revision = "0.1.0+" + r.revision[:12]
			content = r.packageChart(&o, revision)
		}
		observed, _, _ := unstructured.NestedInt64(o.Object, "status", "observedGeneration")
		if len(content) == 0 || field(&o, "status", "artifact", "revision") == revision && observed == o.GetGeneration() {
			continue
		}
		sum, now := r.archive(content), time.Now().UTC().Format(time.RFC3339)
		must(r, client.IgnoreNotFound(r.hub.Status().Patch(r.Context(), &o, r.mergePatch(object{"status": object{
			"observedGeneration": o.GetGeneration(),
			"artifact":           object{"url": r.url + "/" + sum, "path": sum, "revision": revision, "digest": "sha256:" + sum, "lastUpdateTime": now},
			"conditions": []object{{
				"type": "Ready", "status": "True", "reason": "Succeeded", "message": revision, "lastTransitionTime": now,
				"observedGeneration": o.GetGeneration(),
			}},
		}}))))
	}
}

// checkout applies .sourceignore, in which the generator lists only files of the same folder.
func (r *repository) checkout() files {
	content := maps.Clone(r.files)
	maps.DeleteFunc(content, func(name string, _ any) bool {
		ignored, _ := r.files[path.Join(path.Dir(name), ".sourceignore")].(string)
		return slices.Contains(strings.Fields(ignored), path.Base(name))
	})
	return content
}

func (r *repository) packageChart(o *unstructured.Unstructured, version string) files {
	folder := field(o, "spec", "chart")
	metadata, found := r.files[folder+"/Chart.yaml"].(object)
	if !found {
		return nil
	}
	metadata = maps.Clone(metadata)
	metadata["version"] = version
	content := files{"chart/Chart.yaml": metadata, "chart/templates/shops.yaml": r.files[folder+"/templates/shops.yaml"]}
	if names, _, _ := unstructured.NestedStringSlice(o.Object, "spec", "valuesFiles"); len(names) > 0 {
		content["chart/values.yaml"] = r.files[names[0]]
	}
	return content
}

// archive serves files as a tarball, and returns its digest.
func (r *repository) archive(content files) string {
	var packed bytes.Buffer
	zipped := gzip.NewWriter(&packed)
	w := tar.NewWriter(zipped)
	for _, name := range slices.Sorted(maps.Keys(content)) {
		data := []byte(text(content[name]))
		must(r, w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(data))}))
		_, err := w.Write(data)
		must(r, err)
	}
	must(r, errors.Join(w.Close(), zipped.Close()))
	sum := fmt.Sprintf("%x", sha256.Sum256(packed.Bytes()))
	if _, err := os.Stat(filepath.Join(r.artifacts, sum)); err != nil {
		must(r, os.WriteFile(filepath.Join(r.artifacts, sum), packed.Bytes(), 0o644))
	}
	return sum
}
