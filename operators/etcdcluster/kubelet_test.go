package etcdcluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// unexpanded is what the kubelet passes to etcd if no ConfigMap defines the variable.
const unexpanded = "--initial-cluster=$(" + etcdnames.InitialClusterKey + ")"

// workload stands in for the StatefulSet controller and the kubelet, and runs a real etcd process for each pod. It acts
// only in sync, which the test calls.
type workload struct {
	*fixture

	names    etcdnames.Cluster
	labels   map[string]string
	etcd     *etcdtest.Cluster
	replicas int32
	// flags and memberFlags are added when a process starts.
	flags       []string
	memberFlags [3][]string
	runs        [3]run
	// held names a pod whose container does not start, as if its volume were still being attached.
	held string
	// unlabeledClaims creates claims as a user would for retained volumes.
	unlabeledClaims bool
}

// run is the process of one pod.
type run struct {
	pod       types.UID
	logOffset int
	// next is the end of the back-off.
	next time.Time
}

func (f *fixture) newWorkload(names etcdnames.Cluster, labels map[string]string, replicas int32) *workload {
	w := &workload{fixture: f, names: names, labels: labels, replicas: replicas}
	w.must(client.IgnoreAlreadyExists(w.client.Create(w.t.Context(), w.storageClass())))
	w.etcd = etcdtest.New(f.t, etcdtest.Options{TLS: true})
	var hosts, peers []string
	for i := range int32(len(w.runs)) {
		m := w.etcd.NewMember(names.PodName(i))
		f.addresses.Store(strings.TrimPrefix(names.ClientURL(i), "https://"), strings.TrimPrefix(m.ClientURL, "https://"))
		f.addresses.Store(names.PeerURL(i), m.PeerURL)
		hosts, peers = append(hosts, names.Host(i)), append(peers, m.Name+"="+m.PeerURL)
	}
	dir, _ := etcdtest.IssueDir(f.t, w.etcd.CA, append(hosts, "127.0.0.1")...)
	w.flags = []string{"--cert-file=" + filepath.Join(dir, "tls.crt"), "--key-file=" + filepath.Join(dir, "tls.key"), "--log-level=info"}
	f.create(&corev1.Secret{
		ObjectMeta: w.meta(names.ClientCASecret()),
		Data:       map[string][]byte{corev1.TLSCertKey: w.etcd.CA.Cert, corev1.TLSPrivateKeyKey: w.etcd.CA.Key},
	})
	f.create(&corev1.ConfigMap{ObjectMeta: w.meta(names.BootstrapConfigMap()), Data: map[string]string{
		etcdnames.InitialClusterKey: strings.Join(peers[:replicas], ","), etcdnames.InitialClusterStateKey: "new",
	}})
	f.create(&appsv1.StatefulSet{ObjectMeta: w.meta(names.Name), Spec: appsv1.StatefulSetSpec{
		Replicas: &replicas, Selector: &metav1.LabelSelector{MatchLabels: labels},
		Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: w.podSpec()},

		VolumeClaimTemplates: []corev1.PersistentVolumeClaim{*w.newClaim("data")},
	}})
	f.sync = w.sync
	return w
}

func (w *workload) meta(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: w.names.Namespace, Name: name, Labels: w.labels}
}

func (w *workload) podSpec() corev1.PodSpec {
	join := &corev1.ConfigMapEnvSource{Name: w.names.JoinConfigMap()}
	return corev1.PodSpec{NodeName: nodeName, Containers: []corev1.Container{{
		Name: etcdnames.Container, Image: "etcd", EnvFrom: []corev1.EnvFromSource{{ConfigMapRef: join}},
	}}}
}

func (w *workload) storageClass() *storagev1.StorageClass {
	return &storagev1.StorageClass{Name: w.names.Namespace, Provisioner: "example.org/disk"}
}

func (w *workload) newClaim(name string) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{ObjectMeta: w.meta(name), Spec: corev1.PersistentVolumeClaimSpec{
		AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}, StorageClassName: &w.names.Namespace,
		Resources: corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("8Gi")}},
	}}
}

func (w *workload) exists(name string, into client.Object) bool {
	err := w.client.Get(w.t.Context(), client.ObjectKey{Namespace: w.names.Namespace, Name: name}, into)
	w.must(client.IgnoreNotFound(err))
	return err == nil
}

