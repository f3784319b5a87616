package nodegroup

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	fluxconditions "github.com/fluxcd/pkg/runtime/conditions"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/nodegroup/plan"
)

// Names from sigs.k8s.io/cluster-api/api/core/v1beta2.
const (
	deploymentNameLabel     = "cluster.x-k8s.io/deployment-name"
	deleteMachineAnnotation = "cluster.x-k8s.io/delete-machine"
	pausedCondition         = "Paused"
	upToDateCondition       = "UpToDate"
	// notUpToDateReason means that the Machine differs from its template. The other reason, Updating, is ignored: such
	// a Machine is updated in place or runs another kubelet than its spec names, and so might its replacement.
	notUpToDateReason = "NotUpToDate"
)

// markValue distinguishes our deleteMachineAnnotation from one set by others. Cluster API ignores the value.
const markValue = "metapilot"

var clusterAPI = schema.GroupVersion{Group: "cluster.x-k8s.io", Version: "v1beta2"}

// reconcilingManagers are field managers that would reset the replicas, making Cluster API delete arbitrary Machines.
var reconcilingManagers = []string{"kustomize-controller", "helm-controller", "argocd-controller", "capi-topology"}

// clusterAPIObject is unstructured, which avoids importing Cluster API's module.
func clusterAPIObject(kind, namespace, name string) *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(clusterAPI.WithKind(kind))
	object.SetNamespace(namespace)
	object.SetName(name)
	return object
}

// readDeployment reads the replicas before the Machines, so that a finished scale-down never looks outstanding.
func readDeployment(ctx context.Context, reader client.Reader, name client.ObjectKey) (*plan.Deployment, error) {
	md := clusterAPIObject("MachineDeployment", name.Namespace, name.Name)
	if err := reader.Get(ctx, name, md); err != nil {
		return nil, err
	}
	replicas, _, _ := unstructured.NestedInt64(md.Object, "spec", "replicas")
	strategy, _, _ := unstructured.NestedString(md.Object, "spec", "rollout", "strategy", "type")
	observed, _, _ := unstructured.NestedInt64(md.Object, "status", "observedGeneration")
	machines, err := readMachines(ctx, reader, name)
	if err != nil {
		return nil, err
	}
	return &plan.Deployment{
		ResourceVersion: md.GetResourceVersion(), Replicas: int32(replicas), Current: observed == md.GetGeneration(),
		OnDelete: strategy == "OnDelete", Conflict: conflictOf(md), Machines: machines,
	}, nil
}

func conflictOf(md *unstructured.Unstructured) string {
	paused, _, _ := unstructured.NestedBool(md.Object, "spec", "paused")
	_, hasReplicas, _ := unstructured.NestedInt64(md.Object, "spec", "replicas")
	switch {
	case md.GetDeletionTimestamp() != nil:
		return "it is being deleted"
	case paused || fluxconditions.IsTrue(fluxconditions.UnstructuredGetter(md), pausedCondition):
		return "it or its Cluster is paused; resume it"
	case !hasReplicas:
		return "spec.replicas is not set; check that Cluster API's webhooks run"
	}
	for _, entry := range md.GetManagedFields() {
		var fields map[string]map[string]any
		if entry.FieldsV1 == nil || !slices.Contains(reconcilingManagers, entry.Manager) ||
			json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields) != nil {
			continue
		}
		if _, owns := fields["f:spec"]["f:replicas"]; owns {
			return entry.Manager + " sets its replicas, and would undo every change; see the node groups guide to hand them over"
		}
	}
	return ""
}

func readMachines(ctx context.Context, reader client.Reader, deployment client.ObjectKey) (all []plan.Machine, err error) {
	for next := ""; ; {
		var list unstructured.UnstructuredList
		list.SetGroupVersionKind(clusterAPI.WithKind("MachineList"))
		if err := reader.List(ctx, &list, client.InNamespace(deployment.Namespace), client.Limit(500), client.Continue(next),
			client.MatchingLabels{deploymentNameLabel: deployment.Name}); err != nil {
			return nil, err
		}
		for i := range list.Items {
			all = append(all, observeMachine(&list.Items[i]))
		}
		next = list.GetContinue()
		if next == "" {
			return all, nil
		}
	}
}

func observeMachine(m *unstructured.Unstructured) plan.Machine {
	providerID, _, _ := unstructured.NestedString(m.Object, "spec", "providerID")
	node, _, _ := unstructured.NestedString(m.Object, "status", "nodeRef", "name")
	mark, marked := m.GetAnnotations()[deleteMachineAnnotation]
	result := plan.Machine{
		Name: m.GetName(), UID: m.GetUID(), ProviderID: providerID, HasNode: node != "",
		Deleting: m.GetDeletionTimestamp() != nil, Marked: marked, MarkedByUs: mark == markValue,
	}
	conditions := fluxconditions.UnstructuredGetter(m).GetConditions()
	if c := apimeta.FindStatusCondition(conditions, upToDateCondition); c != nil {
		result.Outdated = c.Reason == notUpToDateReason
	}
	for _, conditionType := range []string{"BootstrapConfigReady", "InfrastructureReady"} {
		c := apimeta.FindStatusCondition(conditions, conditionType)
		if c != nil && c.Status != metav1.ConditionTrue && result.Problem == "" {
			result.Problem = fmt.Sprintf("%s is %s (%s) %.300s", c.Type, c.Status, c.Reason, c.Message)
		}
	}
	return result
}

// explainUnreadable returns the remedy for an error that a retry will not fix, or "".
func explainUnreadable(err error) string {
	switch {
	case apimeta.IsNoMatchError(err):
		return "this cluster does not serve " + clusterAPI.String() + "; install Cluster API 1.11 or later"
	case apierrors.IsNotFound(err):
		return "not found; create it, or correct spec.provider.machineDeployment"
	case apierrors.IsForbidden(err):
		return err.Error()
	}
	return ""
}

// scaleDeployment fails with a conflict if the MachineDeployment has changed since it was read.
func scaleDeployment(ctx context.Context, c client.Client, name client.ObjectKey, resourceVersion string, replicas int32) error {
	patch := fmt.Appendf(nil, `{"metadata":{"resourceVersion":%q},"spec":{"replicas":%d}}`, resourceVersion, replicas)
	return c.SubResource("scale").Patch(ctx, clusterAPIObject("MachineDeployment", name.Namespace, name.Name),
		client.RawPatch(types.MergePatchType, patch))
}

func markMachine(ctx context.Context, c client.Client, namespace string, m *plan.Machine) error {
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"annotations":{%q:%q}}}`, m.UID, deleteMachineAnnotation, markValue)
	return c.Patch(ctx, clusterAPIObject("Machine", namespace, m.Name), client.RawPatch(types.MergePatchType, patch))
}

func unmarkMachine(ctx context.Context, c client.Client, namespace string, m *plan.Machine) error {
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"annotations":{%q:null}}}`, m.UID, deleteMachineAnnotation)
	return c.Patch(ctx, clusterAPIObject("Machine", namespace, m.Name), client.RawPatch(types.MergePatchType, patch))
}

func deleteMachine(ctx context.Context, c client.Client, namespace string, m *plan.Machine) error {
	return c.Delete(ctx, clusterAPIObject("Machine", namespace, m.Name), client.Preconditions{UID: &m.UID})
}
