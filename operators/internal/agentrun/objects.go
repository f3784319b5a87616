package agentrun

import (
	"context"
	"errors"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// Object is a pointer to an API type.
type Object[T any] interface {
	*T
	client.Object
}

// Find reads an object, and returns nil if it does not exist.
func Find[T any, P Object[T]](ctx context.Context, r client.Reader, key client.ObjectKey) (*T, error) {
	object := new(T)
	switch err := r.Get(ctx, key, P(object)); {
	case apierrors.IsNotFound(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("reading %T %s: %w", *object, key, err)
	}
	return object, nil
}

// FindOwned is Find for an object that owner controls. If the object exists but owner does not control it, FindOwned
// sets conflict and returns nil, so that the caller neither overwrites nor deletes it.
func FindOwned[T any, P Object[T]](
	ctx context.Context, r client.Reader, owner metav1.Object, kind, name string, conflict *agentpod.Problem,
) (*T, error) {
	object, err := Find[T, P](ctx, r, client.ObjectKey{Namespace: owner.GetNamespace(), Name: name})
	if object == nil {
		return nil, err
	}
	if ref := metav1.GetControllerOf(P(object)); ref == nil || ref.Kind != kind || ref.Name != owner.GetName() {
		*conflict = agentpod.Problem{Reason: "NameConflict", Message: fmt.Sprintf(
			"the agent needs the name %s for a %T, but another object has it; rename that or the %s", name, *object, kind)}
		return nil, nil
	}
	return object, nil
}

// Create creates objects that do not exist yet.
func Create[T any, P Object[T]](ctx context.Context, c client.Client, objects ...P) (err error) {
	for _, object := range objects {
		err = errors.Join(err, client.IgnoreAlreadyExists(c.Create(ctx, object, client.FieldOwner(FieldManager))))
	}
	return err
}

// Delete deletes the non-nil objects. An object's UID, if set, is a precondition, so a recreated object is kept.
func Delete[T any, P Object[T]](ctx context.Context, c client.Client, objects ...P) (err error) {
	for _, object := range objects {
		if object == nil {
			continue
		}
		var preconditions client.Preconditions
		if uid := object.GetUID(); uid != "" {
			preconditions.UID = &uid
		}
		err = errors.Join(err, client.IgnoreNotFound(c.Delete(ctx, object, preconditions)))
	}
	return err
}

// Edit changes an object's metadata or spec with an optimistic lock, if edit returns true. The object is then the
// stored one, so that its status can be written next.
func Edit(ctx context.Context, c client.Client, object client.Object, edit func() bool) error {
	patch := client.MergeFromWithOptions(object.DeepCopyObject().(client.Object), client.MergeFromWithOptimisticLock{})
	if !edit() {
		return nil
	}
	return c.Patch(ctx, object, patch, client.FieldOwner(FieldManager))
}

// CreateProblem returns why admission keeps a Deployment, which may be nil, from creating its pods.
func CreateProblem(d *appsv1.Deployment) agentpod.Problem {
	if d != nil {
		for _, c := range d.Status.Conditions {
			if c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue {
				return agentpod.Refused("the agent's pod is rejected: " + c.Message)
			}
		}
	}
	return agentpod.Problem{}
}

// WithRetry returns wanted. While the deployed version has a CreateProblem, it is marked as etcdset.RetryCreation describes.
func WithRetry(wanted, deployed *appsv1.Deployment, now time.Time) *appsv1.Deployment {
	if CreateProblem(deployed).Reason != "" {
		etcdset.RetryCreation(&wanted.ObjectMeta, now)
	}
	return wanted
}