func (w *workload) sync(ec *v1alpha1.EtcdCluster) {
	if bootstrap := (&corev1.ConfigMap{}); ec.Status.Identity != nil && w.exists(w.names.BootstrapConfigMap(), bootstrap) {
		w.must(w.client.Delete(w.t.Context(), bootstrap))
	}
	if replicas := ptr.Deref(ec.Status.Replicas, w.replicas); replicas != w.replicas {
		w.replicas = replicas
		w.patch(&appsv1.StatefulSet{ObjectMeta: w.meta(w.names.Name)}, fmt.Sprintf(`{"spec":{"replicas":%d}}`, replicas))
	}
	for i := range int32(len(w.runs)) {
		pod := &corev1.Pod{}
		switch exists := w.exists(w.names.PodName(i), pod); {
		case exists && (pod.DeletionTimestamp != nil || i >= w.replicas):
			w.etcd.Members[i].Kill()
			w.must(client.IgnoreNotFound(w.client.Delete(w.t.Context(), pod, client.GracePeriodSeconds(0))))
		case exists:
			w.syncContainer(i, pod)
		default:
			w.syncMissingPod(i)
		}
	}
}

func (w *workload) syncMissingPod(i int32) {
	claim := &corev1.PersistentVolumeClaim{}
	exists := w.exists(w.names.ClaimName(i), claim)
	if exists && claim.DeletionTimestamp != nil {
		w.etcd.Members[i].Wipe()
		w.patch(claim, `{"metadata":{"finalizers":null}}`)
		return
	}
	if i >= w.replicas {
		return
	}
	if !exists {
		claim = w.newClaim(w.names.ClaimName(i))
		if w.unlabeledClaims {
			claim.Labels = nil
		}
		w.create(claim)
		claim.Status = corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound, Capacity: claim.Spec.Resources.Requests}
		w.must(w.client.Status().Update(w.t.Context(), claim))
	}
	w.create(&corev1.Pod{ObjectMeta: w.meta(w.names.PodName(i)), Spec: w.podSpec()})
}

func (w *workload) syncContainer(i int32, pod *corev1.Pod) {
	m, r := w.etcd.Members[i], &w.runs[i]
	status := corev1.ContainerStatus{Name: etcdnames.Container, RestartCount: -1}
	if r.pod != pod.UID {
		*r = run{pod: pod.UID}
	} else if len(pod.Status.ContainerStatuses) > 0 {
		status = pod.Status.ContainerStatuses[0]
	}
	switch {
	case m.Running() || time.Now().Before(r.next) || pod.Name == w.held:
		return
	case status.State.Running != nil:
		exit := &corev1.ContainerStateTerminated{ExitCode: 1, Reason: "Error", Message: terminationMessage(m.Log()[r.logOffset:])}
		status.State, r.next = corev1.ContainerState{Terminated: exit}, time.Now().Add(time.Duration(status.RestartCount)*10*time.Second)
	default:
		r.logOffset = len(m.Log())
		m.Start(slices.Concat(w.joinFlags(), w.flags, w.memberFlags[i])...)
		status.LastTerminationState, status.RestartCount = status.State, status.RestartCount+1
		status.State = corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}}
	}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{status}
	if err := w.client.Status().Update(w.t.Context(), pod); !apierrors.IsConflict(err) { // A conflict is a deletion.
		w.must(err)
	}
}

// terminationMessage is the part of a log that the kubelet keeps.
func terminationMessage(log string) string { return log[max(0, len(log)-2048):] }

func (w *workload) joinFlags() []string {
	for _, name := range []string{w.names.JoinConfigMap(), w.names.BootstrapConfigMap()} {
		if config := (&corev1.ConfigMap{}); w.exists(name, config) {
			return []string{
				"--initial-cluster=" + config.Data[etcdnames.InitialClusterKey],
				"--initial-cluster-state=" + config.Data[etcdnames.InitialClusterStateKey],
			}
		}
	}
	return []string{unexpanded}
}

// overwrite puts garbage at an offset of the files in a member's directory that match a pattern.
func overwrite(t *testing.T, m *etcdtest.Member, pattern string, offset int64, length int) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(m.DataDir, "member", pattern))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no file matches %s: %v", pattern, err)
	}
	for _, path := range paths {
		file, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err == nil {
			_, err = file.WriteAt([]byte(strings.Repeat("\x5a", length)), offset)
			file.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
