package tenantapi

import (
	"context"
	"fmt"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	admission "k8s.io/client-go/applyconfigurations/admissionregistration/v1"
	core "k8s.io/client-go/applyconfigurations/core/v1"
	meta "k8s.io/client-go/applyconfigurations/meta/v1"
	rbac "k8s.io/client-go/applyconfigurations/rbac/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Names of the roles in the tenant.
const (
	adminBinding   = "metapilot:cluster-admins"
	kubeletBinding = "metapilot:kube-apiserver"
	operatorRole   = "metapilot:operator"
)

// bootstrap creates or updates the RBAC of the admin user, of the API servers' access to kubelets, and of the operator.
func bootstrap(ctx context.Context, root *connection) error {
	roles, update := root.RbacV1(), metav1.UpdateOptions{FieldManager: metacluster.Owner}
	role := &rbacv1.ClusterRole{Name: operatorRole, Rules: operatorRules}
	_, err := roles.ClusterRoles().Create(ctx, role, metav1.CreateOptions{FieldManager: metacluster.Owner})
	if apierrors.IsAlreadyExists(err) {
		_, err = roles.ClusterRoles().Update(ctx, role, update)
	}
	if err != nil {
		return err
	}
	for _, b := range []*rbacv1.ClusterRoleBinding{
		binding(adminBinding, "cluster-admin", rbacv1.GroupKind, plan.AdminGroup),
		binding(kubeletBinding, "system:kubelet-api-admin", rbacv1.UserKind, plan.KubeletUser),
		binding(operatorRole, operatorRole, rbacv1.UserKind, probeIdentity.User),
	} {
		if err := writeBinding(ctx, root, b); err != nil {
			return fmt.Errorf("creating the binding for role %s: %w", b.RoleRef.Name, err)
		}
	}
	return nil
}

func writeBinding(ctx context.Context, root *connection, binding *rbacv1.ClusterRoleBinding) error {
	all, create := root.RbacV1().ClusterRoleBindings(), metav1.CreateOptions{FieldManager: metacluster.Owner}
	_, err := all.Create(ctx, binding, create)
	if apierrors.IsAlreadyExists(err) {
		_, err = all.Update(ctx, binding, metav1.UpdateOptions{FieldManager: metacluster.Owner})
	}
	if _, otherRole := apierrors.StatusCause(err, metav1.CauseTypeFieldValueInvalid); otherRole { // The role is immutable.
		err = all.Delete(ctx, binding.Name, metav1.DeleteOptions{})
		if err == nil {
			_, err = all.Create(ctx, binding, create)
		}
	}
	return err
}

func binding(name, role, subjectKind, subject string) *rbacv1.ClusterRoleBinding {
	return &rbacv1.ClusterRoleBinding{
		Name:     name,
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: subjectKind, Name: subject}},
	}
}

// operatorRules are the permissions that Client.Probe needs.
var operatorRules = []rbacv1.PolicyRule{
	{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"create"}},
	{APIGroups: []string{""}, Resources: []string{"configmaps"}, ResourceNames: []string{canaryName}, Verbs: []string{"get", "update", "watch"}},
	{APIGroups: []string{""}, Resources: []string{"secrets"}, ResourceNames: []string{canaryName}, Verbs: []string{"get"}},
	{APIGroups: []string{"coordination.k8s.io"}, Resources: []string{"leases"}, ResourceNames: []string{plan.ControllerManager, plan.Scheduler}, Verbs: []string{"get"}},
	{APIGroups: []string{"authorization.k8s.io"}, Resources: []string{"subjectaccessreviews"}, Verbs: []string{"create"}},
}

// proberResyncPeriod is how often the prober's RBAC is reapplied, to undo edits. Lost access is repaired at once.
const proberResyncPeriod = time.Hour

// proberGrant records when the prober's RBAC was last applied to a tenant.
type proberGrant struct {
	uid types.UID
	at  time.Time
}

// ensureProberAccess grants the cluster-scaler's prober access to the tenant: after the operator starts, when access is
// lost, and periodically. It returns a message on failure; the next reconcile retries.
func (c Client) ensureProberAccess(ctx context.Context, api *connection) string {
	ctx, cancel := context.WithTimeout(ctx, ProbeTimeout)
	defer cancel()
	key, now := client.ObjectKeyFromObject(c.Tenant), c.Clock.Now()
	last, _ := c.History.grants.Load(key)
	if done, ok := last.(proberGrant); ok && done.uid == c.Tenant.UID && now.Sub(done.at) < proberResyncPeriod && proberHasAccess(ctx, api) {
		return ""
	}
	root, err := c.dial(bootstrapIdentity)
	if err == nil {
		defer root.Close()
		err = applyProberRBAC(ctx, root.Clientset)
	}
	if apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) {
		return "the tenant's namespace " + v1alpha1.ProbesNamespace + " is being deleted; if this lasts, repair or delete the " +
			"tenant's unavailable APIServices"
	}
	if err != nil {
		return agentpod.Truncate(err.Error())
	}
	c.History.grants.Store(key, proberGrant{c.Tenant.UID, now})
	return ""
}

