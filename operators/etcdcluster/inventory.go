package etcdcluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/internal/successor"
)

// readWorkload reads the StatefulSet, the ConfigMaps, and each ordinal's pod, claim and node from the API server.
func (s *session) readWorkload(ctx context.Context) (plan.Workload, error) {
	set, setErr := agentrun.Find[appsv1.StatefulSet](ctx, s.Direct, s.key(s.target.Name))
	bootstrap, bootstrapErr := agentrun.Find[corev1.ConfigMap](ctx, s.Direct, s.key(s.target.BootstrapConfigMap()))
	join, joinErr := agentrun.Find[corev1.ConfigMap](ctx, s.Direct, s.key(s.target.JoinConfigMap()))
	if err := cmp.Or(setErr, bootstrapErr, joinErr); err != nil {
		return plan.Workload{}, err
	}
	w := plan.Workload{Bootstrapping: bootstrap != nil}
	if set != nil && (s.target.Tenant != nil || set.Labels[v1alpha1.EtcdClusterLabel] == s.cluster.Name) {
		w.Exists, w.Replicas, w.Joinable = true, ptr.Deref(set.Spec.Replicas, 1), s.isJoinable(set.Spec.Template.Spec)
	}
	if join != nil {
		id, _ := strconv.ParseUint(join.Annotations[successor.LearnerAnnotation], 16, 64) // An invalid ID matches no learner.
		w.Grant = &plan.Grant{UID: string(join.UID), MemberID: id, Created: join.CreationTimestamp.Time}
	}
	for ordinal := range int32(etcdnames.MaxMembers) {
		slot, err := s.readSlot(ctx, ordinal)
		if err != nil {
			return w, err
		}
		w.Slots = append(w.Slots, slot)
	}
	return w, nil
}

func (s *session) isJoinable(spec corev1.PodSpec) bool {
	return slices.ContainsFunc(spec.Containers, func(c corev1.Container) bool {
		return etcdnames.IsEtcd(c.Name) && slices.ContainsFunc(c.EnvFrom, func(from corev1.EnvFromSource) bool {
			return from.ConfigMapRef != nil && from.ConfigMapRef.Name == s.target.JoinConfigMap()
		})
	})
}

func (s *session) readSlot(ctx context.Context, ordinal int32) (slot plan.Slot, err error) {
	name := s.target.PodName(ordinal)
	pod, podErr := agentrun.Find[corev1.Pod](ctx, s.Direct, s.key(name))
	claim, claimErr := agentrun.Find[corev1.PersistentVolumeClaim](ctx, s.Direct, s.key(s.target.ClaimName(ordinal)))
	if err := cmp.Or(podErr, claimErr); err != nil {
		return slot, err
	}
	slot.PeerURL = s.target.PeerURL(ordinal)
	if s.peerURL != nil {
		slot.PeerURL = s.peerURL(s.target.Cluster, ordinal)
	}
	if pod != nil {
		slot.Pod, slot.Node.Name = s.podOf(pod), pod.Spec.NodeName
	}
	if claim != nil {
		slot.Claim, slot.SavedLock = claimOf(claim), etcdset.ReadSavedLock(claim)
		if !slot.Claim.Terminating {
			s.claims = append(s.claims, claim)
		}
	}
	for _, m := range s.cluster.Status.Members {
		if m.Name == name {
			slot.Node.Name = cmp.Or(slot.Node.Name, m.Node)
		}
	}
	if slot.Node.Name != "" {
		slot.Node, err = s.readNode(ctx, slot.Node.Name)
	}
	return slot, err
}

func (s *session) readNode(ctx context.Context, name string) (plan.Node, error) {
	node, err := agentrun.Find[corev1.Node](ctx, s.Direct, client.ObjectKey{Name: name})
	if node == nil {
		return plan.Node{Name: name, Down: true}, err
	}
	notReady := slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue
	})
	return plan.Node{Name: name, Zone: node.Labels[corev1.LabelTopologyZone], Down: notReady}, nil
}

func claimOf(claim *corev1.PersistentVolumeClaim) *plan.Claim {
	resize := claim.Status.AllocatedResourceStatuses[corev1.ResourceStorage]
	return &plan.Claim{
		UID: string(claim.UID), Terminating: !claim.DeletionTimestamp.IsZero(),
		Since: cmp.Or(claim.DeletionTimestamp, &claim.CreationTimestamp).Time,
		Bound: claim.Spec.VolumeName != "" || claim.Status.Phase == corev1.ClaimBound, Lost: claim.Status.Phase == corev1.ClaimLost,
		RequestedBytes: claim.Spec.Resources.Requests.Storage().Value(), CapacityBytes: claim.Status.Capacity.Storage().Value(),
		Resizing: resize != "" && resize != corev1.PersistentVolumeClaimNodeResizePending, // That ends when a pod mounts it.
	}
}

func (s *session) podOf(pod *corev1.Pod) *plan.Pod {
	p := &plan.Pod{
		UID: string(pod.UID), Created: pod.CreationTimestamp.Time, Terminating: !pod.DeletionTimestamp.IsZero(),
		Joinable: s.isJoinable(pod.Spec), Ready: nodefit.IsPodReady(pod), State: "starting",
	}
	if c := podspec.FindCondition(pod, corev1.PodScheduled, corev1.ConditionFalse); c != nil {
		p.State = c.Reason + ": " + c.Message
	}
	for _, status := range pod.Status.ContainerStatuses {
		if etcdnames.IsEtcd(status.Name) {
			readContainer(p, status)
		}
	}
	return p
}

func readContainer(p *plan.Pod, status corev1.ContainerStatus) {
	p.Restarts = status.RestartCount
	if running := status.State.Running; running != nil {
		p.RunningSince = running.StartedAt.Time
	}
	if exit := cmp.Or(status.State.Terminated, status.LastTerminationState.Terminated); exit != nil {
		p.Fault = plan.ClassifyExit(exit.Reason, exit.Message)
		p.State = fmt.Sprintf("etcd exited with code %d (%s)", exit.ExitCode, exit.Reason)
	}
	if waiting := status.State.Waiting; waiting != nil && waiting.Reason != "CrashLoopBackOff" {
		p.State = waiting.Reason
	}
}
