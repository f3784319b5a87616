package secretscope

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
)

const (
	// bindingName is the name of the chart's ClusterRole and of every RoleBinding to it.
	bindingName = "metapilot:master-operator-secrets"
	// bindingFinalizer keeps the RoleBinding while its namespace is deleted. Without it, the operator would lose the
	// access that it needs to finalize the other objects there.
	bindingFinalizer = "metapilot.io/secret-access"
	// grantTimeout bounds the wait for a new RoleBinding to take effect, and for the first list of a namespace.
	grantTimeout = 15 * time.Second
)

// errNoNamespace means that a namespace does not exist, or is being deleted and has no Secrets that concern us.
var errNoNamespace = errors.New("the namespace does not exist or is being deleted")

// binder creates and deletes the operator's RoleBindings.
type binder struct {
	scope     Scope
	writer    client.Writer
	apiReader client.Reader
}

func (b binder) desired(namespace string) *rbacv1.RoleBinding {
	return &rbacv1.RoleBinding{
		Namespace: namespace, Name: bindingName, Finalizers: []string{bindingFinalizer},
		Labels:  map[string]string{"app.kubernetes.io/managed-by": "metapilot"},
		RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: bindingName},
		Subjects: []rbacv1.Subject{
			{Kind: rbacv1.ServiceAccountKind, Namespace: b.scope.Account.Namespace, Name: b.scope.Account.Name},
		},
	}
}

// grant returns once the operator can access the Secrets of a namespace.
func (b binder) grant(ctx context.Context, namespace string) error {
	ns := &corev1.Namespace{}
	if err := b.apiReader.Get(ctx, client.ObjectKey{Name: namespace}, ns); apierrors.IsNotFound(err) {
		return errNoNamespace
	} else if err != nil {
		return err
	}
	if err := b.scope.Check(ns); err != nil {
		return err
	}
	binding := b.desired(namespace)
	err := b.apiReader.Get(ctx, client.ObjectKeyFromObject(binding), &rbacv1.RoleBinding{})
	if apierrors.IsNotFound(err) {
		if !ns.DeletionTimestamp.IsZero() {
			return errNoNamespace
		}
		err = client.IgnoreAlreadyExists(b.writer.Create(ctx, binding))
	}
	if err == nil {
		err = b.awaitAccess(ctx, namespace)
	}
	if err != nil {
		return fmt.Errorf("getting access to the Secrets of namespace %s: %w", namespace, err)
	}
	return nil
}

// awaitAccess waits for the authorizer, which reads RoleBindings from a cache.
func (b binder) awaitAccess(ctx context.Context, namespace string) error {
	var lastErr error
	backoff := wait.Backoff{Duration: 10 * time.Millisecond, Factor: 2, Steps: 10}
	err := wait.ExponentialBackoffWithContext(ctx, backoff, func(ctx context.Context) (bool, error) {
		lastErr = b.apiReader.List(ctx, &corev1.SecretList{}, client.InNamespace(namespace), client.Limit(1))
		return !apierrors.IsForbidden(lastErr), nil
	})
	return cmp.Or(lastErr, err)
}

func (b binder) revoke(ctx context.Context, binding *rbacv1.RoleBinding) error {
	// Deleting first leaves no RoleBinding without its finalizer if the operator stops in between.
	if err := b.writer.Delete(ctx, binding, client.Preconditions{UID: &binding.UID}); err != nil {
		return client.IgnoreNotFound(err)
	}
	after := binding.DeepCopy()
	if !controllerutil.RemoveFinalizer(after, bindingFinalizer) {
		return nil
	}
	return client.IgnoreNotFound(b.writer.Patch(ctx, after, client.MergeFrom(binding)))
}

// revokeAll removes the RoleBindings left over from an installation with restricted access to Secrets.
func (b binder) revokeAll(ctx context.Context) error {
	var list rbacv1.RoleBindingList
	if err := b.apiReader.List(ctx, &list, client.MatchingFields{metav1.ObjectNameField: bindingName}); err != nil {
		if apierrors.IsForbidden(err) { // Custom RBAC that forbids listing them never allowed creating them either.
			return nil
		}
		return err
	}
	var errs error
	for i := range list.Items {
		errs = errors.Join(errs, b.revoke(ctx, &list.Items[i]))
	}
	return errs
}
