package doctor

import (
	"context"
	"maps"
	"slices"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// checkInstallPermissions checks that the user may create the main cluster-scoped kinds that the charts install.
func (c *cluster) checkInstallPermissions(ctx context.Context) (Result, error) {
	if deployments, _ := c.deployments(); len(deployments) > 0 {
		return skip("already installed"), nil
	}
	var denied []string
	for _, attributes := range []authorizationv1.ResourceAttributes{
		{Verb: "create", Group: "apiextensions.k8s.io", Resource: "customresourcedefinitions"},
		{Verb: "create", Group: "rbac.authorization.k8s.io", Resource: "clusterroles"},
		{Verb: "create", Group: "rbac.authorization.k8s.io", Resource: "clusterrolebindings"},
		{Verb: "create", Group: "admissionregistration.k8s.io", Resource: "mutatingadmissionpolicies"},
	} {
		review := &authorizationv1.SelfSubjectAccessReview{}
		review.Spec.ResourceAttributes = &attributes
		if err := c.client.Create(ctx, review); err != nil {
			return Result{}, err
		}
		if !review.Status.Allowed {
			denied = append(denied, attributes.Resource)
		}
	}
	if len(denied) > 0 {
		return warn("this user cannot create "+summarize(denied, ", "), "install the charts as a cluster administrator"), nil
	}
	return pass("this user can create CRDs, cluster roles and admission policies"), nil
}

// mayResize reports whether a ClusterScaler can change any size. It checks only mode.up and overrides, because
// scale-downs also require mode.up to be Auto.
func mayResize(cs *v1alpha1.ClusterScaler) bool {
	for _, v := range cs.Status.Policy {
		if v.Field == "mode.up" && v.Value == string(v1alpha1.ModeAuto) { // A policy enables it for a component.
			return true
		}
	}
	return cs.Status.Mode.Up == "" || cs.Status.Mode.Up == v1alpha1.ModeAuto || len(cs.Spec.Overrides) > 0
}

// neededRoles returns the ClusterRole, without its prefix, that the cluster-scaler needs in each namespace.
func neededRoles(scalers []v1alpha1.ClusterScaler) map[string]string {
	roles := map[string]string{}
	for i := range scalers {
		cs := &scalers[i]
		// A tenant's component has a workload's UID only if it is the target of a migration.
		isWorkload := func(c v1alpha1.ScaledComponent) bool { return strings.Contains(string(c.TargetUID), "/") }
		if len(cs.Spec.Workloads) == 0 && mayResize(cs) && slices.ContainsFunc(cs.Status.Components, isWorkload) {
			roles[cs.Namespace] = "cluster-scaler-workloads"
		}
		for _, w := range cs.Spec.WorkloadComponents() {
			templateIsReadOnly := func(c v1alpha1.ScaledComponent) bool { return c.Name == w.Name && c.Declared != nil }
			switch {
			case !mayResize(cs):
			case !w.PodsOnly && !slices.ContainsFunc(cs.Status.Components, templateIsReadOnly):
				roles[cs.Namespace] = "cluster-scaler-workloads"
			case roles[cs.Namespace] == "":
				roles[cs.Namespace] = "cluster-scaler-pods"
			}
		}
	}
	return roles
}

func (c *cluster) checkWorkloadPermissions(ctx context.Context) (Result, error) {
	scalers, err := c.scalers()
	roles := neededRoles(scalers)
	namespaces := slices.Sorted(maps.Keys(roles))
	if len(namespaces) == 0 {
		return skip("no ClusterScaler resizes plain workloads or the target of a migration"), err
	}
	var denied []string
	for _, namespace := range namespaces {
		review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
			User:   "system:serviceaccount:" + c.namespace + ":" + clusterScaler,
			Groups: []string{"system:authenticated", "system:serviceaccounts", "system:serviceaccounts:" + c.namespace},
			ResourceAttributes: &authorizationv1.ResourceAttributes{
				Namespace: namespace, Verb: "patch", Resource: "pods", Subresource: "resize",
			},
		}}
		if err := c.client.Create(ctx, review); err != nil {
			return Result{}, err
		}
		if !review.Status.Allowed {
			denied = append(denied, namespace)
		}
	}
	if len(denied) > 0 {
		return warn("the cluster-scaler is not allowed to resize workloads in "+summarize(denied, ", "),
			"for the first, run kubectl --namespace "+denied[0]+" create rolebinding "+roles[denied[0]]+
				" --clusterrole=metapilot:"+roles[denied[0]]+" --serviceaccount="+c.namespace+":"+clusterScaler), nil
	}
	return pass("the cluster-scaler can resize workloads in %d namespace(s)", len(namespaces)), nil
}
