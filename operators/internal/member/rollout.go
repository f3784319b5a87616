package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// Rollout replaces the pods of one etcd's StatefulSet, whoever owns it. It lasts for one reconcile: Check completes the
// input of package etcdset, and Restart takes the step that results.
type Rollout struct {
	Client client.Client
	// Direct reads from the API server.
	Direct      client.Reader
	Dialer      etcdaccess.Dialer
	StatefulSet *appsv1.StatefulSet // nil if there is none
	PodsByName  map[string]*corev1.Pod
	// Replacement describes the pods that the StatefulSet creates.
	Replacement podresize.Replacement
	// DryRunErr is why Check could not try a replacement pod. Restart then does nothing.
	DryRunErr error

	access Access // set if the members were probed
}

// Check adds to w what decides whether an outdated pod may be replaced: the members' health, and whether a new pod
// would be admitted and find its node.
func (r *Rollout) Check(ctx context.Context, w *etcdset.Workload) {
	outdated := w.Outdated()
	// A member that has stopped waits for no other. Overloaded members would delay its restart.
	hasStopped := func(p etcdset.Pod) bool { return !p.Ready && !p.Running }
	// An only member is probed to confirm its status, which may rest on a connection from before a DNS outage.
	seemsHealthy := func(m v1alpha1.EtcdMember) bool { return m.Healthy && m.Name == outdated[0].Name }
	if len(outdated) > 0 && (len(w.Pods) > 1 || slices.ContainsFunc(w.Cluster.Status.Members, seemsHealthy)) &&
		!slices.ContainsFunc(outdated, hasStopped) {
		r.probe(ctx, w)
	}
	if missing := w.MissingPods(); len(missing) > 0 {
		w.Refusal = r.findPodCreationError(ctx, missing)
	}
	for i := range w.Pods {
		if pod := &w.Pods[i]; w.IsOutdated(*pod) && !pod.Terminating {
			r.DryRunErr = errors.Join(r.DryRunErr, r.checkReplacement(ctx, w, pod))
		}
	}
}

// checkReplacement finds out whether a pod's replacement could run. One dry run stands for all members of a rollout,
// but a rescue has its own, so that it does not depend on what keeps another pod from being created.
func (r *Rollout) checkReplacement(ctx context.Context, w *etcdset.Workload, state *etcdset.Pod) (err error) {
	pod := r.PodsByName[state.Name]
	if !disruption.HasQuorumWithout(w.Members(), pod.Name) { // Otherwise the others serve, and can give it new data on another node.
		state.Pinned, err = IsPinned(ctx, r.Direct, pod, true)
	}
	tried := w.Refusal != "" || slices.ContainsFunc(w.Pods, func(p etcdset.Pod) bool { return p.Admitted })
	if err != nil || state.Pinned || tried && !w.NeedsRescue(pod.Name) {
		return err
	}
	refusal, err := podresize.CheckSize(ctx, r.Client, []*corev1.Pod{pod}, 1, r.Replacement)
	state.Admitted, w.Refusal = refusal == "" && err == nil, cmp.Or(w.Refusal, refusal)
	if refusal != "" && r.Replacement.SizedByAdmission { // The cluster-scaler sees this and reverts the size.
		return podresize.RefuseReplacement(ctx, r.Client, pod, r.Replacement, refusal, w.Now)
	}
	return err
}

// probe records the state of the members whose pods are ready. A member that cannot be probed stays unhealthy.
func (r *Rollout) probe(ctx context.Context, w *etcdset.Workload) {
	target, err := etcdaccess.Resolve(ctx, r.Direct, w.Cluster)
	if err == nil {
		r.access, err = AccessTo(ctx, r.Direct, target, r.Dialer)
	}
	if err != nil {
		return // A missing or invalid CA is reported separately, in a condition.
	}
	var ready []*etcdset.Pod
	var endpoints []string
	for i, pod := range w.Pods {
		if pod.Ready {
			ready, endpoints = append(ready, &w.Pods[i]), append(endpoints, endpointOf(r.PodsByName[pod.Name]))
		}
	}
	for i, state := range r.access.Probe(ctx, endpoints) {
		ready[i].Healthy, ready[i].Leader, ready[i].ProbeFailed = state.Linearized, state.Leads(), state.Error != ""
	}
}

// Restart deletes the pod that a step names, and reports whether it did. It keeps a pod whose PVC is being deleted,
// because the data would be lost with it. The membership controller deletes such a pod once other members have the data.
func (r *Rollout) Restart(ctx context.Context, w etcdset.Workload, step disruption.Step) (bool, error) {
	pod := r.PodsByName[step.Restart]
	if pod == nil || r.DryRunErr != nil {
		return false, nil
	}
	if step.MoveLeader {
		if err := r.access.HandOver(ctx, endpointOf(pod)); err != nil {
			return false, fmt.Errorf("moving the leadership away from %s: %w", pod.Name, err)
		}
	}
	var claim corev1.PersistentVolumeClaim
	if err := r.Direct.Get(ctx, claimKey(pod), &claim); client.IgnoreNotFound(err) != nil || claim.DeletionTimestamp != nil {
		return false, err
	}
	options := []client.DeleteOption{client.Preconditions{UID: &pod.UID}}
	if w.NeedsRescue(pod.Name) {
		options = append(options, podresize.ShortGrace)
	}
	ctrl.LoggerFrom(ctx).Info("Restarting etcd member", "pod", client.ObjectKeyFromObject(pod))
	err := r.Client.Delete(ctx, pod.DeepCopy(), options...)
	return err == nil, client.IgnoreNotFound(err)
}

// findPodCreationError returns why members have no pod. A StatefulSet reports a rejected pod or PVC only in events.
func (r *Rollout) findPodCreationError(ctx context.Context, missing []string) string {
	set := r.StatefulSet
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
