package conditions

import (
	"context"

	fluxconditions "github.com/fluxcd/pkg/runtime/conditions"
	"github.com/fluxcd/pkg/runtime/patch"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	utilerrors "k8s.io/apimachinery/pkg/util/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Patch writes the difference between two copies of an object with Flux's patch helper. It sends nothing if they are
// equal, and ignores an object that has been deleted.
//
// Use it for statuses that rarely change. The helper writes the conditions and the rest of the status in separate
// requests, and stamps each changed condition with the wall clock and the object's latest generation. A controller that
// writes often, or whose readers rely on those two fields, sends one status patch of its own instead.
func Patch(ctx context.Context, c client.Client, before, after Object, fieldManager string) error {
	if fluxconditions.NewPatch(before, after).IsZero() {
		after.SetConditions(before.GetConditions()) // The helper would not store a new order.
	}
	if equality.Semantic.DeepEqual(before, after) {
		return nil
	}
	helper, err := patch.NewHelper(before, c)
	if err != nil {
		return err
	}
	err = helper.Patch(ctx, after, patch.WithForceOverwriteConditions{}, patch.WithFieldOwner(fieldManager))
	return utilerrors.FilterOut(err, apierrors.IsNotFound)
}
