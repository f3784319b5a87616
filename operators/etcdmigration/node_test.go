package etcdmigration_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/google/renameio/v2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// node stands in for the kubelet. It runs the real etcd-agent and etcd-gateway with each pod's arguments and volumes,
// and translates only paths and addresses.
type node struct {
	t        *testing.T
	client   client.Client
	binaries string

	mu sync.Mutex
	// volumes has the directories of claims, and hosts are pairs of a member's URL and its replacement.
	volumes    map[string]string
	hosts      []string
	containers map[types.UID]*container
}

type container struct {
	name string
	// api serves the operator, and listen a gateway's clients.
	api, listen string
	dir         string
	args        []string
	cmd         *exec.Cmd
	exited      chan struct{}
}

func (c *container) hasExited() bool {
	select {
	case <-c.exited:
		return true
	default:
		return false
	}
}

func (c *container) kill() {
	c.cmd.Process.Kill()
	<-c.exited
}

func (c *container) log() string {
	text, _ := os.ReadFile(filepath.Join(c.dir, "log"))
	return string(text[max(0, len(text)-2500):])
}

func (n *node) locate(pod *corev1.Pod) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return cmp.Or(n.containers[pod.UID], &container{api: "127.0.0.1:0"}).api
}

// with calls do for the running containers of the pods whose names have a prefix.
func (n *node) with(prefix string, do func(*container)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range n.containers {
		if strings.HasPrefix(c.name, prefix) && !c.hasExited() {
			do(c)
		}
	}
}

func (n *node) sync(ctx context.Context) (err error) {
	var pods corev1.PodList
	if err := n.client.List(ctx, &pods, client.HasLabels{agentrun.NameLabel}); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	exists := map[types.UID]bool{}
	for _, pod := range pods.Items {
		exists[pod.UID], err = true, errors.Join(err, n.syncPod(ctx, &pod))
	}
	for uid, c := range n.containers {
		if !exists[uid] {
			c.kill()
		}
	}
	return err
}

func (n *node) syncPod(ctx context.Context, pod *corev1.Pod) error {
	c := n.containers[pod.UID]
	if c == nil {
		c = n.newContainer(pod)
	}
	if err := n.mount(ctx, pod, c.dir); err != nil {
		return err
	}
	state := corev1.ContainerState{}
	switch {
	case c.cmd == nil || c.hasExited() && pod.Spec.RestartPolicy == corev1.RestartPolicyAlways:
		n.containers[pod.UID] = c
		return c.start(filepath.Join(n.binaries, pod.Labels[agentrun.NameLabel]))
	case pod.Status.Phase == corev1.PodPending:
		pod.Status.Phase, state.Running = corev1.PodRunning, &corev1.ContainerStateRunning{StartedAt: metav1.Now()}
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	case pod.Status.Phase == corev1.PodRunning && c.hasExited():
		message, _ := os.ReadFile(filepath.Join(c.dir, "result"))
		state.Terminated = &corev1.ContainerStateTerminated{
			ExitCode: int32(c.cmd.ProcessState.ExitCode()), FinishedAt: metav1.Now(), Message: cmp.Or(string(message), c.log()),
		}
		pod.Status.Phase = map[bool]corev1.PodPhase{true: corev1.PodSucceeded, false: corev1.PodFailed}[c.cmd.ProcessState.Success()]
	default:
		return nil
	}
	pod.Status.PodIP = "127.0.0.1"
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: pod.Spec.Containers[0].Name, State: state}}
	return n.client.Status().Update(ctx, pod)
}

func (n *node) newContainer(pod *corev1.Pod) *container {
	c := &container{name: pod.Name, api: etcdtest.Address(n.t), listen: etcdtest.Address(n.t), dir: n.t.TempDir()}
	metrics, spec := etcdtest.Address(n.t), pod.Spec.Containers[0]
	pairs := append([]string{
		"=:8443", "=" + c.api, "=:2382", "=" + c.api, "=:2379", "=" + c.listen, "=:8080", "=" + metrics, "=:2381", "=" + metrics,
	}, n.hosts...)
	for i, mount := range spec.VolumeMounts {
		dir := filepath.Join(c.dir, mount.Name)
		if claim := pod.Spec.Volumes[i].PersistentVolumeClaim; claim != nil {
			dir = n.volumes[claim.ClaimName]
		}
		pairs = append(pairs, "="+mount.MountPath, "="+dir)
	}
	for _, arg := range spec.Args {
		c.args = append(c.args, strings.NewReplacer(pairs...).Replace(arg))
	}
	if pod.Labels[agentrun.NameLabel] == agentrun.Name {
		c.args = append(c.args, "--result-file="+filepath.Join(c.dir, "result"))
	}
	return c
}

func (c *container) start(binary string) error {
	log, err := os.OpenFile(filepath.Join(c.dir, "log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd, exited := exec.Command(binary, c.args...), make(chan struct{})
	cmd.Stderr, cmd.SysProcAttr = log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	c.cmd, c.exited = cmd, exited
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() {
		cmd.Wait()
		close(exited)
	}()
	return nil
}

// mount writes the files of Secrets and ConfigMaps, and keeps them current.
func (n *node) mount(ctx context.Context, pod *corev1.Pod, root string) error {
	for _, volume := range pod.Spec.Volumes {
		dir := filepath.Join(root, volume.Name)
		files, err := n.files(ctx, pod.Namespace, volume)
		err = errors.Join(err, os.MkdirAll(dir, 0o700))
		for name, content := range files {
			if old, _ := os.ReadFile(filepath.Join(dir, name)); !bytes.Equal(old, content) {
				err = errors.Join(err, renameio.WriteFile(filepath.Join(dir, name), content, 0o600))
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (n *node) files(ctx context.Context, namespace string, volume corev1.Volume) (map[string][]byte, error) {
	files := map[string][]byte{}
	if source := volume.ConfigMap; source != nil {
		configMap := &corev1.ConfigMap{}
		err := n.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: source.Name}, configMap)
		for name, content := range configMap.Data {
			files[name] = []byte(content)
		}
		return files, err
	}
	source, secret := volume.Secret, &corev1.Secret{}
	if source == nil {
		return nil, nil
	}
	err := n.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: source.SecretName}, secret)
	if len(source.Items) == 0 {
		files = secret.Data
	}
	for _, item := range source.Items {
		files[item.Path] = secret.Data[item.Key]
	}
	if source.Optional != nil && *source.Optional {
		err = client.IgnoreNotFound(err)
	}
	return files, err
}
