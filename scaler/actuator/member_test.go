package actuator

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/internal/controller/disruption"
)

func TestSlowMemberIsNotReplacedWhileAnotherIsDown(t *testing.T) {
	unready := func(name string, state corev1.ContainerState) *corev1.Pod {
		pod := &corev1.Pod{}
		pod.Name = name
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionFalse}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "etcd", State: state}}
		return pod
	}
	slow := unready("etcd-0", corev1.ContainerState{Running: &corev1.ContainerStateRunning{}})
	down := unready("etcd-1", corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{}})
	set := &appsv1.StatefulSet{}
	if step := disruption.Next([]disruption.Member{member(set, slow, "etcd", true), member(set, down, "etcd", false)}); step.Restart != "" {
		t.Errorf("%s is replaced while it may be needed for the quorum", step.Restart)
	}
	if step := disruption.Next([]disruption.Member{member(set, slow, "etcd", true), member(set, down, "etcd", true)}); step.Restart != down.Name {
		t.Errorf("got %+v, want the member that is down to be replaced", step)
	}
}
