package podresize

import (
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// fixture is a namespace on a real API server, with a StatefulSet whose one pod the test creates itself.
type fixture struct {
	*testing.T
	c         client.Client
	namespace string
	owner     *appsv1.StatefulSet
	pod       *corev1.Pod
}

func newFixture(t *testing.T, c client.Client, namespace string) *fixture {
	t.Helper()
	f := &fixture{T: t, c: c, namespace: namespace}
	f.must(c.Create(t.Context(), &corev1.Namespace{Name: namespace}))
	f.owner = &appsv1.StatefulSet{Namespace: namespace, Name: "etcd", UID: "owner"}
	f.owner.Spec.VolumeClaimTemplates = []corev1.PersistentVolumeClaim{{Name: "data"}}
	f.owner.Spec.Template.Spec.Containers = []corev1.Container{{
		Name: "etcd", Image: "example.org/etcd", Resources: withLimit("512Mi"),
		VolumeMounts: []corev1.VolumeMount{{Name: "data", MountPath: "/data"}},
	}}
	return f
}

func withLimit(memory string) corev1.ResourceRequirements { return size("50m", "96Mi", "", memory) }

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) replacement(memory string) Replacement {
	return Replacement{Owner: f.owner, Container: "etcd", Size: withLimit(memory)}
}

// apply creates an object from YAML.
func (f *fixture) apply(manifest string) {
	f.Helper()
	object := &unstructured.Unstructured{}
	f.must(yaml.Unmarshal([]byte(manifest), object))
	object.SetNamespace(f.namespace)
	f.must(f.c.Create(f.Context(), object))
}

// quota creates or changes a quota of limits.memory, with the status that the quota controller would write.
func (f *fixture) quota(name, hard, used string, scopes ...corev1.ResourceQuotaScope) {
	f.Helper()
	q := &corev1.ResourceQuota{Namespace: f.namespace, Name: name}
	q.Spec = corev1.ResourceQuotaSpec{Hard: memoryLimits(hard), Scopes: scopes}
	f.must(client.IgnoreAlreadyExists(f.c.Create(f.Context(), q)))
	f.must(f.c.Get(f.Context(), client.ObjectKeyFromObject(q), q))
	q.Status = corev1.ResourceQuotaStatus{Hard: memoryLimits(hard), Used: memoryLimits(used)}
	f.must(f.c.Status().Update(f.Context(), q))
}

func memoryLimits(amount string) corev1.ResourceList {
	if amount == "" {
		return nil
	}
	return corev1.ResourceList{corev1.ResourceLimitsMemory: amounts("", amount)[corev1.ResourceMemory]}
}

// run creates the pod and reports it as running, as a kubelet would.
func (f *fixture) run(changes ...change) {
	f.Helper()
	var err error
	f.pod, err = f.replacement("512Mi").newPod()
	f.must(err)
	f.pod.Name, f.pod.Spec.NodeName = "etcd-0", "node"
	f.must(f.c.Create(f.Context(), f.pod))
	statuses := []corev1.ContainerStatus{{Name: "etcd", State: started(), Resources: &Container(f.pod, "etcd").Resources}}
	f.pod.Status.Phase = corev1.PodRunning
	if sidecar(f.pod, "etcd") != nil {
		f.pod.Status.InitContainerStatuses = statuses
	} else {
		f.pod.Status.ContainerStatuses = statuses
	}
	for _, c := range changes {
		c(f.pod)
	}
	f.must(f.c.Status().Update(f.Context(), f.pod))
}

func (f *fixture) reload() {
	f.Helper()
	fresh := &corev1.Pod{}
	f.must(f.c.Get(f.Context(), client.ObjectKeyFromObject(f.pod), fresh))
	f.pod = fresh
}

func (f *fixture) advance(memory string, now time.Time) Progress {
	f.Helper()
	p, err := Advance(f.Context(), f.c, f.pod, "etcd", withLimit(memory), now)
	f.must(err)
	f.reload()
	return p
}

// eventually waits for the caches of admission plugins.
func (f *fixture) eventually(what string, done func() bool) {
	f.Helper()
	for deadline := time.Now().Add(time.Minute); !done(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			f.Fatalf("timed out waiting until %s", what)
		}
	}
}

// awaitRefusal waits until one more pod with this limit is refused.
func (f *fixture) awaitRefusal(memory string) {
	f.Helper()
	f.eventually("admission refuses "+memory, func() bool {
		admitted, err := AdmittedSize(f.Context(), f.c, f.replacement(memory))
		return err == nil && admitted == nil
	})
}
