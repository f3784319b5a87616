package manifest

import (
	"bytes"
	"context"
	"errors"
	"reflect"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation/field"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
)

// Check returns the findings of [Validate] for a new object, in the API server's form.
func Check(object *unstructured.Unstructured) (field.ErrorList, error) { return validate(object, nil) }

// Change applies defaults to an object and checks its CEL rules against the object that it replaces. That one has its
// defaults already, and is nil if there is none.
func Change(before, object *unstructured.Unstructured) error {
	k, err := kindOf(object)
	if k == nil {
		return err
	}
	if k.normalize(object.Object); before == nil || reflect.DeepEqual(before.Object, object.Object) {
		return nil
	}
	invalid, _ := k.rules.Validate(context.Background(), nil, k.schema, object.Object, before.Object, celconfig.RuntimeCELCostBudget)
	var errs []error
	for _, e := range invalid {
		errs = append(errs, errors.New(describe(e).String()))
	}
	return errors.Join(errs...)
}

// Documents returns the documents of a file, each padded with empty lines so that parsers report the file's line
// numbers. The padding makes its cost quadratic; prefer [Decode].
func Documents(text []byte) (all [][]byte) {
	for _, d := range split(text) {
		all = append(all, append(bytes.Repeat([]byte("\n"), d.offset), d.text...))
	}
	return all
}
