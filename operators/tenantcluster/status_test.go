package tenantcluster

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/workload"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// statusFixture runs the plan and the status writer against a real API server. No pod can run there, so it supplies the
// observations.
type statusFixture struct {
	t        *testing.T
	r        *Reconciler
	clock    *clocktesting.FakeClock
	recorder *events.FakeRecorder
	observed plan.Observed
}

func newStatusFixture(t *testing.T) *statusFixture {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	if err != nil {
		t.Fatal(err)
	}
	tc := &v1alpha1.TenantCluster{Namespace: "default", Name: "one"}
	manifest := []byte(`{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: one},
  spec: {version: v1.36.3}}`)
	if err := c.Patch(t.Context(), tc, client.RawPatch(types.ApplyPatchType, manifest), client.FieldOwner("test")); err != nil {
		t.Fatal(err)
	}
	f := &statusFixture{t: t, clock: clocktesting.NewFakeClock(time.Now()), recorder: events.NewFakeRecorder(100)}
	f.r = &Reconciler{Client: c, Clock: f.clock, Recorder: f.recorder}
	f.r.Config.Images.Repository = "registry.k8s.io"
	f.observed = plan.Observed{
		Now: f.clock.Now(), Tenant: tc, Address: "10.0.0.7", Sized: true,
		Credentials: map[string]plan.Credential{}, Deployments: map[string]plan.Deployment{},
	}
	return f
}

func (f *statusFixture) changeSpec(spec string) {
	f.t.Helper()
	patch := client.RawPatch(types.MergePatchType, []byte(`{"spec":`+spec+`}`))
	if err := f.r.Client.Patch(f.t.Context(), f.observed.Tenant, patch); err != nil {
		f.t.Fatal(err)
	}
}

// converge makes everything that the plan wants exist and be healthy. Components start one after another.
func (f *statusFixture) converge() {
	o := &f.observed
	for range len(plan.Components) + 1 {
		p := plan.Decide(*o, f.r.Config)
		for _, r := range p.Issue {
			o.Credentials[r.Name] = plan.Credential{Request: r.Key(), Digest: r.Name, NotBefore: o.Now, NotAfter: o.Now.Add(r.Validity)}
		}
		o.Pods = nil
		for _, object := range p.Objects {
			switch w := object.(type) {
			case *appsv1.StatefulSet:
				o.EtcdHash = w.Spec.Template.Annotations[plan.HashAnnotation]
				o.Etcd = plan.StatefulSet{
					Version: w.Spec.Template.Annotations[plan.VersionAnnotation], StartDigest: plan.StartDigest(w.Spec.Template.Spec),
				}
				f.runPods(w.Name, *w.Spec.Replicas, w.Spec.Template)
			case *appsv1.Deployment:
				n := *w.Spec.Replicas
				w.Status = appsv1.DeploymentStatus{Replicas: n, UpdatedReplicas: n, ReadyReplicas: n}
				o.Deployments[w.Name] = workload.ReadDeployment(*w)
				f.runPods(w.Name, n, w.Spec.Template)
			}
		}
	}
	o.Function = plan.Function{Asked: true, Members: []plan.Member{{Pod: "etcd-0", Healthy: true, Leader: true}}}
}

func (f *statusFixture) runPods(component string, n int32, template corev1.PodTemplateSpec) {
	for i := range n {
		f.observed.Pods = append(f.observed.Pods, plan.Pod{
			Name: fmt.Sprint(component, "-", i), Component: component, Hash: template.Annotations[plan.HashAnnotation],
			Running: true, Ready: true,
		})
	}
}

