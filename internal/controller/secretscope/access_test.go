package secretscope

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// These tests cover the package's decisions. e2e/charts runs the operator against the chart's real RBAC.

const tenantName = "tc-shop-0123abcd"

var testScope = Scope{Namespaces: []string{"listed"}, Labeled: true, Account: client.ObjectKey{Namespace: "system", Name: "operator"}}

func newClient(t *testing.T, objects ...client.Object) client.WithWatch {
	scheme := runtime.NewScheme()
	require.NoError(t, corev1.AddToScheme(scheme), rbacv1.AddToScheme(scheme), v1alpha1.AddToScheme(scheme))
	return fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).Build()
}

func namespace(name string, labels map[string]string) *corev1.Namespace {
	return &corev1.Namespace{Name: name, Labels: labels}
}

func countBindings(t *testing.T, c client.Reader) int {
	var bindings rbacv1.RoleBindingList
	require.NoError(t, c.List(t.Context(), &bindings))
	return len(bindings.Items)
}

func TestAccessIsGrantedOnlyInsideTheScope(t *testing.T) {
	label := func(value string) map[string]string { return map[string]string{v1alpha1.FleetNamespaceLabel: value} }
	for _, tc := range []struct {
		namespace        *corev1.Namespace
		labeled, allowed bool
	}{
		{namespace("listed", nil), false, true},
		{namespace(tenantName, nil), false, true},
		{namespace("team", label("true")), true, true},
		{namespace("team", label("true")), false, false},
		{namespace("team", label("false")), true, false},
		{namespace("tc-shop", map[string]string{v1alpha1.TenantLabel: "shop"}), true, false},
		{namespace("e"+tenantName, nil), true, false},
		{namespace(tenantName+"-apps", nil), true, false},
	} {
		c := newClient(t, tc.namespace)
		b := binder{scope: testScope, writer: c, apiReader: c}
		b.scope.Labeled = tc.labeled
		err := b.grant(t.Context(), tc.namespace.Name)
		if granted := countBindings(t, c) > 0; granted != tc.allowed || errors.Is(err, ErrNotAllowed) == tc.allowed {
			t.Errorf("%s with %v and Labeled=%t: granted=%t, %v", tc.namespace.Name, tc.namespace.Labels, tc.labeled, granted, err)
		}
	}
}

// A controller that sees no Secret concludes that the CAs are lost, or have not been created yet.
func TestUnreadableSecretsDoNotAppearMissing(t *testing.T) {
	forbidden := apierrors.NewForbidden(corev1.Resource("secrets"), "", errors.New("no RoleBinding"))
	for name, wantMissing := range map[string]bool{"outside": false, "listed": false, tenantName: false, "gone": true} {
		synctest.Test(t, func(t *testing.T) {
			c := interceptor.NewClient(newClient(t, namespace("outside", nil), namespace("listed", nil), namespace(tenantName, nil)),
				interceptor.Funcs{
					List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
						return forbidden
					},
					Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
						if _, ok := into.(*corev1.Secret); ok {
							return forbidden
						}
						return c.Get(ctx, key, into)
					},
				})
			b := binder{scope: testScope, writer: c, apiReader: c}
			unsynced := &namespaceWatch{secrets: toolscache.NewStore(toolscache.MetaNamespaceKeyFunc)}
			s := &store{binder: b, watches: map[string]*namespaceWatch{tenantName: unsynced}}
			for _, reader := range []client.Reader{scopedAPIReader{b}, scopedClient{c, view{store: s, label: v1alpha1.TenantLabel}}} {
				getErr := reader.Get(t.Context(), client.ObjectKey{Namespace: name, Name: "ca"}, &corev1.Secret{})
				listErr := reader.List(t.Context(), &corev1.SecretList{}, client.InNamespace(name))
				if getErr == nil || apierrors.IsNotFound(getErr) != wantMissing || (listErr == nil) != wantMissing {
					t.Errorf("%T in namespace %s: Get returns %v, and List %v", reader, name, getErr, listErr)
				}
			}
		})
	}
}

func TestCacheHoldsAndServesOnlyManagedSecrets(t *testing.T) {
	cached := toolscache.NewStore(toolscache.MetaNamespaceKeyFunc)
	for name, label := range map[string]string{"tenant": v1alpha1.TenantLabel, "etcd": v1alpha1.EtcdClusterLabel, "helm": "owner"} {
		secret := &corev1.Secret{Data: map[string][]byte{"key": []byte("secret")},
			Namespace: "listed", Name: name, Labels: map[string]string{label: "a"},
			Annotations: map[string]string{corev1.LastAppliedConfigAnnotation: "secret"}}
		trimmed, err := trim(secret)
		require.NoError(t, err, cached.Add(trimmed))
		if name == "helm" && len(secret.Data)+len(secret.Annotations) > 0 {
			t.Errorf("the cache holds the content of another's Secret: %v", secret)
		}
	}
	s := &store{watches: map[string]*namespaceWatch{"listed": {secrets: cached, synced: alreadyDone}}}
	for name, label := range map[string]string{"tenant": v1alpha1.TenantLabel, "etcd": v1alpha1.EtcdClusterLabel} {
		v := view{store: s, label: label}
		var secret corev1.Secret
		// A caller that got the trimmed Secret could write it back without its data.
		if err := v.Get(t.Context(), client.ObjectKey{Namespace: "listed", Name: "helm"}, &secret); !apierrors.IsNotFound(err) {
			t.Errorf("the %s view serves a trimmed Secret: %v", name, err)
		}
		require.NoError(t, v.Get(t.Context(), client.ObjectKey{Namespace: "listed", Name: name}, &secret))
		clear(secret.Data) // This must not reach the cache.
		var list corev1.SecretList
		require.NoError(t, v.List(t.Context(), &list, client.InNamespace("listed")))
		if len(list.Items) != 1 || list.Items[0].Name != name || string(list.Items[0].Data["key"]) != "secret" {
			t.Errorf("the %s view lists %v", name, list.Items)
		}
		require.NoError(t, v.List(t.Context(), &list, client.InNamespace("listed"), client.MatchingLabels{label: "b"}))
		if len(list.Items) > 0 {
			t.Errorf("the %s view ignores the selector", name)
		}
		if err := v.List(t.Context(), &list); err == nil {
			t.Errorf("the %s view answers for all namespaces, although it has only some", name)
		}
	}
}
