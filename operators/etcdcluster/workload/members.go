package workload

import (
	"context"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/member"
)

// liveSet holds a cluster's StatefulSet, pods and other objects as they were read for this reconcile.
type liveSet struct {
	cluster     *v1alpha1.EtcdCluster
	statefulSet *appsv1.StatefulSet // nil if there is none
	podsByName  map[string]*corev1.Pod
	// objects are those that are deleted with the cluster, in that order.
	objects []client.Object
	// replacement describes the pods that the StatefulSet creates.
	replacement podresize.Replacement
	// access is set if the members were probed.
	access member.Access
	// dryRunErr is why the check of a replacement pod failed.
	dryRunErr error
}

// probeAndCheckAdmission probes the members if a pod is outdated, and returns why a new pod is rejected, or "".
func (r *Reconciler) probeAndCheckAdmission(ctx context.Context, live *liveSet, pods []etcdset.Pod) (refusal string) {
	w := etcdset.Workload{Spec: etcdset.Spec{Meta: live.statefulSet.ObjectMeta}, Deployed: etcdset.ReadDeployed(live.statefulSet), Pods: pods}
	outdated := w.Outdated()
	if len(outdated) > 0 && len(pods) > 1 { // An only member waits for no other, and an overloaded one would delay its restart.
		r.probeMembers(ctx, live, pods)
	}
	if missing := w.MissingPods(); len(missing) > 0 {
		return r.findPodCreationError(ctx, live.statefulSet, missing)
	}
	if len(outdated) == 0 {
		return ""
	}
	pod := live.podsByName[outdated[0].Name]
	if len(pods) == 1 {
		pods[0].Pinned, live.dryRunErr = member.IsPinned(ctx, r.Direct, live.cluster, pod)
		if pods[0].Pinned || live.dryRunErr != nil {
			return ""
		}
	}
	refusal, live.dryRunErr = podresize.CheckSize(ctx, uncached{r.Client, r.Direct}, []*corev1.Pod{pod}, 1, live.replacement)
	if refusal != "" && live.replacement.SizedByAdmission { // The cluster-scaler sees this and reverts the size.
		live.dryRunErr = podresize.RefuseReplacement(ctx, r.Client, pod, live.replacement, refusal, r.Clock.Now())
	}
	return refusal
}

// probeMembers sets Healthy and Leader on the ready pods. A member that cannot be probed stays unhealthy.
func (r *Reconciler) probeMembers(ctx context.Context, live *liveSet, pods []etcdset.Pod) {
	target, err := etcdaccess.Resolve(ctx, r.Direct, live.cluster)
	if err == nil {
		live.access, err = member.AccessTo(ctx, r.Direct, target, r.Dialer)
	}
	if err != nil {
		return // A missing or invalid CA is reported separately, in a condition.
	}
	var ready []*etcdset.Pod
	var endpoints []string
	for i, pod := range pods {
		if pod.Ready {
			ready, endpoints = append(ready, &pods[i]), append(endpoints, member.EndpointOf(live.podsByName[pod.Name]))
		}
	}
	for i, state := range live.access.Probe(ctx, endpoints) {
		ready[i].Healthy, ready[i].Leader = state.Linearized, state.Leads()
	}
}

// findPodCreationError returns why members have no pod. A StatefulSet reports a rejected pod or PVC only in events.
func (r *Reconciler) findPodCreationError(ctx context.Context, set *appsv1.StatefulSet, missing []string) string {
	var events corev1.EventList
	err := r.Direct.List(ctx, &events, client.InNamespace(set.Namespace), client.MatchingFields{"involvedObject.uid": string(set.UID)})
	if err != nil { // A diagnosis must not hold up repairs.
		ctrl.LoggerFrom(ctx).Error(err, "Failed to list the events of the etcd StatefulSet")
	}
	for _, pod := range missing {
		// Ignore "is being deleted": waiting for the old PVC to go is normal when a member is replaced.
		if e := lastCreateEvent(events.Items, pod); e.Reason == v1alpha1.FailedCreateReason && !strings.HasSuffix(e.Message, " is being deleted") {
			return agentpod.Truncate(e.Message)
		}
	}
	return ""
}

// lastCreateEvent is the outcome of the latest attempt to create a pod. Timestamps are whole seconds; a failure wins a tie.
func lastCreateEvent(events []corev1.Event, pod string) (last corev1.Event) {
	for _, e := range events {
		failed := e.Reason == v1alpha1.FailedCreateReason
		if !failed && e.Reason != "SuccessfulCreate" || !strings.Contains(e.Message, fmt.Sprintf(" %s ", pod)) {
			continue
		}
		if order := e.LastTimestamp.Compare(last.LastTimestamp.Time); order > 0 || order == 0 && failed {
			last = e
		}
	}
	return last
}

// uncached is a client that reads from the API server. The manager's cache has only the pods of tenants.
type uncached struct {
	client.Client

	apiReader client.Reader
}

func (u uncached) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	return u.apiReader.Get(ctx, key, o, opts...)
}

func (u uncached) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	return u.apiReader.List(ctx, list, opts...)
}
