package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// rootField is the field of the API server's errors about a whole object.
const rootField = "<nil>"

// Problem is one reason for which the API server or a controller would reject an object.
type Problem struct {
	Field   string // Empty if it concerns the whole object.
	Message string
	Value   any
}

func (p Problem) String() string {
	if p.Field == "" {
		return p.Message
	}
	return p.Field + ": " + p.Message
}

// Validate returns the problems of an object, ordered by field. It checks the metadata of any kind. For Metapilot's
// kinds it also checks the schema, CEL rules, schedules and time zones. If old is not nil, it is the object that would
// be replaced, and transition rules apply. Neither object is modified.
func Validate(object, old *unstructured.Unstructured) ([]Problem, error) {
	errs, err := validate(object, old)
	slices.SortStableFunc(errs, func(a, b *field.Error) int { return cmp.Compare(a.Field, b.Field) })
	var problems []Problem
	for i, e := range errs {
		if i == 0 || !sameMistake(errs[i-1], e) {
			problems = append(problems, describe(e))
		} else if last := &problems[len(problems)-1]; e.Type != field.ErrorTypeTypeInvalid && !strings.Contains(last.Message, e.Detail) {
			last.Message += "; " + e.Detail
		}
	}
	return problems, err
}

// Validate returns the problems that [Validate] finds as joined [*Error] values, ordered by line.
func (o Object) Validate(old *unstructured.Unstructured) error {
	problems, err := Validate(o.Unstructured, old)
	located := make([]*Error, len(problems))
	for i, p := range problems {
		located[i] = &Error{File: o.File, Line: o.LineOf(p.Field), Message: p.String()}
	}
	slices.SortStableFunc(located, func(a, b *Error) int { return cmp.Compare(a.Line, b.Line) })
	errs := []error{err}
	for _, e := range located {
		errs = append(errs, e)
	}
	return errors.Join(errs...)
}

// ValidateType returns an error only if the object has an unknown kind or version of Metapilot's API group.
func (o Object) ValidateType() error {
	errs, err := checkType(o.Unstructured)
	if len(errs) == 0 {
		return err
	}
	return &Error{File: o.File, Line: o.LineOf(errs[0].Field), Message: describe(errs[0]).String()}
}

// Default changes an object of one of Metapilot's kinds to what the API server would store: with defaults, and without
// status, nulls and unknown fields.
func Default(object *unstructured.Unstructured) error {
	k, err := kindOf(object)
	if k != nil {
		k.normalize(object.Object)
	}
	return err
}

func validate(object, old *unstructured.Unstructured) (field.ErrorList, error) {
	k, err := kindOf(object)
	if err != nil {
		return nil, err
	}
	errs := checkMetadata(object)
	if k == nil {
		typeErrs, err := checkType(object)
		return append(errs, typeErrs...), err
	}
	var stored any
	if old != nil {
		content := old.DeepCopy().Object
		k.normalize(content)
		stored = content
	}
	content := object.DeepCopy().Object
	// CEL rules can read only the name. Replace an invalid one, or they would report it a second time.
	content["metadata"] = map[string]any{"name": object.GetName()}
	if slices.ContainsFunc(errs, func(e *field.Error) bool { return e.Field == "metadata.name" }) {
		content["metadata"] = map[string]any{"name": "valid"}
	}
	return append(errs, k.validate(content, stored)...), nil
}

// checkType rejects an object that is evidently meant for a CRD of Metapilot, but matches none.
func checkType(object *unstructured.Unstructured) (field.ErrorList, error) {
	loaders, err := kinds()
	if err != nil {
		return nil, err
	}
	version, name := object.GetAPIVersion(), object.GetKind()
	switch served := v1alpha1.GroupVersion.String(); {
	case version == served && loaders[name] != nil:
	case version == served:
		names := slices.Sorted(maps.Keys(loaders))
		remedy := "use one of " + strings.Join(names, ", ")
		if i := slices.IndexFunc(names, func(known string) bool { return strings.EqualFold(known, name) }); i >= 0 {
			remedy = "write " + names[i]
		}
		return field.ErrorList{field.Forbidden(field.NewPath("kind"), fmt.Sprintf("%s has no kind %s; %s", served, name, remedy))}, nil
	case strings.HasPrefix(strings.ToLower(version), "metapilot"), loaders[name] != nil && !strings.Contains(version, "/"):
		return field.ErrorList{field.Forbidden(field.NewPath("apiVersion"), fmt.Sprintf("%s is not served; write %s", version, served))}, nil
	}
	return nil, nil
}

// sameMistake reports whether two errors are about one scalar value. Rules on a map are about different fields of it.
func sameMistake(a, b *field.Error) bool {
	switch b.BadValue.(type) {
	case string, int64, float64, bool:
		return a.Field == b.Field && a.Field != rootField && b.BadValue != "object" && b.BadValue != "array"
	}
	return false
}

func describe(e *field.Error) Problem {
	p := Problem{Field: e.Field, Message: e.ErrorBody(), Value: e.BadValue}
	switch {
	case e.Field == rootField:
		p.Field, p.Message = "", e.Detail
	case e.Type == field.ErrorTypeForbidden:
		p.Message = e.Detail
	case e.Type == field.ErrorTypeTypeInvalid:
		p.Message = describeType(e)
	}
	return p
}

func describeType(e *field.Error) string {
	_, expectation, _ := strings.Cut(e.Detail, "must be of type ")
	switch expected, _, _ := strings.Cut(expectation, ":"); {
	case expected == "":
		return e.ErrorBody()
	case expected == "string" && e.BadValue == "boolean":
		return "expected a string, got a boolean; quote the value, because YAML reads on, off, yes and no as booleans"
	case expected == "string" && (e.BadValue == "integer" || e.BadValue == "number"):
		return "expected a string, got a number; quote the value"
	case strings.HasPrefix(expected, "int") && (e.BadValue == "float64" || e.BadValue == "number"):
		return "expected an integer, got a fraction"
	default:
		return fmt.Sprintf("expected %s, got %v", expected, e.BadValue)
	}
}

// HasValidMetadata reports whether [Validate] finds no problem in the metadata.
func HasValidMetadata(object *unstructured.Unstructured) bool { return len(checkMetadata(object)) == 0 }
