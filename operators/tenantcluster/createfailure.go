package tenantcluster

import (

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// failedCreate is the reason that the ReplicaSet and StatefulSet controllers give when a pod or a claim is refused.
const failedCreate = "FailedCreate"

func deploymentCreateFailure(d appsv1.Deployment) plan.CreateFailure {
	for _, c := range d.Status.Conditions {
		if c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue && c.Reason == failedCreate {
			return plan.CreateFailure{Message: agentpod.Truncate(c.Message), Since: c.LastTransitionTime.Time}
		}
	}
	return plan.CreateFailure{}
}
