package workload_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// kubelet runs the pods of one cluster as real etcd processes. It replaces only addresses and mount paths.
type kubelet struct {
	client    client.Client
	names     etcdnames.Cluster
	binary    string
	dir       string
	addresses map[string]string // on loopback, by the host and port in the cluster
	processes map[string]*process

	lock    sync.Mutex
	started []string // names of the pods, in the order of their first start
}

type process struct {
	pod      types.UID
	cmd      *exec.Cmd
	exited   chan struct{}
	log      string
	restarts int32
	lastExit *corev1.ContainerStateTerminated
}

func startKubelet(t *testing.T, c client.Client, names etcdnames.Cluster) *kubelet {
	k := &kubelet{
		client: c, names: names, binary: etcdtest.Binary(t, "etcd"), dir: t.TempDir(),
		addresses: map[string]string{}, processes: map[string]*process{},
	}
	for i := range int32(3) {
		for _, port := range []int{etcdnames.ClientPort, etcdnames.PeerPort, etcdnames.MetricsPort} {
			k.addresses[fmt.Sprintf("%s:%d", names.Host(i), port)] = etcdtest.Address(t)
		}
	}
	var loop sync.WaitGroup
	loop.Go(func() { wait.UntilWithContext(t.Context(), k.sync, 100*time.Millisecond) })
	t.Cleanup(func() {
		loop.Wait()
		for _, p := range k.processes {
			p.kill()
		}
	})
	return k
}

func (k *kubelet) dial(ctx context.Context, address string) (net.Conn, error) {
	if k.addresses[address] == "" {
		return nil, errors.New("no member at " + address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", k.addresses[address])
}

// takeStarted returns the pods that were started since the last call.
func (k *kubelet) takeStarted() (pods []string) {
	k.lock.Lock()
	defer k.lock.Unlock()
	pods, k.started = k.started, nil
	return pods
}

func (k *kubelet) sync(ctx context.Context) {
	var pods corev1.PodList
	if k.client.List(ctx, &pods, client.InNamespace(k.names.Namespace)) != nil {
		return
	}
	for name, p := range k.processes {
		if !slices.ContainsFunc(pods.Items, func(pod corev1.Pod) bool { return pod.UID == p.pod }) {
			p.kill()
			delete(k.processes, name)
		}
	}
	for i := range pods.Items {
		pod := &pods.Items[i]
		if slices.Contains(pod.Spec.Containers[0].Args, "--version") {
			k.runPreflight(ctx, pod)
			continue
		}
		if k.processes[pod.Name] == nil {
			k.processes[pod.Name] = &process{pod: pod.UID, log: filepath.Join(k.dir, pod.Name+".log")}
			k.lock.Lock()
			k.started = append(k.started, pod.Name)
			k.lock.Unlock()
		}
		k.syncPod(ctx, pod, k.processes[pod.Name])
	}
}

func (k *kubelet) runPreflight(ctx context.Context, pod *corev1.Pod) {
	if len(pod.Status.ContainerStatuses) > 0 {
		return
	}
	status := corev1.ContainerStatus{Name: "etcd", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}}}
	pod.Status.Phase = corev1.PodSucceeded
	if log, err := exec.CommandContext(ctx, k.binary, pod.Spec.Containers[0].Args...).CombinedOutput(); err != nil {
		pod.Status.Phase, status.RestartCount = corev1.PodRunning, 1
		*status.State.Terminated = corev1.ContainerStateTerminated{Reason: "Error", ExitCode: 2, Message: string(log[:min(len(log), 300)])}
	}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{status}
	_ = k.client.Status().Update(ctx, pod) // The next sync retries.
}

