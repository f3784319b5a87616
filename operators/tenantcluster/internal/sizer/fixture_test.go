package sizer

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlconfig "sigs.k8s.io/controller-runtime/pkg/config"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const chartDir = "../../../../charts/metapilot"

// sizerFixture is a tenant with only its etcd StatefulSet, on a real API server and controller manager. The test calls
// the Sizer and stands in for scheduler and kubelet. The EtcdCluster's controller runs, but has no stored Spec, as when
// the tenant's controller fails.
type sizerFixture struct {
	*testing.T
	c     client.Client
	tc    *v1alpha1.TenantCluster
	sizer *Sizer
	clock *shiftedClock
}

// shiftedClock lets a test skip the Sizer's waits.
type shiftedClock struct{ shift atomic.Int64 }

func (c *shiftedClock) advance(d time.Duration)         { c.shift.Add(int64(d)) }
func (c *shiftedClock) Now() time.Time                  { return time.Now().Add(time.Duration(c.shift.Load())) }
func (c *shiftedClock) Since(t time.Time) time.Duration { return c.Now().Sub(t) }

func newSizerFixture(t *testing.T, c client.Client, name string) *sizerFixture {
	t.Helper()
	f := &sizerFixture{T: t, c: c, tc: &v1alpha1.TenantCluster{}, clock: &shiftedClock{}}
	f.sizer = &Sizer{Client: c, Clock: f.clock}
	f.applyIn("default", `{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: `+name+`}, spec: {version: v1.36.3}}`)
	f.must(c.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: name}, f.tc))
	f.must(c.Create(t.Context(), &corev1.Namespace{Name: plan.Namespace(f.tc), Labels: plan.Labels(f.tc)}))
	return f
}

// runEtcdCluster creates the tenant's EtcdCluster, and runs the controller that restarts its members.
func (f *sizerFixture) runEtcdCluster(config *rest.Config) {
	f.tc.Status.Namespace = plan.Namespace(f.tc)
	f.must(f.c.Status().Update(f.Context(), f.tc))
	f.applyIn("default", `{apiVersion: metapilot.io/v1alpha1, kind: EtcdCluster, metadata: {name: `+f.tc.Name+`}, spec: {tenant: {}}}`)
	f.Cleanup(func() {
		f.must(f.c.DeleteAllOf(context.WithoutCancel(f.Context()), &v1alpha1.EtcdCluster{}, client.InNamespace("default")))
	})
	m, err := ctrl.NewManager(config, ctrl.Options{
		Scheme: f.c.Scheme(), Metrics: metricsserver.Options{BindAddress: "0"},
		Controller: ctrlconfig.Controller{SkipNameValidation: new(true)},
	})
	f.must(err)
	r := &workload.Reconciler{Client: m.GetClient(), Direct: m.GetAPIReader(), Recorder: m.GetEventRecorder("test"), Clock: f.clock}
	f.must(r.SetupForTenants(m))
	var running sync.WaitGroup
	running.Go(func() { _ = m.Start(f.Context()) }) // A failure makes the test time out.
	f.Cleanup(running.Wait)
}

func (f *sizerFixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *sizerFixture) apply(manifests string) { f.applyIn(plan.Namespace(f.tc), manifests) }

func (f *sizerFixture) applyIn(namespace, manifests string) {
	f.Helper()
	for document := range strings.SplitSeq(manifests, "\n---\n") {
		object := &unstructured.Unstructured{}
		f.must(yaml.Unmarshal([]byte(document), &object.Object))
		object.SetNamespace(namespace)
		f.must(f.c.Apply(f.Context(), client.ApplyConfigurationFromUnstructured(object), client.FieldOwner("test"), client.ForceOwnership))
	}
}

func (f *sizerFixture) statefulSet() *appsv1.StatefulSet {
	labels := plan.Labels(f.tc)
	labels[v1alpha1.ComponentLabel] = plan.Etcd
	return &appsv1.StatefulSet{
		Namespace: plan.Namespace(f.tc), Name: plan.Etcd, UID: "etcd", Labels: labels,
		Spec: appsv1.StatefulSetSpec{
			Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: corev1.PodSpec{
				Containers: []corev1.Container{{Name: plan.Etcd, Image: "example.org/etcd", Resources: plan.PresetSize(plan.Etcd).Requirements()}},
			}},
		},
	}
}

// start stores the sizes, creates the StatefulSet and runs its pod.
func (f *sizerFixture) start() *corev1.Pod {
	f.Helper()
	f.reconcile()
	f.must(f.c.Create(f.Context(), f.statefulSet()))
	return f.run(f.awaitPod(nil))
}

func (f *sizerFixture) decide(requests, limit string) {
	f.Helper()
	f.tc.Spec.Sizing.Etcd = &v1alpha1.EtcdSizing{Resources: v1alpha1.Resources{
		Requests: v1alpha1.Amounts{Memory: new(resource.MustParse(requests))}, Limits: v1alpha1.Amounts{Memory: new(resource.MustParse(limit))},
	}}
	f.must(f.c.Update(f.Context(), f.tc))
}

