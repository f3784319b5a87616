package tenantcluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"strconv"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// The operator's identities in a tenant. Both certificates are valid for minutes, and are kept only in memory.
var (
	// probeIdentity may do what the canary needs and nothing else.
	probeIdentity = pki.Request{CommonName: "metapilot:operator", Client: true, Validity: identityValidity}
	// bootstrapIdentity makes the roles for all others, and inspects the tenant whatever its RBAC.
	bootstrapIdentity = pki.Request{
		CommonName: "metapilot:bootstrap", Organizations: []string{"system:masters"}, Client: true, Validity: identityValidity,
	}
)

const identityValidity = 10 * time.Minute

// Names of the roles in the tenant.
const (
	adminBinding   = "metapilot:cluster-admins"
	kubeletBinding = "metapilot:kube-apiserver"
	operatorRole   = "metapilot:operator"
)

// tenant is a tenant's API as the operator sees it, on a connection that Close ends: there may be thousands of tenants.
type tenant struct {
	*kubernetes.Clientset
	*tenantaccess.Connection
}

// dial returns the tenant's API at its Service. The name that outside clients use may not be reachable from a pod.
func (r *Reconciler) dial(tc *v1alpha1.TenantCluster, v *vault, who pki.Request, options ...tenantaccess.Option) (*tenant, error) {
	trust, err := r.clientTLS(v, plan.CA, who)
	if err != nil {
		return nil, err
	}
	t := &tenant{Connection: tenantaccess.Open(tc, trust, options...)}
	t.Clientset, err = kubernetes.NewForConfigAndClient(t.Config, t.HTTPClient)
	return t, err
}

// clientTLS issues a client certificate from the given CA, and trusts servers of that CA.
func (r *Reconciler) clientTLS(v *vault, signer string, who pki.Request) (*tls.Config, error) {
	authority, err := v.authority(signer)
	if err != nil {
		return nil, err
	}
	pair, err := authority.Issue(who, r.Clock.Now())
	if err != nil {
		return nil, err
	}
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(v.rotation(signer).Trust(authority.Cert))
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, Certificates: []tls.Certificate{certificate}}, nil
}

func server(e *v1alpha1.Endpoint) string {
	return "https://" + net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port)))
}

// bootstrap creates or updates the RBAC of the admin user, of the API servers' access to kubelets, and of the operator.
func bootstrap(ctx context.Context, root *tenant) error {
	roles, update := root.RbacV1(), metav1.UpdateOptions{FieldManager: Owner}
	role := &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: operatorRole}, Rules: operatorRules}
	_, err := roles.ClusterRoles().Create(ctx, role, metav1.CreateOptions{FieldManager: Owner})
	if apierrors.IsAlreadyExists(err) {
		_, err = roles.ClusterRoles().Update(ctx, role, update)
	}
	if err != nil {
		return err
	}
	for _, b := range bindings {
		if err := writeBinding(ctx, root, b.binding()); err != nil {
			return fmt.Errorf("creating the binding for role %s: %w", b.role, err)
		}
	}
	return nil
}

func writeBinding(ctx context.Context, root *tenant, binding *rbacv1.ClusterRoleBinding) error {
	all, create := root.RbacV1().ClusterRoleBindings(), metav1.CreateOptions{FieldManager: Owner}
	_, err := all.Create(ctx, binding, create)
	if apierrors.IsAlreadyExists(err) {
		_, err = all.Update(ctx, binding, metav1.UpdateOptions{FieldManager: Owner})
	}
	if _, otherRole := apierrors.StatusCause(err, metav1.CauseTypeFieldValueInvalid); otherRole { // The role is immutable.
		if err = all.Delete(ctx, binding.Name, metav1.DeleteOptions{}); err == nil {
			_, err = all.Create(ctx, binding, create)
		}
	}
	return err
}

// grant binds a subject to a role.
type grant struct{ name, role, kind, subject string }

var bindings = []grant{
	{adminBinding, "cluster-admin", rbacv1.GroupKind, plan.AdminGroup},
	{kubeletBinding, "system:kubelet-api-admin", rbacv1.UserKind, plan.KubeletUser},
	{operatorRole, operatorRole, rbacv1.UserKind, probeIdentity.CommonName},
}

func (g grant) binding() *rbacv1.ClusterRoleBinding {
	return &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: g.name},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: g.role},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: g.kind, Name: g.subject}},
	}
}

// operatorRules are what the canary needs.
var operatorRules = []rbacv1.PolicyRule{
	{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"create"}},
	{APIGroups: []string{""}, Resources: []string{"configmaps"}, ResourceNames: []string{canaryName}, Verbs: []string{"get", "update", "watch"}},
	{APIGroups: []string{""}, Resources: []string{"secrets"}, ResourceNames: []string{canaryName}, Verbs: []string{"get"}},
	{APIGroups: []string{"coordination.k8s.io"}, Resources: []string{"leases"}, ResourceNames: []string{plan.ControllerManager, plan.Scheduler}, Verbs: []string{"get"}},
	{APIGroups: []string{"authorization.k8s.io"}, Resources: []string{"subjectaccessreviews"}, Verbs: []string{"create"}},
}