// syncPod restarts an exited process twice, and then leaves it in CrashLoopBackOff.
func (k *kubelet) syncPod(ctx context.Context, pod *corev1.Pod, p *process) {
	select {
	case <-p.exited:
		log, _ := os.ReadFile(p.log)
		p.lastExit = &corev1.ContainerStateTerminated{
			Reason: "Error", ExitCode: int32(p.cmd.ProcessState.ExitCode()), Message: string(log[max(0, len(log)-2048):]),
		}
		p.cmd, p.exited = nil, nil
		p.restarts++
	default:
	}
	status := corev1.ContainerStatus{Name: "etcd", RestartCount: p.restarts}
	status.LastTerminationState.Terminated = p.lastExit
	if p.cmd == nil && (p.restarts > 2 || k.start(ctx, pod, p) != nil) {
		status.State.Waiting = &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}
	} else {
		status.State.Running, status.Ready = &corev1.ContainerStateRunning{}, k.ready(pod)
	}
	if equality.Semantic.DeepEqual(pod.Status.ContainerStatuses, []corev1.ContainerStatus{status}) {
		return
	}
	ready := corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionFalse, LastTransitionTime: metav1.Now()}
	if status.Ready {
		ready.Status = corev1.ConditionTrue
	}
	pod.Status.Phase, pod.Status.Conditions = corev1.PodRunning, []corev1.PodCondition{ready}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{status}
	_ = k.client.Status().Update(ctx, pod) // The next sync retries.
}

func (k *kubelet) ready(pod *corev1.Pod) bool {
	probe := pod.Spec.Containers[0].ReadinessProbe.HTTPGet
	address := k.addresses[pod.Name+"."+k.names.ServiceHost()+":"+probe.Port.String()]
	response, err := (&http.Client{Timeout: time.Second}).Get("http://" + address + probe.Path)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}

func (k *kubelet) start(ctx context.Context, pod *corev1.Pod, p *process) error {
	container := pod.Spec.Containers[0]
	replacements, err := k.mount(ctx, pod)
	if err != nil {
		return err
	}
	for name, address := range k.addresses {
		replacements = append(replacements, name, address)
		if host, port, _ := strings.Cut(name, ":"); strings.HasPrefix(host, pod.Name+".") {
			replacements = append(replacements, "0.0.0.0:"+port, address)
		}
	}
	cmd, variables := exec.Command(k.binary), []string{"$(POD_NAME)", pod.Name}
	for _, source := range container.EnvFrom {
		var cm corev1.ConfigMap
		err := k.client.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: source.ConfigMapRef.Name}, &cm)
		if client.IgnoreNotFound(err) != nil {
			return err
		}
		for name, value := range cm.Data {
			cmd.Env, variables = append(cmd.Env, name+"="+value), append(variables, "$("+name+")", value)
		}
	}
	for _, arg := range container.Args {
		expanded := strings.NewReplacer(variables...).Replace(arg)
		cmd.Args = append(cmd.Args, strings.NewReplacer(replacements...).Replace(expanded))
	}
	return p.run(cmd)
}

// mount returns pairs of a mount path and its local directory.
func (k *kubelet) mount(ctx context.Context, pod *corev1.Pod) (pairs []string, err error) {
	for _, m := range pod.Spec.Containers[0].VolumeMounts {
		volume := pod.Spec.Volumes[slices.IndexFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == m.Name })]
		var secret corev1.Secret
		var source client.Object = &secret
		key := client.ObjectKey{Namespace: pod.Namespace}
		if claim := volume.PersistentVolumeClaim; claim != nil {
			source, key.Name = &corev1.PersistentVolumeClaim{}, claim.ClaimName
		} else {
			key.Name = volume.Secret.SecretName
		}
		if err := k.client.Get(ctx, key, source); err != nil {
			return nil, err
		}
		dir := filepath.Join(k.dir, pod.Name, string(source.GetUID()))
		err = errors.Join(err, os.MkdirAll(dir, 0o700))
		for name, content := range secret.Data {
			err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), content, 0o600))
		}
		pairs = append(pairs, m.MountPath, dir)
	}
	return pairs, err
}

func (p *process) run(cmd *exec.Cmd) error {
	log, err := os.Create(p.log)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return err
	}
	exited := make(chan struct{})
	p.cmd, p.exited = cmd, exited
	go func() {
		cmd.Wait()
		close(exited)
	}()
	return nil
}

func (p *process) kill() {
	if p.cmd != nil {
		p.cmd.Process.Kill()
		<-p.exited
	}
}
