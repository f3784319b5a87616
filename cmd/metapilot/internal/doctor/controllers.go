package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// These are the names of the controllers' Deployments in the chart, and also the names of their Leases.
const (
	masterOperator      = "master-operator"
	workloadRecommender = "workload-recommender"
	clusterScaler       = "cluster-scaler"
	kvass               = "kvass"
)

var partOfMetapilot = client.MatchingLabels{"app.kubernetes.io/part-of": "metapilot"}

// deployment returns a controller's Deployment, or nil if it is not installed.
func (c *cluster) deployment(name string) (*appsv1.Deployment, error) {
	deployments, err := c.deployments()
	if i := slices.IndexFunc(deployments, func(d appsv1.Deployment) bool { return d.Name == name }); i >= 0 {
		return &deployments[i], nil
	}
	return nil, err
}

// flagValue returns the last value that the controller's arguments give to a flag as --name=value.
func flagValue(d *appsv1.Deployment, name string) (value string) {
	for _, arg := range d.Spec.Template.Spec.Containers[0].Args {
		if v, ok := strings.CutPrefix(arg, "--"+name+"="); ok {
			value = v
		}
	}
	return value
}

func (c *cluster) checkControllers(ctx context.Context) (Result, error) {
	deployments, err := c.deployments()
	if err != nil {
		return Result{}, err
	}
	if len(deployments) == 0 {
		return c.notInstalled(ctx), nil
	}
	var healthy, problems []string
	warnOrFail := warn
	for i := range deployments {
		d := &deployments[i]
		wanted, available := ptr.Deref(d.Spec.Replicas, 1), d.Status.AvailableReplicas
		state := fmt.Sprintf("%s %d/%d available", d.Name, available, wanted)
		if available == 0 {
			warnOrFail = fail
		} else if available >= wanted && d.Status.UnavailableReplicas == 0 {
			healthy = append(healthy, state)
			continue
		}
		problems = append(problems, state+": "+c.unavailableReason(ctx, d))
	}
	if len(problems) > 0 {
		return warnOrFail(strings.Join(problems, "; "),
			"fix the cause; kubectl --namespace "+c.namespace+" describe deployments,pods and the pods' logs have details"), nil
	}
	return allControllersPresent(deployments, strings.Join(healthy, ", ")), nil
}

func allControllersPresent(deployments []appsv1.Deployment, state string) Result {
	absent := slices.DeleteFunc([]string{masterOperator, workloadRecommender, clusterScaler}, func(name string) bool {
		return slices.ContainsFunc(deployments, func(d appsv1.Deployment) bool { return d.Name == name })
	})
	if len(absent) > 0 {
		return warn(state+"; not installed: "+strings.Join(absent, ", "),
			"unless this is intended, enable them in the values of the metapilot chart and run helm upgrade")
	}
	return pass("%s", state)
}

// notInstalled distinguishes a fresh cluster from a wrong --system-namespace.
func (c *cluster) notInstalled(ctx context.Context) Result {
	if elsewhere, _ := list[appsv1.Deployment](ctx, c, &appsv1.DeploymentList{}, partOfMetapilot); len(elsewhere) > 0 {
		namespace := elsewhere[0].Namespace
		return fail("Metapilot is installed in namespace "+namespace+", not in "+c.namespace,
			"run metapilot doctor --system-namespace "+namespace)
	}
	return warn("not installed in namespace "+c.namespace, "install the metapilot chart (docs/getting-started/install.md)")
}

// unavailableReason returns the most specific cause that the Deployment or its pods report.
func (c *cluster) unavailableReason(ctx context.Context, d *appsv1.Deployment) string {
	if ptr.Deref(d.Spec.Replicas, 1) == 0 {
		return "scaled to zero replicas"
	}
	for _, condition := range d.Status.Conditions {
		if condition.Type == appsv1.DeploymentReplicaFailure && condition.Status == corev1.ConditionTrue {
			return condition.Reason + ": " + condition.Message
		}
	}
	pods, err := list[corev1.Pod](ctx, c, &corev1.PodList{},
		client.InNamespace(d.Namespace), client.MatchingLabels(d.Spec.Selector.MatchLabels))
	if err != nil {
		return "cannot list its pods: " + err.Error()
	}
	for i := range pods {
		if reason := podProblem(&pods[i]); reason != "" {
			return "pod " + pods[i].Name + ": " + reason
		}
	}
	return "pods are not ready yet"
}

func podProblem(pod *corev1.Pod) string {
	for _, condition := range pod.Status.Conditions {
		if condition.Type == corev1.PodScheduled && condition.Status == corev1.ConditionFalse {
			return condition.Reason + ": " + condition.Message
		}
	}
	for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if waiting := status.State.Waiting; waiting != nil {
			return strings.TrimSuffix(waiting.Reason+": "+waiting.Message, ": ")
		}
		if ended := status.State.Terminated; ended != nil && ended.ExitCode != 0 {
			return fmt.Sprintf("%s (exit code %d)", ended.Reason, ended.ExitCode)
		}
	}
	return ""
}

// checkAgentImage warns if no etcd-agent image is set, which would otherwise go unnoticed until the first backup.
func (c *cluster) checkAgentImage(context.Context) (Result, error) {
	operator, err := c.deployment(masterOperator)
	if operator == nil {
		return skip("the master-operator is not installed yet"), err
	}
	if image := flagValue(operator, "etcd-agent-image"); image != "" {
		return pass("backups and restores run %s", image), nil
	}
	return warn("the master-operator has no etcd-agent image, so etcd cannot be backed up or restored",
		"set masterOperator.agentImage or images.repository in the values of the metapilot chart and run helm upgrade"), nil
}