// expect reconciles and compares the stored status, written as "observedGeneration Type=Status@generation...", and the
// reasons of the events. A second reconcile must change nothing.
func (f *statusFixture) expect(step string, actErr error, wantStatus, wantEvents string) {
	f.t.Helper()
	tc := f.observed.Tenant
	var versions [2]string
	for i := range versions {
		f.clock.Step(time.Minute)
		if err := f.r.report(f.t.Context(), tc, plan.Decide(f.observed, f.r.Config), actErr); err != nil {
			f.t.Fatalf("%s: %v", step, err)
		}
		versions[i] = tc.ResourceVersion
	}
	if versions[0] != versions[1] {
		f.t.Errorf("%s: an unchanged status was written again", step)
	}
	conditionstest.Check(f.t, tc)
	got := fmt.Sprint(tc.Status.ObservedGeneration)
	for _, conditionType := range []string{"Ready", "Reconciling", "Stalled"} {
		if c := apimeta.FindStatusCondition(tc.Status.Conditions, conditionType); c != nil {
			got += fmt.Sprintf(" %s=%s@%d", c.Type, c.Status, c.ObservedGeneration)
		}
	}
	var reasons []string
	for len(f.recorder.Events) > 0 {
		reasons = append(reasons, strings.Fields(<-f.recorder.Events)[1])
	}
	if got != wantStatus || strings.Join(reasons, " ") != wantEvents {
		f.t.Errorf("%s: got %q and events %v, want %q and [%s]\n%v", step, got, reasons, wantStatus, wantEvents, tc.Status.Conditions)
	}
}

func TestStatusThroughATenantsLife(t *testing.T) {
	f := newStatusFixture(t)
	tc := f.observed.Tenant
	f.expect("creating", nil, "1 Ready=False@1 Reconciling=True@1", "Issuing")
	f.converge()
	f.expect("ready", nil, "1 Ready=True@1", "Usable")

	for _, conditionType := range []string{"Stalled", "Reconciling"} {
		apimeta.SetStatusCondition(&tc.Status.Conditions, metav1.Condition{Type: conditionType, Status: "False", Reason: "Done"})
	}
	if err := f.r.Client.Status().Update(t.Context(), tc); err != nil {
		t.Fatal(err)
	}
	f.expect("status stored by an earlier version", nil, "1 Ready=True@1", "")

	f.changeSpec(`{"apiServer":{"extraArgs":[{"name":"event-ttl","value":"2h"}]}}`)
	f.expect("new template not observed yet", nil, "1 Ready=True@1 Reconciling=True@2", "")
	f.converge()
	d := f.observed.Deployments[plan.APIServer]
	d.Total++
	f.observed.Deployments[plan.APIServer] = d
	f.expect("rolling out", nil, "1 Ready=True@1 Reconciling=True@2", "")
	f.observed.Pods = append(f.observed.Pods, plan.Pod{Name: "new", Component: plan.APIServer, Waiting: "ErrImagePull"})
	f.expect("rollout stalls", nil, "2 Ready=False@2 Stalled=True@2", "ImagePullFailed ImagePullFailed")
	if !plan.Serving(tc.Status.Conditions) {
		t.Error("a stalled tenant whose old pods still run must count as serving")
	}
	f.converge()
	f.expect("rolled out", nil, "2 Ready=True@2", "Usable NotStalled")

	f.changeSpec(`{"certificates":{"renewBefore":"24h"}}`)
	f.expect("write fails", errors.New("100%s timeout"), "2 Ready=True@2 Reconciling=True@3", "")
	f.expect("write is refused", errors.New("exceeded quota"), "3 Ready=False@3 Stalled=True@3", "ObjectRefused ObjectRefused")
	stale := tc.DeepCopy()
	f.expect("write succeeds", nil, "3 Ready=True@3", "Usable NotStalled")

	err := f.r.report(t.Context(), stale, plan.Decide(f.observed, f.r.Config), nil)
	if !apierrors.IsConflict(err) || len(f.recorder.Events) > 0 {
		t.Errorf("a stale read gave %v and %d events, want a conflict and none", err, len(f.recorder.Events))
	}
}

func TestEventsFitTheLimitOfTheAPIServer(t *testing.T) {
	recorder := events.NewFakeRecorder(2)
	r, before, after := &Reconciler{Recorder: recorder}, &v1alpha1.TenantCluster{}, &v1alpha1.TenantCluster{}
	after.Status.Conditions = []metav1.Condition{
		{Type: v1alpha1.ReadyCondition, Status: metav1.ConditionFalse, Reason: "Long", Message: strings.Repeat("x", 2000)},
		{Type: v1alpha1.StalledCondition, Status: metav1.ConditionTrue, Reason: "Long", Message: strings.Repeat("x", 2000)},
	}
	r.emitReadyEvent(before, after)
	r.emitStalledEvent(before, after)
	for range 2 {
		if note := strings.Fields(<-recorder.Events)[2]; len(note) > 1024 {
			t.Errorf("the note has %d bytes, so the API server would reject the event", len(note))
		}
	}
}
