package tenantcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/tenantbundle"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/secrets"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

var errKilled = errors.New("the operator was killed")

// rotationFixture reconciles a tenant on a real API server. No pod can run there, so it stands in for the workload
// controllers and the kubelet. Its pods read their Secrets once, which is the worst case.
type rotationFixture struct {
	t     *testing.T
	c     client.WithWatch
	r     *Reconciler
	clock *clocktesting.FakeClock
	tc    *v1alpha1.TenantCluster
	pods  map[string]startedPod
	// kills makes reconciles end after a varying number of writes to Secrets; writesLeft counts them down.
	kills      bool
	rounds     int
	writesLeft int
	// check runs after every round.
	check func()
}

type startedPod struct {
	component, hash string
	files           tenantbundle.Secrets // by volume
}

func newRotationFixture(t *testing.T, c client.WithWatch, name, spec string) *rotationFixture {
	f := &rotationFixture{
		t: t, c: c, clock: clocktesting.NewFakeClock(time.Now()), pods: map[string]startedPod{}, check: func() {},
		tc: &v1alpha1.TenantCluster{Namespace: "default", Name: name},
	}
	f.r = &Reconciler{Client: f.killable(), Direct: c, Clock: f.clock, Recorder: &events.FakeRecorder{}}
	f.r.Config = plan.Config{Images: plan.Images{Repository: "registry.k8s.io"}, SizeInTemplate: true}
	manifest := fmt.Appendf(nil, "{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: %s}, spec: %s}", name, spec)
	f.must(c.Patch(t.Context(), f.tc, client.RawPatch(types.ApplyPatchType, manifest), client.FieldOwner("test")))
	return f
}

func (f *rotationFixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *rotationFixture) killable() client.Client {
	write := func(o any, do func() error) error {
		if f.writesLeft == 0 {
			return errKilled
		}
		if _, isSecret := o.(*corev1.Secret); isSecret {
			f.writesLeft--
		}
		return do()
	}
	return interceptor.NewClient(f.c, interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
			return write(o, func() error { return c.Create(ctx, o, options...) })
		},
		Update: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.UpdateOption) error {
			return write(o, func() error { return c.Update(ctx, o, options...) })
		},
		Delete: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.DeleteOption) error {
			return write(o, func() error { return c.Delete(ctx, o, options...) })
		},
	})
}

func (f *rotationFixture) changeSpec(spec string) {
	f.t.Helper()
	f.must(f.c.Patch(f.t.Context(), f.tc, client.RawPatch(types.MergePatchType, []byte(`{"spec":`+spec+`}`))))
}

// until runs rounds until the condition holds.
func (f *rotationFixture) until(what string, holds func() bool) {
	f.t.Helper()
	for range 120 {
		if f.round(); holds() {
			return
		}
	}
	f.t.Fatalf("never reached %s; rotations: %+v; conditions: %+v", what, f.tc.Status.Rotations, f.tc.Status.Conditions)
}

func (f *rotationFixture) round() {
	f.t.Helper()
	f.rounds, f.writesLeft = f.rounds+1, -1
	if f.kills {
		f.writesLeft = []int{1, 2, 3, 5, -1}[f.rounds%5]
	}
	if err := f.reconcile(f.t.Context()); !errors.Is(err, errKilled) {
		f.must(err)
	}
	f.runWorkloads()
	f.check()
	f.clock.Step(10 * time.Second)
}

// reconcile is Reconcile without the probes of the tenant, which has no processes.
func (f *rotationFixture) reconcile(ctx context.Context) error {
	r, key := f.r, client.ObjectKeyFromObject(f.tc)
	f.tc = &v1alpha1.TenantCluster{}
	f.must(f.c.Get(ctx, key, f.tc))
	located := plan.Observed{Now: f.clock.Now(), Tenant: f.tc}
	if _, err := r.locate(ctx, &located); err != nil {
		return err
	}
	obs, err := r.beginObservation(ctx, located)
	f.must(err)
	for _, observe := range []observer{
		observeCredentials, r.observeNamespace, r.observeWorkloads, r.observeFileSources, observeRotation, r.observeEtcds,
	} {
		_, err := observe(ctx, obs)
		f.must(err)
	}
	obs.Function.Asked = obs.Deployments[plan.APIServer].Ready > 0
	obs.Function.Findings.Started, obs.Function.Findings.TrustCurrent = obs.Now, true
	for _, pod := range obs.Pods {
		if pod.Component == plan.Etcd {
			obs.Function.Members = append(obs.Function.Members, plan.Member{Pod: pod.Name, Healthy: true})
		}
	}
	p := plan.Decide(obs.Observed, r.Config) // It includes the steps that the controller of the EtcdCluster would take.
	p.EtcdClusters = []*v1alpha1.EtcdCluster{p.EtcdCluster}
	if p.Restart != nil {
		p.Unwanted = append(p.Unwanted, &corev1.Pod{Namespace: p.Namespace, Name: p.Restart.Pod})
	}
	if _, err := r.act(ctx, f.tc, obs.vault, p); err != nil {
		return err
	}
	return r.report(ctx, f.tc, p, nil)
}

