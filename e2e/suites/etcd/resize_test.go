package etcd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

// A rollout and a resize both wait for a restarted member, and each would then pick another one.
func TestResizeDuringARolloutKeepsTheQuorum(t *testing.T) {
	s := scenario.NewOwn(t)
	tc := hosted.New(s, "busy", "  etcd: {members: 3}\n")
	e := etcdOf(tc)
	tc.CreateMarker("probe")
	for i := range 3 {
		e.restartContainer(i)
	}
	e.resizeInPlace("640Mi")
	leader := e.awaitHealthy(3).Leader
	mostDown := e.countPodsDown()

	e.patch("tenantcluster/busy", `{"spec":{"etcd":{"extraArgs":[{"name":"max-txn-ops","value":"256"}]}}}`)
	s.Eventually("the rollout restarts a follower", limit, func(context.Context) (bool, string) { return mostDown() > 0, "not yet" })
	e.doubtMemoryLimit(slices.Index([]string{e.podName(0), e.podName(1), e.podName(2)}, leader))
	e.awaitFlag("--max-txn-ops=256")
	if n := mostDown(); n != 1 {
		t.Fatalf("%d of 3 members were down at the same time", n)
	}

	e.restartContainer(0)
	e.resizeInPlace("768Mi")
	old := e.doubtMemoryLimit(0)
	s.Eventually("the member is also replaced without a rollout", limit, func(context.Context) (bool, string) {
		pod := e.pod(0)
		return pod != nil && pod.UID != old.UID, "it has its old pod"
	})
	tc.AwaitReady()
	tc.AwaitMarker("probe")
}

// restartContainer kills a member, and waits until it serves again in the same pod.
func (e etcd) restartContainer(ordinal int) {
	e.Helper()
	e.awaitHealthy(3)
	e.signal(e.pid(ordinal), syscall.SIGKILL)
	e.Eventually(e.podName(ordinal)+" has restarted", limit, func(context.Context) (bool, string) {
		pod := e.pod(ordinal)
		return pod != nil && pod.Status.ContainerStatuses[0].RestartCount > 0 && scenario.Ready(pod), "not yet"
	})
	e.awaitHealthy(3)
}

// resizeInPlace gives all members a memory limit that their pods were not created with.
func (e etcd) resizeInPlace(memory string) {
	e.Helper()
	e.patch("tenantcluster/"+e.name, fmt.Sprintf(`{"spec":{"sizing":{"etcd":{"resources":{"limits":{"memory":%q}}}}}}`, memory))
	for i := range 3 {
		e.Eventually(e.podName(i)+" runs with "+memory, limit, func(context.Context) (bool, string) {
			pod := e.pod(i)
			return pod != nil && strings.Contains(pod.Annotations[podresize.Annotation], `"settled":true`), "not yet"
		})
	}
}

// doubtMemoryLimit records a resize at the time of a member's last restart, so that its pod has to be replaced.
func (e etcd) doubtMemoryLimit(ordinal int) *corev1.Pod {
	e.Helper()
	pod := e.pod(ordinal)
	bytes := pod.Spec.Containers[0].Resources.Limits.Memory().Value()
	record := fmt.Sprintf(`{"at":%q,"from":%d,"to":%d}`,
		pod.Status.ContainerStatuses[0].State.Running.StartedAt.UTC().Format(time.RFC3339), bytes/2, bytes)
	e.Kubectl("--namespace", e.home, "annotate", "--overwrite", "pod", pod.Name, podresize.Annotation+"="+record)
	return pod
}

// countPodsDown returns a function that reports the most members that were missing, terminating or unready at once.
func (e etcd) countPodsDown() func() int {
	e.Helper()
	events, err := e.Client.CoreV1().Pods(e.home).Watch(e.Context(), metav1.ListOptions{LabelSelector: v1alpha1.ComponentLabel + "=etcd"})
	if err != nil {
		e.Fatal(err)
	}
	e.Cleanup(events.Stop)
	var mu sync.Mutex
	most, down := 0, map[string]bool{}
	go func() {
		for event := range events.ResultChan() {
			pod, ok := event.Object.(*corev1.Pod)
			if !ok {
				continue
			}
			mu.Lock()
			delete(down, pod.Name)
			if event.Type == watch.Deleted || pod.DeletionTimestamp != nil || !scenario.Ready(pod) {
				down[pod.Name] = true
			}
			most = max(most, len(down))
			mu.Unlock()
		}
	}()
	return func() int {
		mu.Lock()
		defer mu.Unlock()
		return most
	}
}
