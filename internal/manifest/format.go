package manifest

import (
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/cronspec"
	"github.com/metapilot/metapilot/internal/format/units"
)

// stringChecks are the fields that controllers parse and that a CRD cannot fully validate.
var stringChecks = map[reflect.Type]map[string]func(string) error{
	reflect.TypeFor[v1alpha1.MaintenanceWindow](): {"schedule": checkWindowSchedule, "timeZone": checkTimeZone},
	reflect.TypeFor[v1alpha1.Freeze]():            {"schedule": checkWindowSchedule, "timeZone": checkTimeZone},
	reflect.TypeFor[v1alpha1.EtcdBackupSpec]():    {"schedule": checkBackupSchedule, "drillSchedule": checkBackupSchedule},
}

// checkFormats checks the durations, quantities, schedules and time zones in a value of Go type t. The schema's own
// errors for these show a regular expression or a CEL failure, and not what to write.
func checkFormats(path *field.Path, value any, t reflect.Type) (errs field.ErrorList) {
	switch {
	case value == nil || t == nil:
	case t.Kind() == reflect.Pointer:
		return checkFormats(path, value, t.Elem())
	case t == reflect.TypeFor[metav1.Duration]():
		return checkDuration(path, value)
	case t == reflect.TypeFor[resource.Quantity]():
		return checkQuantity(path, value)
	case t.Kind() == reflect.Slice:
		items, _ := value.([]any)
		for i, item := range items {
			errs = append(errs, checkFormats(path.Index(i), item, t.Elem())...)
		}
	case t.Kind() == reflect.Struct:
		content, _ := value.(map[string]any)
		return checkStruct(path, content, t)
	}
	return errs
}

func checkStruct(path *field.Path, content map[string]any, t reflect.Type) (errs field.ErrorList) {
	types := jsonFields(t)
	for _, name := range slices.Sorted(maps.Keys(content)) {
		errs = append(errs, checkFormats(path.Child(name), content[name], types[name])...)
		text, isString := content[name].(string)
		if check := stringChecks[t][name]; check != nil && isString {
			if err := check(text); err != nil {
				errs = append(errs, field.Forbidden(path.Child(name), err.Error()))
			}
		}
	}
	return errs
}

// jsonFields returns the types of a struct's fields by JSON name, including inlined ones.
func jsonFields(t reflect.Type) map[string]reflect.Type {
	types := map[string]reflect.Type{}
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "" && f.Anonymous && f.Type.Kind() == reflect.Struct {
			maps.Copy(types, jsonFields(f.Type))
		} else {
			types[name] = f.Type
		}
	}
	return types
}

func checkDuration(path *field.Path, value any) field.ErrorList {
	text, _ := value.(string)
	if _, err := time.ParseDuration(text); err != nil {
		return field.ErrorList{field.Invalid(path, value, units.DurationHint(fmt.Sprint(value)))}
	}
	return nil
}

func checkQuantity(path *field.Path, value any) field.ErrorList {
	hint := units.QuantityHint(fmt.Sprint(value))
	switch v := value.(type) {
	case int64:
		return nil
	case string:
		if _, err := resource.ParseQuantity(v); err == nil {
			return nil
		}
	case float64:
		if v == math.Trunc(v) {
			return nil
		}
		hint = fmt.Sprintf("the API server accepts only an integer or a string; write %.0fm", math.Ceil(v*1000-1e-6))
	}
	return field.ErrorList{field.Invalid(path, value, hint)}
}

func checkTimeZone(name string) error {
	_, err := cronspec.Zone(name)
	return err
}

func checkWindowSchedule(text string) error {
	_, err := cronspec.ParseIn(text, "UTC")
	return err
}

// checkBackupSchedule also accepts descriptors such as @daily.
func checkBackupSchedule(text string) error {
	if text == "" {
		return nil
	}
	if strings.HasPrefix(text, "@") {
		if _, err := cron.ParseStandard(text); err == nil {
			return nil
		}
	}
	return checkWindowSchedule(text)
}
