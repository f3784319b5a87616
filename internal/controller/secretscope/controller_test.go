package secretscope

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/require"
)

func TestBindingLastsOnlyWhileItIsNeededAndUnchanged(t *testing.T) {
	tenant := &v1alpha1.TenantCluster{Namespace: "listed", Name: "shop"}
	etcdIn := func(namespace string) client.Object {
		return &v1alpha1.EtcdCluster{Namespace: namespace, Name: "locks"}
	}
	secretWith := func(finalizer string) client.Object {
		return &corev1.Secret{Namespace: tenantName, Name: "ca", Finalizers: []string{finalizer}}
	}
	addSubject := func(b *rbacv1.RoleBinding) {
		b.Subjects = append(b.Subjects, rbacv1.Subject{Kind: rbacv1.UserKind, Name: "alice"})
	}
	for name, tc := range map[string]struct {
		namespace   string
		object      client.Object
		edit        func(*rbacv1.RoleBinding)
		terminating bool
		kept        bool
	}{
		"fleet in use":             {namespace: "listed", object: etcdIn("listed"), kept: true},
		"empty fleet":              {namespace: "listed", object: etcdIn("other")},
		"fleet without its label":  {namespace: "other", object: etcdIn("other")},
		"another subject":          {namespace: "listed", object: tenant, edit: addSubject},
		"another role":             {namespace: "listed", object: tenant, edit: func(b *rbacv1.RoleBinding) { b.RoleRef.Name = "admin" }},
		"tenant":                   {namespace: tenantName, object: tenant, kept: true},
		"deleted tenant":           {namespace: tenantName, object: secretWith("example.org/keep")},
		"deleted tenant with CAs":  {namespace: tenantName, object: secretWith("metapilot.io/keep"), kept: true},
		"terminating":              {namespace: tenantName, object: tenant, terminating: true},
		"terminating with its CAs": {namespace: tenantName, object: secretWith("metapilot.io/keep"), terminating: true, kept: true},
	} {
		t.Run(name, func(t *testing.T) {
			ns := namespace(tc.namespace, map[string]string{v1alpha1.FleetLabel: "listed", v1alpha1.TenantLabel: "shop"})
			binding := binder{scope: testScope}.desired(ns.Name)
			if tc.terminating {
				ns.Finalizers, ns.DeletionTimestamp = []string{"example.org/keep"}, new(metav1.Now())
				binding.DeletionTimestamp = ns.DeletionTimestamp
			}
			if tc.edit != nil {
				tc.edit(binding)
			}
			c, watching := newClient(t, ns, binding, tc.object.DeepCopyObject().(client.Object)), true
			s := &store{watches: map[string]*namespaceWatch{ns.Name: {stop: func() { watching = false }}}}
			r := &revoker{scope: testScope, writer: c, apiReader: c, bindings: c, cached: c, store: s}
			result, err := r.Reconcile(t.Context(), reconcile.Request{NamespacedName: client.ObjectKeyFromObject(binding)})
			require.NoError(t, err)
			if kept := countBindings(t, c) > 0; kept != tc.kept || watching != tc.kept {
				t.Errorf("kept the RoleBinding=%t and the watch=%t, want %t", kept, watching, tc.kept)
			}
			// No event reports the loss of a fleet's label, or of the last finalizer.
			if tc.kept && (tc.terminating || ns.Name == "listed") && result.RequeueAfter == 0 {
				t.Error("the namespace is not checked again")
			}
		})
	}
}
