// Package kubelettest runs the pods of etcd and etcd-agent as real processes on loopback, and gives each claim a directory.
// It translates only addresses and mount paths. Other pods stay pending.
package kubelettest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// Kubelet serves all namespaces of an API server that has a controller manager.
type Kubelet struct {
	t           *testing.T
	client      client.Client
	etcd, agent string
	dir         string
	addresses   sync.Map // on loopback, by the host and port in the cluster
	holds       sync.Map // the keys are pointers to the functions that Hold was given

	mu        sync.Mutex
	processes map[types.UID]*process
	started   map[string][]string // names of members by namespace, in the order of their pods' first start
}

// Start runs until the test ends. agent is the binary of etcd-agent, or empty if no test needs it.
func Start(t *testing.T, c client.Client, agent string) *Kubelet {
	k := &Kubelet{
		t: t, client: c, etcd: etcdtest.Etcd(t, etcdtest.Version(t)), agent: agent, dir: t.TempDir(),
		processes: map[types.UID]*process{}, started: map[string][]string{},
	}
	var loop sync.WaitGroup
	loop.Go(func() { wait.UntilWithContext(t.Context(), k.sync, 250*time.Millisecond) })
	loop.Go(func() { wait.UntilWithContext(t.Context(), k.renewLeases, heartbeatInterval) })
	t.Cleanup(func() {
		loop.Wait()
		for _, p := range k.processes {
			p.kill()
		}
	})
	return k
}

func (k *Kubelet) address(hostPort string) string {
	address, found := k.addresses.Load(hostPort)
	if !found {
		address, _ = k.addresses.LoadOrStore(hostPort, etcdtest.Address(k.t))
	}
	return address.(string)
}

var memberAddress = regexp.MustCompile(`[a-z0-9.-]+\.svc:\d+`)

// Translate replaces the addresses of members in a text.
func (k *Kubelet) Translate(text string) string {
	return memberAddress.ReplaceAllStringFunc(text, k.address)
}

// Dial connects to a member. It reaches nothing but ports that the test has reserved.
func (k *Kubelet) Dial(ctx context.Context, address string) (net.Conn, error) {
	local, found := k.addresses.Load(address)
	if !found {
		return nil, errors.New("no member at " + address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", local.(string))
}

// Locate returns the address of an agent's API.
func (k *Kubelet) Locate(pod *corev1.Pod) string { return k.port(pod, agentapi.Port) }

func (k *Kubelet) port(pod *corev1.Pod, port int) string {
	return k.address(fmt.Sprintf("%s.%s.%s.svc:%d", pod.Name, pod.Spec.Subdomain, pod.Namespace, port))
}

// TakeStarted returns the members of a namespace that have got a new pod since the last call.
func (k *Kubelet) TakeStarted(namespace string) []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	defer delete(k.started, namespace)
	return k.started[namespace]
}

// Hold keeps the containers of matching pods from starting until it is released, as a slow image pull would.
func (k *Kubelet) Hold(matches func(*corev1.Pod) bool) (release func()) {
	k.holds.Store(&matches, nil)
	return func() { k.holds.Delete(&matches) }
}

func (k *Kubelet) isHeld(pod *corev1.Pod) bool {
	for matches := range k.holds.Range {
		if (*matches.(*func(*corev1.Pod) bool))(pod) {
			return true
		}
	}
	return false
}

// Wipe kills members together, and empties their volumes.
func (k *Kubelet) Wipe(names etcdnames.Cluster, ordinals ...int32) (err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	var dirs []string
	for _, p := range k.processes {
		if i, isMember := names.Ordinal(p.pod.Name); isMember && p.pod.Namespace == names.Namespace && slices.Contains(ordinals, i) {
			p.kill()
			dirs = append(dirs, p.mounts[etcdnames.MountPath])
		}
	}
	for _, dir := range dirs {
		err = errors.Join(err, os.RemoveAll(dir))
	}
	return err
}

// Crash kills the process of a pod, and leaves it in CrashLoopBackOff.
func (k *Kubelet) Crash(pod client.ObjectKey) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, p := range k.processes {
		if client.ObjectKeyFromObject(p.pod) == pod {
			p.kill()
			p.exits += maxRestarts
		}
	}
}

func (k *Kubelet) sync(ctx context.Context) {
	var pods corev1.PodList
	if k.client.List(ctx, &pods) != nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for uid, p := range k.processes {
		if !slices.ContainsFunc(pods.Items, func(pod corev1.Pod) bool { return pod.UID == uid }) {
			p.kill()
			delete(k.processes, uid)
		}
	}
	for i := range pods.Items {
		pod := &pods.Items[i]
		k.finishDeletion(ctx, pod)
		if k.processes[pod.UID] == nil {
			k.processes[pod.UID] = &process{pod: pod, dir: filepath.Join(k.dir, string(pod.UID)), mounts: map[string]string{}}
			if pod.Spec.Subdomain != "" {
				k.started[pod.Namespace] = append(k.started[pod.Namespace], pod.Name)
			}
		}
		if isEtcd(pod) || pod.Labels["app.kubernetes.io/name"] == "etcd-agent" {
			k.syncPod(ctx, pod, k.processes[pod.UID])
		}
	}
}

func isEtcd(pod *corev1.Pod) bool {
	return slices.Equal(pod.Spec.Containers[0].Command, []string{"etcd"})
}

// maxRestarts is how often an exited process is restarted before it stays in CrashLoopBackOff.
const maxRestarts = 2

func (k *Kubelet) syncPod(ctx context.Context, pod *corev1.Pod, p *process) {
	p.reap()
	status := corev1.ContainerStatus{Name: pod.Spec.Containers[0].Name, RestartCount: p.exits}
	status.LastTerminationState.Terminated, pod.Status.Phase, pod.Status.PodIP = p.lastExit, p.phase(), "127.0.0.1"
	switch {
	case pod.Status.Phase != corev1.PodRunning:
		status = corev1.ContainerStatus{Name: status.Name, State: corev1.ContainerState{Terminated: p.lastExit}}
	case p.cmd == nil && p.exits > maxRestarts:
		status.State.Waiting = &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}
	case p.cmd == nil && (k.isHeld(pod) || k.start(ctx, p) != nil):
		status.State.Waiting = &corev1.ContainerStateWaiting{Reason: "ContainerCreating"}
	default:
		status.State.Running, status.Ready = &corev1.ContainerStateRunning{StartedAt: p.startTime}, p.ready.Load()
	}
	if equality.Semantic.DeepEqual(pod.Status.ContainerStatuses, []corev1.ContainerStatus{status}) {
		return
	}
	ready := corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionFalse, LastTransitionTime: metav1.Now()}
	if status.Ready {
		ready.Status = corev1.ConditionTrue
	}
	pod.Status.Conditions, pod.Status.ContainerStatuses = []corev1.PodCondition{ready}, []corev1.ContainerStatus{status}
	_ = k.client.Status().Update(ctx, pod) // The next sync retries.
}