// runWorkloads starts missing etcd members, and replaces one outdated pod of each Deployment.
func (f *rotationFixture) runWorkloads() {
	ctx, in := f.t.Context(), client.InNamespace(f.tc.Status.Namespace)
	sets, deployments, pods := appsv1.StatefulSetList{}, appsv1.DeploymentList{}, corev1.PodList{}
	f.must(errors.Join(f.c.List(ctx, &sets, in), f.c.List(ctx, &deployments, in), f.c.List(ctx, &pods, in)))
	for _, s := range sets.Items {
		for i := range *s.Spec.Replicas {
			name := fmt.Sprint(s.Name, "-", i)
			if !slices.ContainsFunc(pods.Items, func(p corev1.Pod) bool { return p.Name == name }) {
				f.startPod(name, s.Name, s.Spec.Template)
			}
		}
	}
	for i := range deployments.Items {
		f.rollOut(&deployments.Items[i])
	}
}

func (f *rotationFixture) rollOut(d *appsv1.Deployment) {
	n, hash := *d.Spec.Replicas, d.Spec.Template.Annotations[plan.HashAnnotation]
	status := appsv1.DeploymentStatus{ObservedGeneration: d.Generation, Replicas: n, ReadyReplicas: n}
	for i := range n {
		name := fmt.Sprint(d.Name, "-", i)
		if status.UpdatedReplicas++; f.pods[name].hash != hash {
			pod := &corev1.Pod{Namespace: d.Namespace, Name: name}
			f.must(client.IgnoreNotFound(f.c.Delete(f.t.Context(), pod)))
			f.startPod(name, d.Name, d.Spec.Template)
			break
		}
	}
	if d.Status.ObservedGeneration != status.ObservedGeneration || d.Status.UpdatedReplicas != status.UpdatedReplicas {
		d.Status = status
		f.must(f.c.Status().Update(f.t.Context(), d))
	}
}

func (f *rotationFixture) startPod(name, component string, template corev1.PodTemplateSpec) {
	started := startedPod{component: component, hash: template.Annotations[plan.HashAnnotation], files: tenantbundle.Secrets{}}
	for _, volume := range template.Spec.Volumes {
		if volume.Secret != nil {
			started.files[volume.Name] = f.secret(volume.Secret.SecretName).Data
		}
	}
	pod := &corev1.Pod{ObjectMeta: *template.ObjectMeta.DeepCopy(), Spec: *template.Spec.DeepCopy()}
	pod.Namespace, pod.Name = f.tc.Status.Namespace, name
	pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: "data"})
	f.must(f.c.Create(f.t.Context(), pod))
	pod.Status.Conditions = []corev1.PodCondition{
		{Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(f.clock.Now())},
	}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{
		{Name: pod.Spec.Containers[0].Name, Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
	}
	f.must(f.c.Status().Update(f.t.Context(), pod))
	f.pods[name] = started
}

func (f *rotationFixture) secret(name string) *corev1.Secret {
	f.t.Helper()
	s := &corev1.Secret{}
	f.must(f.c.Get(f.t.Context(), client.ObjectKey{Namespace: f.tc.Status.Namespace, Name: name}, s))
	return s
}

func (f *rotationFixture) keyring() *keyring.Keyring {
	f.t.Helper()
	k, err := keyring.Parse(f.secret(v1alpha1.KeyringSecret).Data)
	f.must(err)
	return k
}

// lose deletes Secrets as a lost meta cluster does, in spite of their finalizers.
func (f *rotationFixture) lose(names ...string) {
	f.t.Helper()
	for _, name := range names {
		f.must(secrets.Delete(f.t.Context(), f.r.Client, f.secret(name)))
	}
}

// reportDone stands in for the controller that works inside the tenant.
func (f *rotationFixture) reportDone(names ...v1alpha1.Credential) {
	f.t.Helper()
	progress := &corev1.ConfigMap{Data: map[string]string{}}
	progress.Namespace, progress.Name = f.tc.Status.Namespace, keyring.ProgressConfigMap
	for _, name := range names {
		raw, err := json.Marshal(keyring.Progress{Step: f.keyring().Rotation(name).Step(), Done: true})
		f.must(err)
		progress.Data[string(name)] = string(raw)
	}
	f.must(client.IgnoreNotFound(f.c.Delete(f.t.Context(), progress)))
	f.must(f.c.Create(f.t.Context(), progress))
}

func (f *rotationFixture) rotation(name v1alpha1.Credential) v1alpha1.RotationStatus {
	for _, s := range f.tc.Status.Rotations {
		if s.Name == name {
			return s
		}
	}
	return v1alpha1.RotationStatus{}
}

func (f *rotationFixture) reach(phase v1alpha1.RotationPhase, names ...v1alpha1.Credential) {
	f.t.Helper()
	f.until(fmt.Sprint(phase, " of ", names), func() bool {
		return !slices.ContainsFunc(names, func(name v1alpha1.Credential) bool { return f.rotation(name).Phase != phase })
	})
}
