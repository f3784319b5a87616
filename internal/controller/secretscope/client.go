package secretscope

import (
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// withAccess runs a request. If access to Secrets is forbidden, it creates the RoleBinding and retries. A missing
// namespace has no RoleBinding, so its Forbidden becomes the NotFound that cluster-wide access would return.
func (b binder) withAccess(ctx context.Context, key client.ObjectKey, object any, request func() error) error {
	err := request()
	_, isSecret := object.(*corev1.Secret)
	_, isSecretList := object.(*corev1.SecretList)
	if !isSecret && !isSecretList || key.Namespace == "" || !apierrors.IsForbidden(err) {
		return err
	}
	switch err := b.grant(ctx, key.Namespace); {
	case err == nil:
		return request()
	case !errors.Is(err, errNoNamespace):
		return err
	case isSecretList:
		return nil
	}
	return secretNotFound(key.Name)
}

// scopedAPIReader reads from the API server, and creates the RoleBinding if access to Secrets is forbidden.
type scopedAPIReader struct{ binder binder }

func (r scopedAPIReader) Get(ctx context.Context, key client.ObjectKey, into client.Object, o ...client.GetOption) error {
	return r.binder.withAccess(ctx, key, into, func() error { return r.binder.apiReader.Get(ctx, key, into, o...) })
}

func (r scopedAPIReader) List(ctx context.Context, into client.ObjectList, o ...client.ListOption) error {
	key := client.ObjectKey{Namespace: new(client.ListOptions).ApplyOptions(o).Namespace}
	return r.binder.withAccess(ctx, key, into, func() error { return r.binder.apiReader.List(ctx, into, o...) })
}

// scopedClient reads Secrets from the per-namespace cache. Apply is not wrapped: its callers read the object first.
type scopedClient struct {
	client.Client
	view view
}

func (c scopedClient) Get(ctx context.Context, key client.ObjectKey, into client.Object, o ...client.GetOption) error {
	if _, ok := into.(*corev1.Secret); ok {
		return c.view.Get(ctx, key, into, o...)
	}
	return c.Client.Get(ctx, key, into, o...)
}

func (c scopedClient) List(ctx context.Context, into client.ObjectList, o ...client.ListOption) error {
	if _, ok := into.(*corev1.SecretList); ok {
		return c.view.List(ctx, into, o...)
	}
	return c.Client.List(ctx, into, o...)
}

func (c scopedClient) write(ctx context.Context, object client.Object, request func() error) error {
	return c.view.store.binder.withAccess(ctx, client.ObjectKeyFromObject(object), object, request)
}

func (c scopedClient) Create(ctx context.Context, object client.Object, o ...client.CreateOption) error {
	return c.write(ctx, object, func() error { return c.Client.Create(ctx, object, o...) })
}

func (c scopedClient) Update(ctx context.Context, object client.Object, o ...client.UpdateOption) error {
	return c.write(ctx, object, func() error { return c.Client.Update(ctx, object, o...) })
}

func (c scopedClient) Patch(ctx context.Context, object client.Object, p client.Patch, o ...client.PatchOption) error {
	return c.write(ctx, object, func() error { return c.Client.Patch(ctx, object, p, o...) })
}

func (c scopedClient) Delete(ctx context.Context, object client.Object, o ...client.DeleteOption) error {
	return c.write(ctx, object, func() error { return c.Client.Delete(ctx, object, o...) })
}
