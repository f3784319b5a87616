package charts

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/secretscope"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

const bindingName = "metapilot:master-operator-secrets"

// TestOperatorWithTheChartsRBAC takes one installation from cluster-wide access to narrowed access and back.
func TestOperatorWithTheChartsRBAC(t *testing.T) {
	f := newInstallation(t)
	f.install("{}")
	testenv.AwaitAllowed(t, kubernetes.NewForConfigOrDie(f.config), operatorUser,
		authorizationv1.ResourceAttributes{Verb: "list", Resource: "secrets"})
	stop := f.startOperator(secretscope.Scope{})
	old := f.createTenant("listed", "old", "")
	before := f.awaitEtcd(old)
	stop()

	f.install("{fleetNamespaces: [listed], labeledFleetNamespaces: true}")
	f.operatorIsConfined()
	stop = f.startOperator(secretscope.Scope{Namespaces: []string{"listed"}, Labeled: true})
	f.secretIsRepaired(before.Namespace)
	if after := f.awaitEtcd(old); after.Generation != before.Generation {
		t.Errorf("narrowing access changed the StatefulSet from generation %d to %d", before.Generation, after.Generation)
	}
	fresh := f.unlistedTenantStallsUntilLabeled()
	f.policiesFollowTheSpec(fresh)
	f.standaloneEtcdGetsCertificates()
	f.fleetNamespaceCanBeDeleted(fresh)
	stop()

	f.install("{}")
	f.startOperator(secretscope.Scope{})
	f.awaitGone(&rbacv1.RoleBinding{Namespace: before.Namespace, Name: bindingName})
}

func (f installation) operatorIsConfined() {
	operator, err := client.New(f.operatorConfig(), client.Options{Scheme: f.admin.Scheme()})
	f.must(err)
	const (
		binding = `{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {namespace: %s, name: "%[2]s"},
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "%[2]s"},
  subjects: [{kind: ServiceAccount, namespace: metapilot-system, name: %s}]}`
		pod = `spec: {containers: [{name: a, image: a}]}`
	)
	for manifest, want := range map[string]string{
		fmt.Sprintf(binding, "other", bindingName, "master-operator"): "not in other",
		fmt.Sprintf(binding, "listed", bindingName, "default"):        "only to itself",

		`{apiVersion: v1, kind: Secret, metadata: {namespace: other, name: a}}`:           "cannot create resource",
		`{apiVersion: v1, kind: Pod, metadata: {namespace: other, name: a}, ` + pod + `}`: "not in other",
		`{apiVersion: v1, kind: Namespace, metadata: {name: mine}}`:                       "not in mine",
		`{apiVersion: v1, kind: Namespace, metadata: {name: tc-a-00000000}}`:              "Pod Security level",
		`{apiVersion: apps/v1, kind: Deployment, metadata: {namespace: other, name: a}, spec: {
  selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, ` + pod + `}}}`: "not in other",
	} {
		f.eventually(func() error {
			return wantError(operator.Create(f.Context(), f.parse(manifest), client.DryRunAll), want)
		})
	}
	f.onlyHarmlessPlaceholdersAreAdmitted(operator)
	label := client.RawPatch("application/merge-patch+json",
		[]byte(`{"metadata": {"labels": {"`+v1alpha1.FleetNamespaceLabel+`": "true"}}}`))
	other := &corev1.Namespace{Name: "other"}
	f.must(wantError(operator.Patch(f.Context(), other, label), "not in other"))
	f.must(wantError(operator.Delete(f.Context(), other), "not in other"))
	f.must(wantError(operator.List(f.Context(), &corev1.SecretList{}), "cannot list resource"))
}

func (f installation) onlyHarmlessPlaceholdersAreAdmitted(operator client.Client) {
	const placeholder = `{apiVersion: v1, kind: Pod,
  metadata: {namespace: metapilot-system, name: a, labels: {metapilot.io/placeholder: headroom}},
  spec: {priorityClassName: metapilot-placeholder, automountServiceAccountToken: false,
    securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}},
    containers: [{name: a, image: a, securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}], %s}}`
	withSecret := f.parse(fmt.Sprintf(placeholder, "volumes: [{name: a, secret: {secretName: a}}]"))
	f.eventually(func() error {
		return wantError(operator.Create(f.Context(), withSecret, client.DryRunAll), "not in metapilot-system")
	})
	pod := f.parse(fmt.Sprintf(placeholder, "enableServiceLinks: false"))
	f.must(operator.Create(f.Context(), pod))
	f.must(operator.Delete(f.Context(), pod))
}

func wantError(err error, text string) error {
	if err == nil || !strings.Contains(err.Error(), text) {
		return errors.Join(fmt.Errorf("want an error with %q", text), err)
	}
	return nil
}

