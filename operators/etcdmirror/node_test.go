package etcdmirror

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// node stands in for the workload controllers and the kubelet of one namespace. It runs the real etcd-agent and etcd
// with each container's arguments, and translates only mount paths and addresses.
type node struct {
	t         *testing.T
	client    client.Client
	namespace string
	agent     string
	// addresses are pairs of what a pod uses and what replaces it. claimDir backs any claim.
	addresses []string
	claimDir  string

	mu   sync.Mutex
	pods map[types.UID]*runningPod
}

type runningPod struct {
	name, api string
	processes []*exec.Cmd
}

func (n *node) find(name string) *runningPod {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.pods {
		if p.name == name {
			return p
		}
	}
	return &runningPod{api: "127.0.0.1:0"}
}

func (n *node) signal(pod string, signal syscall.Signal) {
	for _, process := range n.find(pod).processes {
		process.Process.Signal(signal)
	}
}

func (n *node) wantedPods(ctx context.Context) (map[string]corev1.PodTemplateSpec, error) {
	var deployments appsv1.DeploymentList
	var sets appsv1.StatefulSetList
	err := errors.Join(n.client.List(ctx, &deployments), n.client.List(ctx, &sets))
	wanted := map[string]corev1.PodTemplateSpec{}
	for _, d := range deployments.Items {
		for i := range *d.Spec.Replicas {
			wanted[fmt.Sprintf("%s-%s-%d", d.Name, d.Spec.Template.Annotations[etcdset.HashAnnotation], i)] = d.Spec.Template
		}
	}
	for _, set := range sets.Items {
		if wanted[set.Name+"-0"] = set.Spec.Template; set.Status.ObservedGeneration != set.Generation {
			set.Status.ObservedGeneration = set.Generation
			err = errors.Join(err, n.client.Status().Update(ctx, &set))
		}
	}
	return wanted, err
}

func (n *node) sync(ctx context.Context) error {
	var pods corev1.PodList
	wanted, err := n.wantedPods(ctx)
	if err = errors.Join(err, n.client.List(ctx, &pods)); err != nil {
		return err
	}
	exists := map[types.UID]bool{}
	for _, pod := range pods.Items {
		_, exists[pod.UID] = wanted[pod.Name]
		delete(wanted, pod.Name)
		switch {
		case !exists[pod.UID], pod.DeletionTimestamp != nil:
			err = errors.Join(err, n.client.Delete(ctx, &pod, client.GracePeriodSeconds(0)))
		case pod.Status.Phase == corev1.PodPending:
			err = errors.Join(err, n.start(ctx, &pod))
		}
	}
	n.stop(exists)
	for name, template := range wanted {
		template.Namespace, template.Name = n.namespace, name
		err = errors.Join(err, n.client.Create(ctx, &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}))
	}
	return err
}

// stop ends the processes of all other pods.
func (n *node) stop(keep map[types.UID]bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for uid, pod := range n.pods {
		if keep[uid] {
			continue
		}
		for _, process := range pod.processes {
			process.Process.Signal(syscall.SIGCONT)
			process.Process.Signal(syscall.SIGTERM)
			process.Wait()
		}
		delete(n.pods, uid)
	}
}

func (n *node) start(ctx context.Context, pod *corev1.Pod) error {
	running := &runningPod{name: pod.Name, api: etcdtest.Address(n.t)}
	for _, container := range pod.Spec.Containers {
		pairs := append([]string{"=:8443", "=" + running.api, "=:8080", "=", "$$", "$"}, n.addresses...)
		for _, mount := range container.VolumeMounts {
			dir, err := n.mount(ctx, pod, mount.Name)
			if err != nil {
				return err
			}
			pairs = append(pairs, mount.MountPath, dir)
		}
		process := exec.Command(n.agent)
		if container.Name == "etcd" {
			process = exec.Command(etcdtest.Etcd(n.t, etcdtest.Version(n.t)), "--log-level=error")
		}
		for _, arg := range container.Args {
			process.Args = append(process.Args, strings.NewReplacer(pairs...).Replace(arg))
		}
		process.Stderr, process.SysProcAttr = n.t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		if err := process.Start(); err != nil {
			return err
		}
		running.processes = append(running.processes, process)
	}
	n.mu.Lock()
	n.pods[pod.UID] = running
	n.mu.Unlock()
	state := corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}}
	pod.Status.Phase, pod.Status.PodIP = corev1.PodRunning, "127.0.0.1"
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: pod.Spec.Containers[0].Name, State: state}}
	return n.client.Status().Update(ctx, pod)
}

func (n *node) mount(ctx context.Context, pod *corev1.Pod, name string) (string, error) {
	for _, volume := range pod.Spec.Volumes {
		switch {
		case volume.Name != name:
		case volume.PersistentVolumeClaim != nil:
			key := client.ObjectKey{Namespace: n.namespace, Name: volume.PersistentVolumeClaim.ClaimName}
			return n.claimDir, n.client.Get(ctx, key, &corev1.PersistentVolumeClaim{})
		case volume.Secret != nil:
			return n.mountSecret(ctx, volume.Secret)
		}
	}
	return n.t.TempDir(), nil
}

func (n *node) mountSecret(ctx context.Context, source *corev1.SecretVolumeSource) (string, error) {
	dir, secret := n.t.TempDir(), &corev1.Secret{}
	err := n.client.Get(ctx, client.ObjectKey{Namespace: n.namespace, Name: source.SecretName}, secret)
	files := secret.Data
	if len(source.Items) > 0 {
		files = map[string][]byte{}
		for _, item := range source.Items {
			files[item.Path] = secret.Data[item.Key]
		}
	}
	for name, data := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), data, 0o400))
	}
	return dir, err
}
