package tenantcluster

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
)

// proberResyncPeriod is how often the prober's RBAC is reapplied, to undo edits. Lost access is repaired at once.
const proberResyncPeriod = time.Hour

// proberGrant records when the prober's RBAC was last applied to a tenant.
type proberGrant struct {
	uid types.UID
	at  time.Time
}

// ensureProberAccess grants the cluster-scaler's prober access to the tenant: after the operator starts, when access is
// lost, and periodically. It returns a message on failure; the next reconcile retries.
func (r *Reconciler) ensureProberAccess(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, api *tenant) string {
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	key, now := client.ObjectKeyFromObject(tc), r.Clock.Now()
	last, _ := r.admitted.Load(key)
	if done, ok := last.(proberGrant); ok && done.uid == tc.UID && now.Sub(done.at) < proberResyncPeriod && proberHasAccess(ctx, api) {
		return ""
	}
	root, err := r.dial(tc, v, bootstrapIdentity)
	if err == nil {
		defer root.Close()
		err = admitProber(ctx, root.Clientset)
	}
	if apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause) {
		return "the tenant's namespace " + v1alpha1.ProbesNamespace + " is being deleted; if this lasts, repair or delete the " +
			"tenant's unavailable APIServices"
	}
	if err != nil {
		return agentpod.Truncate(err.Error())
	}
	r.admitted.Store(key, proberGrant{tc.UID, now})
	return ""
}

// proberHasAccess reports whether RBAC still allows the prober's requests.
func proberHasAccess(ctx context.Context, api *tenant) bool {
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

// admitProber applies the prober's RBAC. RBAC cannot allow only dry runs, so an admission policy, which is applied first,
// denies real writes.
func admitProber(ctx context.Context, root kubernetes.Interface) error {
	options := metav1.ApplyOptions{FieldManager: Owner, Force: true}
	steps := []struct {
		what  string
		apply func() error
	}{
		{"ValidatingAdmissionPolicy " + proberPolicy, func() error {
			_, err := root.AdmissionregistrationV1().ValidatingAdmissionPolicies().Apply(ctx, dryRunOnly(), options)
			return err
		}},
		{"ValidatingAdmissionPolicyBinding " + proberPolicy, func() error {
			binding := admission.ValidatingAdmissionPolicyBinding(proberPolicy).WithSpec(admission.ValidatingAdmissionPolicyBindingSpec().
				WithPolicyName(proberPolicy).WithValidationActions(admissionregistrationv1.Deny))
			_, err := root.AdmissionregistrationV1().ValidatingAdmissionPolicyBindings().Apply(ctx, binding, options)
			return err
		}},
		{"Namespace " + v1alpha1.ProbesNamespace, func() error {
			_, err := root.CoreV1().Namespaces().Apply(ctx, core.Namespace(v1alpha1.ProbesNamespace), options)
			return err
		}},
		{"Role " + proberRole, func() error {
			role := rbac.Role(proberRole, v1alpha1.ProbesNamespace).WithRules(rbac.PolicyRule().
				WithAPIGroups("").WithResources("configmaps").WithVerbs("create", "list", "watch"))
			_, err := root.RbacV1().Roles(v1alpha1.ProbesNamespace).Apply(ctx, role, options)
			return err
		}},
		{"RoleBinding " + proberRole, func() error {
			binding := rbac.RoleBinding(proberRole, v1alpha1.ProbesNamespace).
				WithRoleRef(rbac.RoleRef().WithAPIGroup(rbacv1.GroupName).WithKind("Role").WithName(proberRole)).
				WithSubjects(rbac.Subject().WithAPIGroup(rbacv1.GroupName).WithKind(rbacv1.UserKind).WithName(v1alpha1.ProbesUser))
			_, err := root.RbacV1().RoleBindings(v1alpha1.ProbesNamespace).Apply(ctx, binding, options)
			return err
		}},
	}
	for _, step := range steps {
		if err := step.apply(); err != nil {
			return fmt.Errorf("granting the cluster-scaler's probe access: applying %s in the tenant: %w", step.what, err)
		}
	}
	return nil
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
