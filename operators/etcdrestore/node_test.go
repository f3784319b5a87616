package etcdrestore_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// node stands in for the Deployment controller and the kubelet. It runs the real etcd-agent with each pod's arguments,
// and translates only mount paths and addresses.
type node struct {
	t      *testing.T
	client client.Client
	binary string
	// pluginBinary runs for each init container.
	pluginBinary string
	// volumes maps the name of a claim to its directory. endpoint is where etcd listens.
	volumes  map[string]string
	endpoint string

	mu        sync.Mutex
	processes map[types.UID]*process
}

type process struct {
	cmd             *exec.Cmd
	address, result string
	log             bytes.Buffer
	exited          chan struct{}
}

func (p *process) hasExited() bool {
	select {
	case <-p.exited:
		return true
	default:
		return false
	}
}

// locate is the agentrun.Locator.
func (n *node) locate(pod *corev1.Pod) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return cmp.Or(n.processes[pod.UID], &process{address: "127.0.0.1:0"}).address
}

func (n *node) sync(ctx context.Context) error {
	var deployments appsv1.DeploymentList
	var pods corev1.PodList
	agents := client.HasLabels{agentrun.RoleLabel}
	if err := errors.Join(n.client.List(ctx, &deployments, agents), n.client.List(ctx, &pods, agents)); err != nil {
		return err
	}
	wanted := map[string]*corev1.Pod{}
	for _, d := range deployments.Items {
		pod := &corev1.Pod{ObjectMeta: d.Spec.Template.ObjectMeta, Spec: d.Spec.Template.Spec}
		pod.Namespace, pod.Name = d.Namespace, d.Name+"-"+pod.Annotations["metapilot.io/template-hash"]
		wanted[pod.Name] = pod
	}
	var errs []error
	exists := map[types.UID]bool{}
	for _, pod := range pods.Items {
		if pod.Labels[agentrun.RoleLabel] == "backup" && wanted[pod.Name] == nil {
			errs = append(errs, n.client.Delete(ctx, &pod))
			continue
		}
		delete(wanted, pod.Name)
		exists[pod.UID] = true
		errs = append(errs, n.syncPod(ctx, &pod))
	}
	n.stop(exists)
	for _, pod := range wanted {
		errs = append(errs, n.client.Create(ctx, pod))
	}
	return errors.Join(errs...)
}

// stop ends the processes of all other pods.
func (n *node) stop(keep map[types.UID]bool) {
	for uid, p := range n.processes {
		if !keep[uid] && !p.hasExited() {
			p.cmd.Process.Signal(syscall.SIGTERM)
			<-p.exited
		}
	}
}

func (n *node) syncPod(ctx context.Context, pod *corev1.Pod) error {
	p, state := n.processes[pod.UID], corev1.ContainerState{}
	switch {
	case pod.Spec.NodeSelector["pool"] == "typo":
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse}}
		return n.client.Status().Update(ctx, pod)
	case pod.Spec.Containers[0].Name == etcdnames.Container:
		return n.runPreflight(ctx, pod)
	case p == nil:
		return n.start(ctx, pod)
	case pod.Status.Phase == corev1.PodPending:
		pod.Status.Phase, state.Running = corev1.PodRunning, &corev1.ContainerStateRunning{StartedAt: metav1.Now()}
	case pod.Status.Phase == corev1.PodRunning && p.hasExited():
		message, _ := os.ReadFile(p.result)
		state.Terminated = &corev1.ContainerStateTerminated{
			ExitCode: int32(p.cmd.ProcessState.ExitCode()), FinishedAt: metav1.Now(), Message: cmp.Or(string(message), p.log.String()),
		}
		pod.Status.Phase = map[bool]corev1.PodPhase{true: corev1.PodSucceeded, false: corev1.PodFailed}[p.cmd.ProcessState.Success()]
	default:
		return nil
	}
	pod.Status.PodIP = "127.0.0.1"
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: pod.Spec.Containers[0].Name, State: state}}
	return n.client.Status().Update(ctx, pod)
}

