package doctor

import (
	"context"
	"fmt"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilversion "k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	upgradeKubernetes = "upgrade the cluster to Kubernetes 1.36 or later"
	sizingPolicy      = "sizing.metapilot.io"
	resizeRestarts    = "every resize restarts the tenant's pods"
)

func (c *cluster) checkVersion(context.Context) (Result, error) {
	version, err := utilversion.ParseGeneric(c.version)
	switch {
	case err != nil:
		return warn(fmt.Sprintf("cannot parse the version %q", c.version), "make sure that it is Kubernetes 1.35 or later"), nil
	case version.LessThan(utilversion.MajorMinor(1, 35)):
		return fail(c.version+" is not supported; the minimum is 1.35", upgradeKubernetes), nil
	case version.LessThan(utilversion.MajorMinor(1, 36)):
		return warn(c.version+" is supported, but "+resizeRestarts, upgradeKubernetes), nil
	}
	return pass("%s", c.version), nil
}

func (c *cluster) checkResize(ctx context.Context) (Result, error) {
	served, err := c.serves(ctx, "/api/v1", "pods/resize")
	if !served {
		return fail("the API server does not serve pods/resize, so pods cannot be resized in place", upgradeKubernetes), err
	}
	return pass("pods/resize is served"), nil
}

func (c *cluster) checkAdmissionPolicy(ctx context.Context) (Result, error) {
	served, err := c.serves(ctx, "/apis/admissionregistration.k8s.io/v1", "mutatingadmissionpolicies")
	if err != nil {
		return Result{}, err
	}
	operator, err := c.deployment(masterOperator)
	if err != nil {
		return Result{}, err
	}
	expected := operator != nil && flagValue(operator, "sizing-policy") != "false"
	switch {
	case !served && expected:
		return fail("the master-operator relies on a MutatingAdmissionPolicy, which this cluster does not serve as v1",
			"upgrade the metapilot chart with --set masterOperator.sizingPolicy=disabled, or "+upgradeKubernetes), nil
	case !served:
		return warn("MutatingAdmissionPolicy is not served as v1, so "+resizeRestarts, upgradeKubernetes), nil
	case operator == nil:
		return pass("MutatingAdmissionPolicy is served as v1"), nil
	case !expected:
		return warn("the master-operator runs with --sizing-policy=false, so "+resizeRestarts,
			"upgrade the metapilot chart with --set masterOperator.sizingPolicy=enabled"), nil
	}
	return c.checkPolicyObjects(ctx)
}

func (c *cluster) checkPolicyObjects(ctx context.Context) (Result, error) {
	for _, object := range []client.Object{
		&admissionregistrationv1.MutatingAdmissionPolicy{}, &admissionregistrationv1.MutatingAdmissionPolicyBinding{},
	} {
		err := c.client.Get(ctx, client.ObjectKey{Name: sizingPolicy}, object)
		if apierrors.IsNotFound(err) {
			return fail(err.Error()+", so new tenant pods do not get their current size",
				"run helm upgrade on the metapilot chart to restore it"), nil
		}
		if err != nil {
			return Result{}, err
		}
	}
	return pass("MutatingAdmissionPolicy %s and its binding are installed", sizingPolicy), nil
}

// checkMetrics reads metrics and not only discovery, because a registered metrics-server may fail to scrape kubelets.
func (c *cluster) checkMetrics(ctx context.Context) (Result, error) {
	const inspect = "see kubectl describe apiservice v1beta1.metrics.k8s.io and the logs of metrics-server"
	var nodes metav1.PartialObjectMetadataList
	err := c.getJSON(ctx, "/apis/metrics.k8s.io/v1beta1/nodes", &nodes)
	switch {
	case apierrors.IsNotFound(err):
		return fail("metrics.k8s.io/v1beta1 is not served, so CPU and memory usage are unknown",
			"install metrics-server: https://github.com/kubernetes-sigs/metrics-server"), nil
	case apierrors.IsForbidden(err):
		return Result{}, err
	case err != nil:
		return fail("the metrics API is unavailable: "+err.Error(), inspect), nil
	case len(nodes.Items) == 0:
		return fail("the metrics API has no usage for any node", inspect+"; it may not trust the kubelets' certificates"), nil
	}
	reported := map[string]bool{}
	for _, node := range nodes.Items {
		reported[node.Name] = true
	}
	if missing := c.readyNodesExcept(reported); len(missing) > 0 {
		return warn("the metrics API has no usage for the Ready node(s) "+summarize(missing, ", "), inspect), nil
	}
	return pass("the metrics API reports usage for %d node(s)", len(nodes.Items)), nil
}

func (c *cluster) checkOpenShift(ctx context.Context) (Result, error) {
	const remedy = "install or upgrade the metapilot chart with --set pods.fixedUserIDs=false (docs/operations/platforms.md)"
	openShift, err := c.serves(ctx, "/apis/security.openshift.io/v1", "securitycontextconstraints")
	if !openShift {
		return pass("not OpenShift"), err
	}
	deployments, err := c.deployments()
	if len(deployments) == 0 {
		return warn("OpenShift's restricted-v2 SCC rejects the fixed user IDs that the charts set by default", remedy), err
	}
	for _, d := range deployments {
		if security := d.Spec.Template.Spec.SecurityContext; security != nil && security.RunAsUser != nil {
			message := "Deployment " + d.Name + " sets runAsUser, which OpenShift's restricted-v2 SCC rejects"
			if d.Status.AvailableReplicas > 0 { // Another SCC admits it, which may not extend to tenant namespaces.
				return warn(message, remedy), nil
			}
			return fail(message, remedy), nil
		}
	}
	return pass("OpenShift assigns the user IDs"), nil
}
