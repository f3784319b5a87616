package inspect

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
)

var must = require.NoError

func await(t *testing.T, tenant Tenant, what string, holds func(finding.Inspection) bool) {
	t.Helper()
	var found finding.Inspection
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(200 * time.Millisecond) {
		if found = Run(t.Context(), tenant); holds(found) {
			return
		}
	}
	t.Fatalf("%s: found %+v", what, found)
}

// A real API server is the tenant.
func TestInspection(t *testing.T) {
	silent, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	defer silent.Close()
	address := "https://" + silent.Addr().String()
	env := testenv.Start(t, testenv.Options{APIServer: map[string]string{"oidc-issuer-url": address, "oidc-client-id": "a"}})
	env.Config.QPS = -1
	tenant := Tenant{API: kubernetes.NewForConfigOrDie(env.Config), Issuers: []string{address, "https://unused.invalid"}}
	await(t, tenant, "only the issuer is wrong with a new tenant", func(f finding.Inspection) bool {
		return len(f.Denied) == 0 && f.PodsBlocked == "" && f.TrustCurrent && slices.Equal(f.UnreachableIssuers, []string{address})
	})
	t.Run("an unanswered check clears nothing", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		failing := tenant
		failing.Previous = finding.Inspection{UnreachableIssuers: []string{address}, PodsBlocked: `the admission webhook "a" fails for pods`, Denied: []string{"a"}}
		if f := Run(ctx, failing); f.PodsBlocked == "" || len(f.Denied) != 1 || !slices.Equal(f.UnreachableIssuers, []string{address}) {
			t.Errorf("found %+v", f)
		}
		await(t, failing, "an answer clears the finding", func(f finding.Inspection) bool { return f.PodsBlocked == "" && len(f.Denied) == 0 })
	})
	t.Run("webhooks", func(t *testing.T) { testWebhooks(t, tenant, address) })
	t.Run("retired CAs", func(t *testing.T) { testRetiredCAs(t, tenant) })
	t.Run("own bindings", func(t *testing.T) { testOwnBindings(t, tenant) })
	t.Run("review history", func(t *testing.T) { testReviewHistory(t, env.Config) })
	t.Run("default bindings", func(t *testing.T) { testDefaultBindings(t, tenant) })
}

func testWebhooks(t *testing.T, tenant Tenant, address string) {
	hooks := tenant.API.AdmissionregistrationV1().ValidatingWebhookConfigurations()
	tenant.StaleLease = "kube-scheduler"
	for _, test := range []struct {
		resource string
		policy   admissionregistrationv1.FailurePolicyType
		timeout  int32
		want     string
	}{
		{"pods", "Fail", 1, `the admission webhook "pods.example.org" fails for pods|`},
		{"replicasets", "Fail", 1, `the admission webhook "replicasets.example.org" fails for ReplicaSets|`},
		{"deployments", "Ignore", 1, "|"},
		{"leases", "Fail", 1, `|the admission webhook "leases.example.org" fails for Leases`},
		{"leases", "Ignore", 10, `|writing a Lease takes over 4s, and passes the admission webhook "leases.example.org"`},
	} {
		_, err := hooks.Create(t.Context(), &admissionregistrationv1.ValidatingWebhookConfiguration{
			Name: "silent",
			Webhooks: []admissionregistrationv1.ValidatingWebhook{{
				Name: test.resource + ".example.org", ClientConfig: admissionregistrationv1.WebhookClientConfig{URL: &address},
				FailurePolicy: &test.policy, TimeoutSeconds: &test.timeout, AdmissionReviewVersions: []string{"v1"},
				SideEffects: new(admissionregistrationv1.SideEffectClassNone),
				Rules: []admissionregistrationv1.RuleWithOperations{{
					Operations: []admissionregistrationv1.OperationType{"*"},
					APIGroups:  []string{"*"}, APIVersions: []string{"*"}, Resources: []string{test.resource},
				}},
			}},
		}, metav1.CreateOptions{})
		must(t, err)
		await(t, tenant, test.want, func(f finding.Inspection) bool { return f.PodsBlocked+"|"+f.LeasesBlocked == test.want })
		must(t, hooks.Delete(t.Context(), "silent", metav1.DeleteOptions{}))
	}
}

func testRetiredCAs(t *testing.T, tenant Tenant) {
	configMaps := tenant.API.CoreV1().ConfigMaps(metav1.NamespaceSystem)
	published, err := configMaps.Get(t.Context(), authenticationConfigMap, metav1.GetOptions{})
	must(t, err)
	retired, err := pki.NewAuthority("retired", time.Now(), time.Hour)
	must(t, err)
	tenant.ClientCAs = []byte(published.Data["client-ca-file"])
	published.Data["client-ca-file"] += string(retired.Cert)
	_, err = configMaps.Update(t.Context(), published, metav1.UpdateOptions{})
	must(t, err)
	if Run(t.Context(), tenant).TrustCurrent {
		t.Error("the retired CA was not found")
	}
	await(t, tenant, "the CA is removed", func(f finding.Inspection) bool { return f.TrustCurrent })
	published, err = configMaps.Get(t.Context(), authenticationConfigMap, metav1.GetOptions{})
	if must(t, err); published.Data["client-ca-file"] != string(tenant.ClientCAs) {
		t.Errorf("the tenant publishes %s", published.Data["client-ca-file"])
	}
}

