package compat

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"sigs.k8s.io/randfill"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

var recordedAt = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

// fill sets every field to a value that omitempty keeps.
func fill(value any) {
	randfill.NewWithSeed(1).NilChance(0).NumElements(1, 1).Funcs(
		func(s *string, r randfill.Continue) { *s = fmt.Sprint("text-", r.Intn(1000)) },
		func(b *bool, _ randfill.Continue) { *b = true },
		func(q *resource.Quantity, r randfill.Continue) {
			*q = resource.MustParse(fmt.Sprint(1+r.Intn(999), "Mi"))
		},
		func(at *time.Time, _ randfill.Continue) { *at = recordedAt },
		func(at *metav1.Time, _ randfill.Continue) { at.Time = recordedAt },
		func(at *metav1.MicroTime, _ randfill.Continue) { at.Time = recordedAt },
		func(m *metav1.ObjectMeta, _ randfill.Continue) { m.Namespace, m.Name = "fleet", "released" },
		func(e *runtime.RawExtension, _ randfill.Continue) { e.Raw = []byte(`{"kind":"Embedded"}`) },
	).Fill(value)
}

func apiScheme(t *testing.T) *runtime.Scheme {
	scheme := runtime.NewScheme()
	must(t, v1alpha1.AddToScheme(scheme))
	return scheme
}

// recordObjects writes one object of each kind, with every field set, per line.
func recordObjects(t *testing.T, r release) {
	var out bytes.Buffer
	kinds := apiScheme(t).KnownTypes(v1alpha1.GroupVersion)
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		o := reflect.New(kinds[kind]).Interface().(runtime.Object)
		if _, stored := o.(metav1.Object); stored {
			fill(o)
			o.GetObjectKind().SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(kind))
			must(t, json.NewEncoder(&out).Encode(o))
		}
	}
	r.write(t, "objects.jsonl.gz", out.Bytes())
}

func compareObjects(t *testing.T, r release) []string {
	return objectBreaks(t, r.read(t, "objects.jsonl.gz"))
}

// objectBreaks reports what is lost when a controller reads the objects and writes them back.
func objectBreaks(t *testing.T, objects []byte) (findings []string) {
	decoder := serializer.NewCodecFactory(apiScheme(t)).UniversalDeserializer()
	for _, line := range lines(objects) {
		o, kind, err := decoder.Decode([]byte(line), nil, nil)
		if err != nil {
			findings = append(findings, "cannot be decoded: "+err.Error())
			continue
		}
		findings = append(findings, lost(jsonFacts(t, kind.Kind, json.RawMessage(line)), jsonFacts(t, kind.Kind, o.DeepCopyObject()))...)
	}
	return findings
}

func TestObjectBreaksAreReported(t *testing.T) {
	r := newest(t)
	objects := r.read(t, "objects.jsonl.gz")
	mustReport(t, objectBreaks(t, replaced(t, objects, `"sizing":`, `"dropped":`)), "TenantCluster.spec.dropped")
	mustReport(t, objectBreaks(t, replaced(t, objects, `"FleetReport"`, `"Dropped"`)), "cannot be decoded")
}

func recordSnapshot(t *testing.T, r release) {
	var policy snapshot.Policy
	var scaler snapshot.Scaler
	fill(&policy)
	fill(&scaler)
	scaler.Components = append(scaler.Components, scaler.Components[0])
	scaler.Components[0].Unknown = "" // one component with usage, of one step
	var out bytes.Buffer
	w, err := snapshot.NewWriter(&out, snapshot.Header{
		From: recordedAt, To: recordedAt.Add(time.Hour), StepSeconds: 3600, AdviceSeconds: 3600, Usage: "prometheus",
	})
	must(t, err)
	must(t, errors.Join(w.Policy(&policy), w.Scaler(&scaler), w.Close()))
	r.write(t, "v1.snapshot", out.Bytes())
}

func compareSnapshot(t *testing.T, r release) []string {
	return snapshotBreaks(t, r.read(t, "v1.snapshot"))
}

// snapshotBreaks reports the content of the file that the reader does not return.
func snapshotBreaks(t *testing.T, file []byte) []string {
	r, err := snapshot.NewReader(bytes.NewReader(file))
	if err != nil {
		return []string{"cannot be read: " + err.Error()}
	}
	loaded := []any{r.Header}
	for _, policy := range r.Policies {
		loaded = append(loaded, map[string]any{"policy": policy})
	}
	for scaler, err := r.Next(); !errors.Is(err, io.EOF); scaler, err = r.Next() {
		if err != nil {
			return []string{"cannot be read: " + err.Error()}
		}
		loaded = append(loaded, map[string]any{"scaler": scaler})
	}
	stored := lines(gunzipped(t, file))
	withoutTrailer := json.RawMessage("[" + strings.Join(stored[:len(stored)-1], ",") + "]")
	return lost(jsonFacts(t, "line", withoutTrailer), jsonFacts(t, "line", loaded))
}

func TestSnapshotBreaksAreReported(t *testing.T) {
	r := newest(t)
	text := gunzipped(t, r.read(t, "v1.snapshot"))
	mustReport(t, snapshotBreaks(t, gzipped(t, replaced(t, text, `"kills":`, `"dropped":`))), "components[0].dropped")
	mustReport(t, snapshotBreaks(t, gzipped(t, replaced(t, text, `"version":1`, `"version":0`))), "cannot be read")
}
