package manifest

import (
	"context"
	"errors"
	"reflect"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
)

// Change applies defaults to object and checks the CEL rules for an update from before, which must already have its
// defaults. If before is nil, it only applies the defaults.
func Change(before, object *unstructured.Unstructured) error {
	k, err := kindOf(object)
	if k == nil {
		return err
	}
	k.normalize(object.Object)
	if before == nil || reflect.DeepEqual(before.Object, object.Object) {
		return nil
	}
	invalid, _ := k.rules.Validate(context.Background(), nil, k.schema, object.Object, before.Object, celconfig.RuntimeCELCostBudget)
	var errs []error
	for _, e := range invalid {
		errs = append(errs, errors.New(describe(e).String()))
	}
	return errors.Join(errs...)
}