func testOwnBindings(t *testing.T, tenant Tenant) {
	tenant.Own = []Permission{{Component: "logs", User: "api", Action: "get nodes/proxy"}}
	tenant.RepairOwn = func(context.Context) error { return nil }
	await(t, tenant, "a repair without effect", func(f finding.Inspection) bool { return slices.Equal(f.Denied, []string{"logs"}) })
	tenant.RepairOwn = func(ctx context.Context) error {
		_, err := tenant.API.RbacV1().ClusterRoleBindings().Create(ctx, &rbacv1.ClusterRoleBinding{
			Name: "api", Subjects: []rbacv1.Subject{{Kind: "User", Name: "api"}},
			RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "system:kubelet-api-admin"},
		}, metav1.CreateOptions{})
		return err
	}
	await(t, tenant, "a repair", func(f finding.Inspection) bool { return len(f.Denied) == 0 })
}

// testDefaultBindings also fails when a new Kubernetes version has a controller that is not checked.
func testDefaultBindings(t *testing.T, tenant Tenant) {
	notRun := []string{"route-controller", "service-controller", "selinux-warning-controller"}
	want, bindings := []string{"kube-scheduler"}, tenant.API.RbacV1().ClusterRoleBindings()
	all, err := bindings.List(t.Context(), metav1.ListOptions{})
	must(t, err)
	must(t, bindings.Delete(t.Context(), "system:volume-scheduler", metav1.DeleteOptions{}))
	for _, b := range all.Items {
		if name, found := strings.CutPrefix(b.Name, "system:controller:"); found && !slices.Contains(notRun, name) {
			must(t, bindings.Delete(t.Context(), b.Name, metav1.DeleteOptions{}))
			if name == "resource-claim-controller" { // It has not started.
				continue
			}
			want = append(want, name)
			_, err := tenant.API.CoreV1().ServiceAccounts(metav1.NamespaceSystem).Create(t.Context(),
				&corev1.ServiceAccount{Name: name}, metav1.CreateOptions{})
			must(t, err)
		}
	}
	slices.Sort(want)
	await(t, tenant, fmt.Sprint(want), func(f finding.Inspection) bool { return slices.Equal(f.Denied, want) })
}

type reviewCounter struct {
	next  http.RoundTripper
	count *atomic.Int64
}

func (c reviewCounter) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "/subjectaccessreviews") {
		c.count.Add(1)
	}
	return c.next.RoundTrip(r)
}

func testReviewHistory(t *testing.T, config *rest.Config) {
	var reviews atomic.Int64
	config = rest.CopyConfig(config)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return reviewCounter{next, &reviews} })
	tenant := Tenant{API: kubernetes.NewForConfigOrDie(config), Metadata: metadata.NewForConfigOrDie(config), Reviews: &ReviewHistory{}}
	atRest := func(f finding.Inspection) bool { return reviews.Swap(0) == 0 && len(f.Denied) == 0 }
	await(t, tenant, "nothing is reviewed", atRest)
	tenant.Reviews.Expire()
	if atRest(Run(t.Context(), tenant)) {
		t.Error("an expired history caused no review")
	}
	for _, edit := range []struct{ object, field, value string }{
		{"clusterroles/system:controller:ttl-controller", "/rules/0/resources/0", "nodes"},
		{"clusterrolebindings/system:controller:job-controller", "/subjects/0/name", "job-controller"},
		{"namespaces/kube-system/roles/system:controller:token-cleaner", "/rules/0/resources/0", "secrets"},
		{"namespaces/kube-public/rolebindings/system:controller:bootstrap-signer", "/subjects/0/name", "bootstrap-signer"},
	} {
		set := func(value string) {
			patch := fmt.Appendf(nil, `[{"op": "replace", "path": %q, "value": %q}]`, edit.field, value)
			must(t, tenant.API.RbacV1().RESTClient().Patch(types.JSONPatchType).Suffix(edit.object).Body(patch).Do(t.Context()).Error())
		}
		set("other")
		for range cleanReviewsNeeded + 1 { // A finding lasts, although nothing changes any more.
			await(t, tenant, edit.object, func(f finding.Inspection) bool {
				return len(f.Denied) == 1 && strings.HasSuffix(edit.object, f.Denied[0])
			})
		}
		set(edit.value)
		await(t, tenant, "nothing is reviewed after the repair", atRest)
	}
}
