package rival

import (
	"context"
	"fmt"
	"strings"

	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
)

// Mode is VPA's updateMode.
type Mode string

// The modes that VPA works in without feature gates.
const (
	// InPlaceOrRecreate resizes pods in place. Kubelet 1.36.3 does not raise the pod's memory limit while a killed container
	// waits to restart (kubernetes/kubernetes#138760). The container is then killed at the old limit again, and VPA raises
	// its recommendation every minute (kubernetes/autoscaler#9829).
	InPlaceOrRecreate Mode = "InPlaceOrRecreate"
	// Recreate, the default, evicts pods. The admission controller sizes their replacements.
	Recreate Mode = "Recreate"
)

// Attach creates or updates a VerticalPodAutoscaler for a Deployment or StatefulSet, with the workload's name.
func Attach(ctx context.Context, c *cluster.Cluster, mode Mode, namespace, kind, name string) error {
	return c.Apply(ctx, namespace, autoscaler(mode, kind, name))
}

// AttachOwner is Attach for a custom resource with a scale subresource. VPA refuses a workload that has such an owner.
func AttachOwner(ctx context.Context, c *cluster.Cluster, mode Mode, namespace, apiVersion, kind, name string) error {
	return c.Apply(ctx, namespace, strings.Replace(autoscaler(mode, kind, name), "apps/v1", apiVersion, 1))
}

// autoscaler returns a VerticalPodAutoscaler manifest with VPA's defaults, except for minReplicas: by default the
// updater skips single-replica workloads.
func autoscaler(mode Mode, kind, name string) string {
	return fmt.Sprintf(`
apiVersion: autoscaling.k8s.io/v1
kind: VerticalPodAutoscaler
metadata: {name: %[3]s}
spec:
  targetRef: {apiVersion: apps/v1, kind: %[2]s, name: %[3]s}
  updatePolicy: {updateMode: %[1]s, minReplicas: 1}
  resourcePolicy:
    containerPolicies:
    - {containerName: "*", controlledResources: [cpu, memory], controlledValues: RequestsAndLimits}
`, mode, kind, name)
}
