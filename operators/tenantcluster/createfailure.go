package tenantcluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// failedCreate is the reason that the StatefulSet controller gives when a pod or a claim is refused.
const failedCreate = "FailedCreate"

// etcdCreateFailure finds out why a member has no pod. A StatefulSet reports that only in events, which are not cached
// and are therefore read only while a pod is missing.
func (r *Reconciler) etcdCreateFailure(ctx context.Context, obs *plan.Observed, s *appsv1.StatefulSet) plan.CreateFailure {
	missing := map[string]bool{}
	for i := range *s.Spec.Replicas {
		missing[plan.EtcdNames(*obs).PodName(i)] = true
	}
	for _, pod := range obs.Pods {
		delete(missing, pod.Name)
	}
	if len(missing) == 0 {
		return plan.CreateFailure{}
	}
	var events corev1.EventList
	err := r.Direct.List(ctx, &events, client.InNamespace(s.Namespace), client.MatchingFields{"involvedObject.uid": string(s.UID)})
	if err != nil { // a diagnosis must not hold up repairs
		ctrl.LoggerFrom(ctx).Error(err, "Failed to list the events of the etcd StatefulSet")
	}
	for _, pod := range slices.Sorted(maps.Keys(missing)) {
		if e := lastCreateEvent(events.Items, pod); e.Reason == failedCreate {
			return plan.CreateFailure{Message: agentpod.Truncate(e.Message), Since: e.FirstTimestamp.Time}
		}
	}
	return plan.CreateFailure{}
}

// lastCreateEvent is the outcome of the latest attempt to create a pod. Timestamps are whole seconds; a failure wins a tie.
func lastCreateEvent(events []corev1.Event, pod string) (last corev1.Event) {
	for _, e := range events {
		if e.Reason != failedCreate && e.Reason != "SuccessfulCreate" || !strings.Contains(e.Message, fmt.Sprintf(" %s ", pod)) {
			continue
		}
		if order := e.LastTimestamp.Compare(last.LastTimestamp.Time); order > 0 || order == 0 && e.Reason == failedCreate {
			last = e
		}
	}
	return last
}
