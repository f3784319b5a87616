package etcdcluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// learnerAnnotation on the join ConfigMap is the ID of the learner that it was made for, in hexadecimal.
const learnerAnnotation = "metapilot.io/learner-id"

// readWorkload reads the StatefulSet, the ConfigMaps, and each ordinal's pod, claim and node from the API server.
func (s *session) readWorkload(ctx context.Context) (plan.Workload, error) {
	var w plan.Workload
	statefulSet := &appsv1.StatefulSet{}
	found, err := s.read(ctx, s.key(s.target.Name), statefulSet)
	if err != nil {
		return w, err
	}
	if found && (s.target.Tenant != nil || statefulSet.Labels[v1alpha1.EtcdClusterLabel] == s.cluster.Name) {
		w.Exists, w.Replicas = true, ptr.Deref(statefulSet.Spec.Replicas, 1)
		w.Joinable = s.isJoinable(statefulSet.Spec.Template.Spec)
	}
	if w.Bootstrapping, err = s.read(ctx, s.key(s.target.BootstrapConfigMap()), &corev1.ConfigMap{}); err != nil {
		return w, err
	}
	if w.Grant, err = s.readGrant(ctx); err != nil {
		return w, err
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

func (s *session) read(ctx context.Context, key client.ObjectKey, into client.Object) (found bool, err error) {
	switch err := s.Direct.Get(ctx, key, into); {
	case apierrors.IsNotFound(err):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("reading %s: %w", key, err)
	}
	return true, nil
}

func (s *session) isJoinable(spec corev1.PodSpec) bool {
	return slices.ContainsFunc(spec.Containers, func(c corev1.Container) bool {
		return etcdnames.IsContainer(c.Name) && slices.ContainsFunc(c.EnvFrom, func(from corev1.EnvFromSource) bool {
			return from.ConfigMapRef != nil && from.ConfigMapRef.Name == s.target.JoinConfigMap()
		})
	})
}

func (s *session) readGrant(ctx context.Context) (*plan.Grant, error) {
	join := &corev1.ConfigMap{}
	if found, err := s.read(ctx, s.key(s.target.JoinConfigMap()), join); !found {
		return nil, err
	}
	id, _ := strconv.ParseUint(join.Annotations[learnerAnnotation], 16, 64) // An invalid ID matches no learner.
	return &plan.Grant{UID: string(join.UID), MemberID: id, Created: join.CreationTimestamp.Time}, nil
}

func (s *session) readSlot(ctx context.Context, ordinal int32) (plan.Slot, error) {
	slot, name := plan.Slot{PeerURL: s.target.PeerURL(ordinal)}, s.target.PodName(ordinal)
	if s.peerURL != nil {
		slot.PeerURL = s.peerURL(s.target.Cluster, ordinal)
	}
	pod, claim := &corev1.Pod{}, &corev1.PersistentVolumeClaim{}
	if found, err := s.read(ctx, s.key(name), pod); err != nil {
		return slot, err
	} else if found {
		slot.Pod = s.podOf(pod)
	}
	if found, err := s.read(ctx, s.key(s.target.ClaimName(ordinal)), claim); err != nil {
		return slot, err
	} else if found {
		slot.Claim = claimOf(claim)
	}
	nodeName := pod.Spec.NodeName
	for _, m := range s.cluster.Status.Members {
		if m.Name == name {
			nodeName = cmp.Or(nodeName, m.Node)
		}
	}
	var err error
	slot.Node, err = s.readNode(ctx, nodeName)
	return slot, err
}

func (s *session) readNode(ctx context.Context, name string) (plan.Node, error) {
	if name == "" {
		return plan.Node{}, nil
	}
	node := &corev1.Node{}
	found, err := s.read(ctx, client.ObjectKey{Name: name}, node)
	notReady := slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue
	})
	return plan.Node{Name: name, Zone: node.Labels[corev1.LabelTopologyZone], Down: !found || notReady}, err
}

func claimOf(claim *corev1.PersistentVolumeClaim) *plan.Claim {
	return &plan.Claim{
		UID: string(claim.UID), Terminating: !claim.DeletionTimestamp.IsZero(),
		Since: cmp.Or(claim.DeletionTimestamp, &claim.CreationTimestamp).Time,
		Bound: claim.Spec.VolumeName != "" || claim.Status.Phase == corev1.ClaimBound, Lost: claim.Status.Phase == corev1.ClaimLost,
		RequestedBytes: claim.Spec.Resources.Requests.Storage().Value(), CapacityBytes: claim.Status.Capacity.Storage().Value(),
	}
}

func (s *session) podOf(pod *corev1.Pod) *plan.Pod {
	p := &plan.Pod{
		UID: string(pod.UID), Created: pod.CreationTimestamp.Time, Terminating: !pod.DeletionTimestamp.IsZero(),
		Joinable: s.isJoinable(pod.Spec), State: "starting",
	}
	if c := podspec.FindCondition(pod, corev1.PodScheduled, corev1.ConditionFalse); c != nil {
		p.State = c.Reason + ": " + c.Message
	}
	for _, status := range pod.Status.ContainerStatuses {
		if etcdnames.IsContainer(status.Name) {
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