func (f installation) secretIsRepaired(namespace string) {
	secret := &corev1.Secret{Namespace: namespace, Name: "etcd-peer"}
	for range 2 { // The second deletion is seen through the watch.
		f.must(f.admin.Delete(f.Context(), secret))
		f.eventually(func() error { return f.get(secret) })
	}
}

func (f installation) unlistedTenantStallsUntilLabeled() *v1alpha1.TenantCluster {
	tc := f.createTenant("other", "fresh", "networkPolicy: {}")
	f.awaitStalled(tc, "label it with metapilot.io/fleet-namespace=true")
	f.apply(`{apiVersion: v1, kind: Namespace, metadata: {name: other, labels: {metapilot.io/fleet-namespace: "true"}}}`)
	f.apply(tenantManifest("other", "fresh", "networkPolicy: {egress: [{to: {cidr: 192.0.2.7/24}, ports: [443]}]}"))
	f.awaitEtcd(tc)
	return tc
}

func (f installation) policiesFollowTheSpec(tc *v1alpha1.TenantCluster) {
	awaitPolicies := func(want int) {
		f.eventually(func() error {
			var list networkingv1.NetworkPolicyList
			f.must(f.admin.List(f.Context(), &list, client.InNamespace(tc.Status.Namespace)))
			if len(list.Items) != want {
				return fmt.Errorf("got %d NetworkPolicies, want %d", len(list.Items), want)
			}
			return nil
		})
	}
	awaitPolicies(6)
	f.apply(tenantManifest("other", "fresh", "networkPolicy: {apiSources: [{cidr: 10.0.0.0/8, except: [192.0.2.0/24]}]}"))
	f.awaitStalled(tc, "apiSources[0].except[0]")
	awaitPolicies(6)
	f.apply(tenantManifest("other", "fresh", ""))
	awaitPolicies(0)
}

func (f installation) standaloneEtcdGetsCertificates() {
	f.apply(`{apiVersion: metapilot.io/v1alpha1, kind: EtcdCluster, metadata: {namespace: listed, name: locks},
  spec: {managed: {version: v3.6.8}}}`)
	f.eventually(func() error {
		return f.get(&appsv1.StatefulSet{Namespace: "listed", Name: "locks"})
	})
}

// fleetNamespaceCanBeDeleted needs the RoleBindings of both namespaces to outlive the objects that they finalize.
func (f installation) fleetNamespaceCanBeDeleted(tc *v1alpha1.TenantCluster) {
	f.must(f.admin.Delete(f.Context(), &corev1.Namespace{Name: tc.Namespace}))
	f.awaitGone(&corev1.Namespace{Name: tc.Status.Namespace})
	f.awaitGone(&rbacv1.RoleBinding{Namespace: tc.Namespace, Name: bindingName})
	f.awaitGone(tc)
}

func tenantManifest(namespace, name, spec string) string {
	return fmt.Sprintf(`{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {namespace: %s, name: %s},
  spec: {version: v1.36.3, %s}}`, namespace, name, spec)
}

func (f installation) createTenant(namespace, name, spec string) *v1alpha1.TenantCluster {
	f.apply(tenantManifest(namespace, name, spec))
	return &v1alpha1.TenantCluster{Namespace: namespace, Name: name}
}

func (f installation) awaitEtcd(tc *v1alpha1.TenantCluster) *appsv1.StatefulSet {
	f.Helper()
	set := &appsv1.StatefulSet{}
	f.eventually(func() error {
		f.must(f.get(tc))
		set.Namespace, set.Name = tc.Status.Namespace, "etcd"
		if err := f.get(set); err != nil {
			return fmt.Errorf("%w; conditions: %v", err, tc.Status.Conditions)
		}
		return nil
	})
	return set
}

func (f installation) awaitStalled(tc *v1alpha1.TenantCluster, message string) {
	f.Helper()
	f.eventually(func() error {
		f.must(f.get(tc))
		if c := apimeta.FindStatusCondition(tc.Status.Conditions, "Stalled"); c == nil || !strings.Contains(c.Message, message) {
			return fmt.Errorf("want Stalled with %q, got %v", message, tc.Status.Conditions)
		}
		return nil
	})
}

func (f installation) awaitGone(object client.Object) {
	f.Helper()
	f.eventually(func() error {
		if err := f.get(object); !apierrors.IsNotFound(err) {
			return errors.Join(fmt.Errorf("still exists: %v", object), err)
		}
		return nil
	})
}

func (f installation) eventually(check func() error) {
	f.Helper()
	var last error
	_ = wait.PollUntilContextTimeout(f.Context(), 100*time.Millisecond, 2*time.Minute, true,
		func(context.Context) (bool, error) {
			last = check()
			return last == nil, nil
		})
	f.must(last)
}
