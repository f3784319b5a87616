package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// pods are the counters of a Deployment, StatefulSet or DaemonSet.
type pods struct {
	desired, updated, available, total int64
	observed                           bool // The counters are of the current spec.
}

// podsOf returns the pod counts of a Deployment, StatefulSet or DaemonSet, and false for any other kind.
func podsOf(object Object) (pods, bool) {
	status := func(name string) int64 { return object.number("status", name) }
	p := pods{observed: status("observedGeneration") >= object.number("metadata", "generation")}
	switch object.text("apiVersion") + " " + object.Kind() {
	case "apps/v1 Deployment", "apps/v1 StatefulSet":
		p.desired, p.total = object.number("spec", "replicas"), status("replicas")
		p.updated, p.available = status("updatedReplicas"), status("availableReplicas")
	case "apps/v1 DaemonSet":
		p.desired, p.total = status("desiredNumberScheduled"), status("currentNumberScheduled")
		p.updated, p.available = status("updatedNumberScheduled"), status("numberAvailable")
	default:
		return p, false
	}
	if object.text("spec", "updateStrategy", "type") == "OnDelete" { // Its pods are never replaced.
		p.updated = p.total
	}
	return p, true
}

// health returns the state of one object, and a message unless it is ready.
func health(object Object, nodes Nodes) (v1alpha1.AddonState, string) {
	if p, isWorkload := podsOf(object); isWorkload {
		return workloadHealth(object, p, nodes)
	}
	awaited := map[string]string{"Job": "Complete", "CustomResourceDefinition": "Established", "APIService": "Available"}
	conditionType, failure := awaited[object.Kind()], object.condition("Failed")
	switch {
	case conditionType == "" || object.condition(conditionType).text("status") == "True":
		return v1alpha1.AddonReady, ""
	case failure.text("status") == "True":
		return v1alpha1.AddonFailed, fmt.Sprintf("%s failed: %s", object, failure.text("message"))
	case nodes.Total == 0 && object.Kind() != "CustomResourceDefinition":
		return v1alpha1.AddonWaitingForNodes, noNodes
	}
	return v1alpha1.AddonProgressing, fmt.Sprintf("%s is not %s", object, conditionType)
}

const noNodes = "the tenant has no nodes"

func workloadHealth(object Object, p pods, nodes Nodes) (v1alpha1.AddonState, string) {
	counts := fmt.Sprintf("%s has %d of %d pods available and %d updated", object, p.available, p.desired, p.updated)
	switch refused := object.condition("ReplicaFailure"); {
	case refused.text("status") == "True":
		return v1alpha1.AddonFailed, fmt.Sprintf("%s cannot create a pod: %s", object, refused.text("message"))
	case nodes.Total == 0:
		return v1alpha1.AddonWaitingForNodes, noNodes
	case p.observed && p.updated >= p.total && p.available >= p.desired:
		return v1alpha1.AddonReady, ""
	case nodes.Ready == 0:
		return v1alpha1.AddonProgressing, counts + "; no node is Ready, so check that a CNI plugin is installed, " +
			"and that the nodes can reach the endpoint (see the condition EndpointReachable)"
	case object.condition("Progressing").text("reason") == "ProgressDeadlineExceeded":
		return v1alpha1.AddonFailed, counts + ", and exceeded its progress deadline; check its pods in the tenant"
	}
	return v1alpha1.AddonProgressing, counts
}

// restarted reports whether no pod of an older template runs on a ready node.
func restarted(object Object, nodes Nodes) bool {
	p, isWorkload := podsOf(object)
	if !isWorkload || nodes.Ready == 0 || object.Unmanaged() {
		return true
	}
	if object.Kind() == "DaemonSet" { // Its pods stay on unready nodes.
		p.total -= int64(nodes.Total - nodes.Ready)
	}
	return p.observed && p.updated >= p.total
}