func proberHasAccess(ctx context.Context, api *connection) bool {
	review, err := api.AuthorizationV1().SubjectAccessReviews().Create(ctx, &authorizationv1.SubjectAccessReview{
		Spec: authorizationv1.SubjectAccessReviewSpec{
			User:               v1alpha1.ProbesUser,
			ResourceAttributes: &authorizationv1.ResourceAttributes{Namespace: v1alpha1.ProbesNamespace, Verb: "create", Resource: "configmaps"},
		},
	}, metav1.CreateOptions{})
	return err == nil && review.Status.Allowed
}

// Names of the prober's objects in the tenant.
const (
	proberRole   = "metapilot:cluster-scaler-probes"
	proberPolicy = "cluster-scaler-probes.metapilot.io"
)

// applyProberRBAC applies the prober's RBAC. RBAC cannot allow only dry runs, so an admission policy, which is applied
// first, denies real writes.
func applyProberRBAC(ctx context.Context, root kubernetes.Interface) error {
	policyBinding := admission.ValidatingAdmissionPolicyBinding(proberPolicy).WithSpec(admission.ValidatingAdmissionPolicyBindingSpec().
		WithPolicyName(proberPolicy).WithValidationActions(admissionregistrationv1.Deny))
	role := rbac.Role(proberRole, v1alpha1.ProbesNamespace).WithRules(rbac.PolicyRule().
		WithAPIGroups("").WithResources("configmaps").WithVerbs("create", "list", "watch"))
	roleBinding := rbac.RoleBinding(proberRole, v1alpha1.ProbesNamespace).
		WithRoleRef(rbac.RoleRef().WithAPIGroup(rbacv1.GroupName).WithKind("Role").WithName(proberRole)).
		WithSubjects(rbac.Subject().WithAPIGroup(rbacv1.GroupName).WithKind(rbacv1.UserKind).WithName(v1alpha1.ProbesUser))
	policies, roles := root.AdmissionregistrationV1(), root.RbacV1()
	for _, step := range []func(context.Context) error{
		applyStep("ValidatingAdmissionPolicy "+proberPolicy, policies.ValidatingAdmissionPolicies().Apply, dryRunOnly()),
		applyStep("ValidatingAdmissionPolicyBinding "+proberPolicy, policies.ValidatingAdmissionPolicyBindings().Apply, policyBinding),
		applyStep("Namespace "+v1alpha1.ProbesNamespace, root.CoreV1().Namespaces().Apply, core.Namespace(v1alpha1.ProbesNamespace)),
		applyStep("Role "+proberRole, roles.Roles(v1alpha1.ProbesNamespace).Apply, role),
		applyStep("RoleBinding "+proberRole, roles.RoleBindings(v1alpha1.ProbesNamespace).Apply, roleBinding),
	} {
		if err := step(ctx); err != nil {
			return fmt.Errorf("granting the cluster-scaler's probe access: %w", err)
		}
	}
	return nil
}

func applyStep[C, R any](what string, apply func(context.Context, C, metav1.ApplyOptions) (R, error), object C) func(context.Context) error {
	return func(ctx context.Context) error {
		if _, err := apply(ctx, object, metav1.ApplyOptions{FieldManager: metacluster.Owner, Force: true}); err != nil {
			return fmt.Errorf("applying %s in the tenant: %w", what, err)
		}
		return nil
	}
}

// dryRunOnly denies the prober's real writes, so that a stolen key can only list an empty namespace.
func dryRunOnly() *admission.ValidatingAdmissionPolicyApplyConfiguration {
	prober := admission.MatchCondition().WithName("prober").WithExpression("request.userInfo.username == '" + v1alpha1.ProbesUser + "'")
	refused := admission.Validation().WithExpression("request.dryRun").
		WithMessage("the cluster-scaler's probe may only make dry-run requests (dryRun=All)")
	creates := admission.NamedRuleWithOperations().WithAPIGroups("").WithAPIVersions("v1").WithResources("configmaps").WithOperations(admissionregistrationv1.Create)
	namespace := meta.LabelSelector().WithMatchLabels(map[string]string{"kubernetes.io/metadata.name": v1alpha1.ProbesNamespace})
	return admission.ValidatingAdmissionPolicy(proberPolicy).WithSpec(admission.ValidatingAdmissionPolicySpec().
		WithFailurePolicy(admissionregistrationv1.Fail).WithMatchConditions(prober).WithValidations(refused).
		WithMatchConstraints(admission.MatchResources().WithResourceRules(creates).WithNamespaceSelector(namespace)))
}