// runPreflight runs the real etcd until it is ready. A failure is reported as after its first restart.
func (n *node) runPreflight(ctx context.Context, pod *corev1.Pod) error {
	if len(pod.Status.ContainerStatuses) > 0 {
		return nil
	}
	etcd, metrics := pod.Spec.Containers[0], etcdtest.Address(n.t)
	args := n.translate(etcd, map[string]string{etcdnames.DataVolume: n.t.TempDir()},
		"127.0.0.1:2379", etcdtest.Address(n.t), "127.0.0.1:2380", etcdtest.Address(n.t), "0.0.0.0:2381", metrics)
	running, stop := context.WithCancel(ctx)
	defer stop()
	go wait.UntilWithContext(running, func(context.Context) {
		if response, err := http.Get("http://" + metrics + etcd.ReadinessProbe.HTTPGet.Path); err == nil {
			response.Body.Close()
			if response.StatusCode == http.StatusOK {
				stop()
			}
		}
	}, 100*time.Millisecond)
	cmd := exec.CommandContext(running, etcdtest.Etcd(n.t, etcdtest.Version(n.t)), args...)
	out, _ := cmd.CombinedOutput() // It ends with an error in either case.
	status := corev1.ContainerStatus{Name: etcd.Name}
	if running.Err() == nil {
		status.RestartCount, status.State.Waiting = 1, &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}
		status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{
			Reason: "Error", ExitCode: int32(cmd.ProcessState.ExitCode()), Message: string(out[max(0, len(out)-2048):]),
		}
	} else {
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	}
	pod.Status.Phase, pod.Status.ContainerStatuses = corev1.PodRunning, []corev1.ContainerStatus{status}
	return n.client.Status().Update(ctx, pod)
}

func kill(cmd *exec.Cmd) {
	cmd.Process.Kill()
	cmd.Wait()
}

// translate returns a container's arguments, given the directories of the pod's volumes.
func (n *node) translate(container corev1.Container, dirs map[string]string, replacements ...string) (args []string) {
	for _, mount := range container.VolumeMounts {
		replacements = append(replacements, "="+mount.MountPath, "="+filepath.Join(dirs[mount.Name], mount.SubPath))
	}
	for _, arg := range container.Args {
		if strings.HasPrefix(arg, "--endpoints=") {
			arg = "--endpoints=" + n.endpoint
		}
		args = append(args, strings.NewReplacer(replacements...).Replace(arg))
	}
	return args
}

func (n *node) start(ctx context.Context, pod *corev1.Pod) (err error) {
	p := &process{address: etcdtest.Address(n.t), result: filepath.Join(n.t.TempDir(), "result"), exited: make(chan struct{})}
	dirs := map[string]string{}
	for _, volume := range pod.Spec.Volumes {
		if dirs[volume.Name], err = n.mount(ctx, pod, volume); err != nil {
			return err
		}
	}
	for _, sidecar := range pod.Spec.InitContainers {
		plugin := exec.Command(n.pluginBinary, n.translate(sidecar, dirs)...)
		if err := plugin.Start(); err != nil {
			return err
		}
		n.t.Cleanup(func() { kill(plugin) })
	}
	args := n.translate(pod.Spec.Containers[0], dirs, "=:8443", "="+p.address, "=:8080", "="+etcdtest.Address(n.t), "$$", "$")
	if args[0] != "backup" {
		args = append(args, "--result-file="+p.result)
	}
	p.cmd = exec.Command(n.binary, args...)
	p.cmd.Stderr, p.cmd.SysProcAttr = &p.log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := p.cmd.Start(); err != nil {
		return err
	}
	go func() {
		p.cmd.Wait()
		close(p.exited)
	}()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.processes[pod.UID] = p
	return nil
}

func (n *node) mount(ctx context.Context, pod *corev1.Pod, volume corev1.Volume) (string, error) {
	if claim := volume.PersistentVolumeClaim; claim != nil {
		key := client.ObjectKey{Namespace: pod.Namespace, Name: claim.ClaimName}
		return n.volumes[claim.ClaimName], n.client.Get(ctx, key, &corev1.PersistentVolumeClaim{})
	}
	dir := n.t.TempDir()
	if volume.Secret == nil {
		return dir, nil
	}
	secret := &corev1.Secret{}
	err := n.client.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: volume.Secret.SecretName}, secret)
	files := secret.Data
	if len(volume.Secret.Items) > 0 {
		files = map[string][]byte{}
		for _, item := range volume.Secret.Items {
			files[item.Path] = secret.Data[item.Key]
		}
	}
	for name, data := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), data, 0o400))
	}
	return dir, err
}