// quota sets a quota of limits.memory and waits until the quota controller has counted.
func (f *sizerFixture) quota(hard string) {
	f.Helper()
	f.apply(`{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {limits.memory: ` + hard + `}}}`)
	f.eventually("the quota has a status", func() bool {
		var q corev1.ResourceQuota
		f.must(f.c.Get(f.Context(), client.ObjectKey{Namespace: plan.Namespace(f.tc), Name: "q"}, &q))
		return len(q.Status.Used) > 0 && q.Status.Hard.Name(corev1.ResourceLimitsMemory, resource.BinarySI).String() == hard
	})
}

func (f *sizerFixture) reconcile() reconcile.Result {
	result, err := f.sizer.Reconcile(f.Context(), reconcile.Request{NamespacedName: client.ObjectKeyFromObject(f.tc)})
	if err != nil {
		f.Log(err) // the controller would retry
	}
	return result
}

func (f *sizerFixture) eventually(what string, done func() bool) {
	f.Helper()
	for deadline := time.Now().Add(2 * time.Minute); !done(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			f.Fatalf("timed out waiting until %s; state %+v", what, f.state())
		}
	}
}

// reconcileUntil lets a second pass on the Sizer's clock with each reconcile.
func (f *sizerFixture) reconcileUntil(what string, done func() bool) {
	f.Helper()
	f.eventually(what, func() bool {
		f.clock.advance(time.Second)
		f.reconcile()
		return done()
	})
}

func (f *sizerFixture) state() plan.SizingState {
	f.Helper()
	state, err := State(f.Context(), f.c, "", f.tc)
	f.must(err)
	return state
}

// pod returns etcd-0; an empty pod if there is none.
func (f *sizerFixture) pod() *corev1.Pod {
	f.Helper()
	pod := &corev1.Pod{}
	f.must(client.IgnoreNotFound(f.c.Get(f.Context(), client.ObjectKey{Namespace: plan.Namespace(f.tc), Name: "etcd-0"}, pod)))
	return pod
}

// awaitPod waits for a pod other than old.
func (f *sizerFixture) awaitPod(old *corev1.Pod) (pod *corev1.Pod) {
	f.Helper()
	f.eventually("there is a new pod", func() bool {
		pod = f.pod()
		return pod.UID != "" && (old == nil || pod.UID != old.UID)
	})
	return pod
}

func (f *sizerFixture) lose(pod *corev1.Pod) {
	f.Helper()
	f.must(f.c.Delete(f.Context(), pod, client.GracePeriodSeconds(0)))
}

// run binds the pod and reports its container as running.
func (f *sizerFixture) run(pod *corev1.Pod) *corev1.Pod {
	f.Helper()
	f.must(f.c.SubResource("binding").Create(f.Context(), pod, &corev1.Binding{Target: corev1.ObjectReference{Name: "node"}}))
	return f.report(corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}, corev1.ConditionTrue)
}

func (f *sizerFixture) crashLoop() {
	f.Helper()
	f.report(corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}, corev1.ConditionFalse)
}

func (f *sizerFixture) report(state corev1.ContainerState, ready corev1.ConditionStatus) *corev1.Pod {
	f.Helper()
	pod := f.pod()
	before := pod.DeepCopy()
	pod.Status.Phase = corev1.PodRunning
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: ready, LastTransitionTime: metav1.NewTime(f.clock.Now())}}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: plan.Etcd, State: state, Resources: &pod.Spec.Containers[0].Resources}}
	f.must(f.c.Status().Patch(f.Context(), pod, client.MergeFrom(before)))
	return pod
}

func memoryLimitOf(pod *corev1.Pod) string {
	if len(pod.Spec.Containers) == 0 {
		return ""
	}
	return pod.Spec.Containers[0].Resources.Limits.Memory().String()
}

// awaitNewPodsGet waits until admission gives a new pod the memory limit.
func (f *sizerFixture) awaitNewPodsGet(limit string) {
	f.Helper()
	r := podresize.Replacement{Owner: f.statefulSet(), Container: plan.Etcd, SizedByAdmission: true}
	f.eventually("new pods get "+limit, func() bool {
		size, err := podresize.AdmittedSize(f.Context(), f.c, r)
		return err == nil && size != nil && size.Limits.Memory().String() == limit
	})
}

// mustKeep fails if the pod is deleted in two minutes of the Sizer's clock, or by the EtcdCluster's controller right after.
func (f *sizerFixture) mustKeep(pod *corev1.Pod) {
	f.Helper()
	for range 8 {
		f.reconcile()
		f.clock.advance(15 * time.Second)
	}
	if etcdset.ReadPod(f.pod()).NeedsResize {
		time.Sleep(time.Second) // That controller reports nothing when it keeps a pod without a Spec.
	}
	if now := f.pod(); now.UID != pod.UID || now.DeletionTimestamp != nil {
		f.Fatalf("the pod was deleted; state %+v", f.state())
	}
}

func (f *sizerFixture) refusedFor(cause string) func() bool {
	return func() bool { return strings.Contains(strings.Join(f.state().Refused, "; "), cause) }
}
