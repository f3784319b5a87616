package workload

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

func TestWhyAPodIsNotReady(t *testing.T) {
	const remedy = " (see its logs; if it lacks memory, a ClusterScaler or metapilot override raises its limit)"
	for want, status := range map[string]string{
		"starting": `{}`,
		"Unschedulable: 0/2 nodes are available": `
conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: 0/2 nodes are available}]`,
		`the status of pod readiness gate "example.org/lb" is not "True"`: `
conditions: [{type: Ready, status: "False", reason: ReadinessGatesNotReady, message: 'the status of pod readiness gate "example.org/lb" is not "True"'}]
containerStatuses: [{name: etcd, ready: true, state: {running: {}}}]`,
		"ErrImagePull: not found": `
containerStatuses:
- {name: etcd, state: {waiting: {reason: ErrImagePull, message: not found}}, lastState: {terminated: {reason: Error, exitCode: 1}}}`,
		"container api-gateway: running, but its probes do not pass yet" + remedy: `
containerStatuses: [{name: etcd, ready: true, state: {running: {}}}, {name: api-gateway, state: {running: {}}}]`,
		"container api-gateway: restarting after OOMKilled (exit code 137)": `
containerStatuses:
- {name: etcd, ready: true, state: {running: {}}}
- {name: api-gateway, state: {terminated: {reason: OOMKilled, exitCode: 137}}}`,
		"container injected: ImagePullBackOff: proxy image": `
initContainerStatuses: [{name: injected, state: {waiting: {reason: ImagePullBackOff, message: proxy image}}}]
containerStatuses: [{name: etcd, state: {waiting: {reason: PodInitializing}}}]`,
		"container preflight: restarting after Error (exit code 1): invalid auth token": `
phase: Pending
initContainerStatuses:
- {name: preflight, restartCount: 3, state: {terminated: {reason: Error, exitCode: 1, message: invalid auth token}}}
containerStatuses: [{name: etcd, state: {waiting: {reason: PodInitializing}}}]`,
		"CrashLoopBackOff after Error (exit code 2): invalid value 4Gi": `
containerStatuses:
- name: etcd
  state: {waiting: {reason: CrashLoopBackOff, message: back-off 10s}}
  lastState: {terminated: {reason: Error, exitCode: 2, message: "invalid value 4Gi\nUsage:\n  etcd [flags]\n"}}`,
		"restarting after Error (exit code 255): exec kube-apiserver: operation not permitted": `
containerStatuses:
- {name: etcd, state: {terminated: {reason: Error, exitCode: 255, message: "exec kube-apiserver: operation not permitted"}}}`,
		"restarting after Error (exit code 1): its volume has no data": `
containerStatuses:
- name: etcd
  state: {terminated: {reason: Error, exitCode: 1, message: 'error setting up initial cluster: URL scheme must be http, https'}}`,
		"restarting after OOMKilled (exit code 137)": `
containerStatuses: [{name: etcd, state: {terminated: {reason: OOMKilled, exitCode: 137, message: an unrelated error}}}]`,
		"running, but its probes do not pass yet": `
conditions: [{type: Ready, status: "False", lastTransitionTime: "2026-11-23T03:00:00Z"}]
containerStatuses:
- {name: etcd, state: {running: {}}, lastState: {terminated: {reason: Error, exitCode: 1, startedAt: "2026-11-01T00:00:00Z"}}}`,
	} {
		var pod corev1.Pod
		if err := yaml.UnmarshalStrict([]byte(status), &pod.Status); err != nil {
			t.Fatal(err)
		}
		if got := ReadPod(&pod, "etcd").Why; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestDeploymentCreateFailure(t *testing.T) {
	d := appsv1.Deployment{Status: appsv1.DeploymentStatus{Conditions: []appsv1.DeploymentCondition{
		{Type: appsv1.DeploymentProgressing, Status: corev1.ConditionTrue, Message: "progressing"},
		{Type: appsv1.DeploymentReplicaFailure, Status: corev1.ConditionTrue, Reason: "FailedCreate", Message: "exceeded quota"},
	}}}
	if got := deploymentCreateFailure(d).Message; got != "exceeded quota" {
		t.Errorf("got %q", got)
	}
}
