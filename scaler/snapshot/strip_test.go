package snapshot

import (
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// write puts its own path into every text of a value, and one element into every list and map.
func write(v reflect.Value, path string) {
	switch v.Kind() {
	case reflect.String:
		v.SetString("text<" + strings.TrimPrefix(path, ".") + ">")
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		write(v.Elem(), path)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		write(v.Index(0), path)
	case reflect.Map:
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		write(key, path)
		write(value, path)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() && f.Type.PkgPath() != "time" {
				write(v.Field(i), path+"."+f.Name)
			}
		}
	default:
	}
}

var texts = regexp.MustCompile(`text<([^>]*)>`)

// written are the texts that are left.
func written(t *testing.T, v any) (paths []string) {
	t.Helper()
	var raw strings.Builder
	e := json.NewEncoder(&raw)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		t.Fatal(err)
	}
	for _, found := range texts.FindAllStringSubmatch(raw.String(), -1) {
		paths = append(paths, found[1])
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// Every string of a policy is a name, an enum value, a schedule or a label, or else is left out. Classify new ones here.
func TestSnapshotHasNoFreeText(t *testing.T) {
	var cs v1alpha1.ClusterScaler
	var p v1alpha1.ScalingPolicy
	write(reflect.ValueOf(&cs).Elem(), "")
	write(reflect.ValueOf(&p).Elem(), "")
	windows := []string{"Spec.Maintenance.Schedule", "Spec.Maintenance.TimeZone"}
	modes := []string{"Spec.Components.Mode.Down", "Spec.Components.Mode.Up", "Spec.Components.Name", "Spec.Mode.Down", "Spec.Mode.Up"}
	modes = append(modes, "Spec.Components.ComponentPolicy.ListStorms.Mode", "Spec.Defaults.ListStorms.Mode")
	modes = append(modes, // the API server accepts only a percentage in these
		"Spec.Components.ComponentPolicy.Estimators.Profile.TargetExceedance", "Spec.Defaults.Estimators.Profile.TargetExceedance")
	for _, tc := range []struct {
		of   any
		want []string
	}{
		{scalerOf(&cs), slices.Concat(windows, modes, []string{
			"ObjectMeta.Labels", "ObjectMeta.Name", "ObjectMeta.Namespace", "Spec.TenantCluster.Name", "Spec.Workloads.Container", "Spec.Workloads.Kind", "Spec.Workloads.Name",
			"Spec.Workloads.Containers.Name", "Spec.Workloads.Containers.Role",
		})},
		{policyOf(&p), slices.Concat(windows, modes, []string{
			"ObjectMeta.Name", "ObjectMeta.Namespace", "Spec.Fleet.GroupBy", "Spec.Fleet.Groups.Name", "Spec.Freezes.Schedule", "Spec.Freezes.TimeZone",
			"Spec.Selector.MatchExpressions.Key", "Spec.Selector.MatchExpressions.Operator", "Spec.Selector.MatchExpressions.Values", "Spec.Selector.MatchLabels",
		})},
	} {
		slices.Sort(tc.want)
		if got := written(t, tc.of); !slices.Equal(got, tc.want) {
			t.Errorf("%T has\n%q, and should have\n%q", tc.of, got, tc.want)
		}
	}
}

// What was given is not changed: it may be in a cache.
func TestReasonsStayWhereTheyAre(t *testing.T) {
	cs := &v1alpha1.ClusterScaler{Name: "a", Spec: v1alpha1.ClusterScalerSpec{Pause: &v1alpha1.Pause{Reason: "the key is 1234"}}}
	if got := scalerOf(cs).Spec.Pause.Reason; got != redactedReason || cs.Spec.Pause.Reason != "the key is 1234" {
		t.Errorf("%q in the snapshot, %q in the object", got, cs.Spec.Pause.Reason)
	}
}
