package plan

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/versions"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// upgradeWorld executes plans as the controller, the workload controllers and the kubelet would. Like the controller,
// it carries nothing from one reconcile to the next but the objects.
type upgradeWorld struct {
	*world
	t        *testing.T
	deployed map[string]corev1.PodTemplateSpec
	running  map[string]corev1.PodTemplateSpec
	plan     Plan

	findings   []v1alpha1.UpgradeBlocker
	checkPod   func(*corev1.Pod) Pod // how a check pod ends
	stuck      string                // pods of this image never start
	rollouts   []string              // "<component> <image tag>"
	phases     []v1alpha1.UpgradePhase
	inspection int
}

func newUpgradeWorld(t *testing.T, version string, change ...func(*v1alpha1.TenantClusterSpec)) *upgradeWorld {
	w := newWorld()
	w.o.Tenant.Spec.Version = version
	for _, f := range change {
		f(&w.o.Tenant.Spec)
	}
	w.run()
	templates := map[string]corev1.PodTemplateSpec{}
	for _, component := range Components {
		templates[component], _ = template(w.o, w.c, component)
	}
	return upgradeWorldOf(t, w, templates)
}

func upgradeWorldOf(t *testing.T, w *world, templates map[string]corev1.PodTemplateSpec) *upgradeWorld {
	u := &upgradeWorld{
		world: w, t: t, deployed: templates, running: map[string]corev1.PodTemplateSpec{},
		checkPod: func(*corev1.Pod) Pod { return Pod{Completed: true, Finished: true} },
	}
	maps.Copy(u.running, templates)
	u.runUntilQuiet()
	if !tenant.IsTrue(u.status().Conditions, v1alpha1.ReadyCondition) || u.status().Upgrade != nil || len(u.rollouts) > 0 {
		t.Fatalf("the tenant does not start at rest: %+v, rollouts %v", u.status(), u.rollouts)
	}
	return u
}

func (w *upgradeWorld) spec() *v1alpha1.TenantClusterSpec    { return &w.o.Tenant.Spec }
func (w *upgradeWorld) status() v1alpha1.TenantClusterStatus { return w.o.Tenant.Status }

func templateHash(t corev1.PodTemplateSpec) string    { return t.Annotations[HashAnnotation] }
func templateVersion(t corev1.PodTemplateSpec) string { return t.Annotations[VersionAnnotation] }

func (w *upgradeWorld) observe() Observed {
	o := w.o
	o.Pods, o.Deployments, o.Upgrade.Images = nil, map[string]Deployment{}, map[string]string{}
	for _, component := range Components {
		deployed, running, n := w.deployed[component], w.running[component], PodCount(o.Tenant, component)
		o.Upgrade.Images[component] = deployed.Spec.Containers[0].Image
		for i := range n {
			o.Pods = append(o.Pods, Pod{
				Name: fmt.Sprintf("%s-%d", component, i), Component: component, Hash: templateHash(running), Running: true, Ready: true,
			})
			o.Upgrade.Pods = append(o.Upgrade.Pods, VersionedPod{Component: component, Version: templateVersion(running), Ready: true})
		}
		d := Deployment{
			Version: templateVersion(deployed), Hash: templateHash(deployed), Replicas: n, Updated: n, Ready: n, Total: n, Current: true,
		}
		if templateHash(deployed) != templateHash(running) {
			d.Updated, d.Total = 1, n+1
		}
		if deployed.Spec.Containers[0].Image == w.stuck {
			o.Pods = append(o.Pods, Pod{Name: component + "-surge", Component: component, Waiting: "ErrImagePull"})
		}
		o.Deployments[component] = d
	}
	etcd := w.deployed[Etcd]
	o.EtcdHash, o.Etcd = templateHash(etcd), StatefulSet{Version: templateVersion(etcd), StartDigest: StartDigest(etcd.Spec)}
	if UpgradeNeeds(o, w.c).Inspect {
		o.Upgrade.Inspected, o.Upgrade.Findings = true, w.findings
		w.inspection++
	}
	return o
}

// step reconciles once. A template that was applied in the previous step reaches the pods in this one.
func (w *upgradeWorld) step() {
	w.o.Now = w.o.Now.Add(2 * time.Second)
	w.plan = Decide(w.observe(), w.c)
	w.o.Tenant.Status = w.plan.Status
	if u := w.plan.Status.Upgrade; u != nil && (len(w.phases) == 0 || w.phases[len(w.phases)-1] != u.Phase) {
		w.phases = append(w.phases, u.Phase)
	}
	w.replacePods()
	w.runCheckPods()
	applied := templatesOf(w.plan)
	for _, component := range Components {
		if pods, found := applied[component]; found && templateHash(pods) != templateHash(w.deployed[component]) {
			w.deployed[component] = pods
			image := pods.Spec.Containers[0].Image
			w.rollouts = append(w.rollouts, component+" "+image[strings.LastIndex(image, ":")+1:])
		}
	}
	w.checkSkew()
}

func (w *upgradeWorld) replacePods() {
	for component, pods := range w.deployed {
		if pods.Spec.Containers[0].Image != w.stuck && (component != Etcd || w.plan.Restart != nil) {
			w.running[component] = pods
		}
	}
}

func (w *upgradeWorld) runCheckPods() {
	if p := w.plan.Preflight; p != nil && p.Create {
		w.o.Preflights = []Pod{{Name: p.Pod.Name, Completed: true}}
	}
	for _, pod := range w.plan.Upgrade.CheckPods {
		state := w.checkPod(pod)
		state.Name, state.Component, state.Since = pod.Name, pod.Labels[UpgradeCheckLabel], w.o.Now
		w.o.Upgrade.CheckPods = append(w.o.Upgrade.CheckPods, state)
	}
	w.o.Upgrade.CheckPods = slices.DeleteFunc(w.o.Upgrade.CheckPods, func(p Pod) bool {
		return slices.ContainsFunc(w.plan.Unwanted, func(o metav1.Object) bool { return o.GetName() == p.Name })
	})
}

// checkSkew enforces Kubernetes' version skew policy on all pods that may exist at this moment.
func (w *upgradeWorld) checkSkew() {
	minors := func(components ...string) (all []int) {
		for _, c := range components {
			all = append(all, versions.Minor(templateVersion(w.deployed[c])), versions.Minor(templateVersion(w.running[c])))
		}
		return all
	}
	servers, clients := minors(APIServer), minors(ControllerManager, Scheduler)
	if slices.Max(servers)-slices.Min(clients) > 1 || slices.Max(clients) > slices.Min(servers) || servers[0] < servers[1] {
		w.t.Fatalf("version skew: API servers %v, their clients %v, after %v", servers, clients, w.rollouts)
	}
}

// settle reconciles until nothing changes, lets the grace periods of the checks pass, and does so again.
func (w *upgradeWorld) settle() {
	w.t.Helper()
	w.runUntilQuiet()
	w.o.Now = w.o.Now.Add(time.Minute)
	w.runUntilQuiet()
}

func (w *upgradeWorld) runUntilQuiet() {
	w.t.Helper()
	for range 45 {
		before, running, rollouts := w.status(), maps.Clone(w.running), len(w.rollouts)
		w.step()
		if equality.Semantic.DeepEqual(before, w.status()) && equality.Semantic.DeepEqual(running, w.running) &&
			len(w.rollouts) == rollouts && w.plan.Preflight == nil && len(w.plan.Upgrade.CheckPods) == 0 {
			return
		}
	}
	w.t.Fatalf("the tenant does not come to rest: %+v, rollouts %v", w.status().Upgrade, w.rollouts)
}

func (w *upgradeWorld) runUntil(phase v1alpha1.UpgradePhase) {
	w.t.Helper()
	for range 45 {
		if w.step(); w.status().Upgrade != nil && w.status().Upgrade.Phase == phase {
			return
		}
	}
	w.t.Fatalf("phase %s was not reached: %+v", phase, w.status().Upgrade)
}

// wantRollouts settles, and compares the rollouts since the last call.
func (w *upgradeWorld) wantRollouts(want ...string) {
	w.t.Helper()
	if w.settle(); !slices.Equal(w.rollouts, want) {
		w.t.Fatalf("rollouts = %q, want %q; status.upgrade: %+v", w.rollouts, want, w.status().Upgrade)
	}
	w.rollouts = nil
}

func (w *upgradeWorld) wantCondition(conditionType, reason, text string) {
	w.t.Helper()
	c := tenant.FindCondition(w.status().Conditions, conditionType)
	if c == nil || c.Status != metav1.ConditionTrue || c.Reason != reason || !strings.Contains(c.Message, text) {
		w.t.Fatalf("%s = %+v, want reason %s and %q; status.upgrade: %+v", conditionType, c, reason, text, w.status().Upgrade)
	}
}

func (w *upgradeWorld) wantCompleted(version string) {
	w.t.Helper()
	s := w.status()
	if s.Upgrade.Phase != v1alpha1.UpgradeCompleted || s.Version != version || len(w.o.Upgrade.CheckPods) > 0 ||
		tenant.FindCondition(s.Conditions, v1alpha1.ReconcilingCondition) != nil || !tenant.IsTrue(s.Conditions, v1alpha1.ReadyCondition) {
		w.t.Fatalf("not at rest on %s: %+v, %+v", version, s.Upgrade, s.Conditions)
	}
}

func (w *upgradeWorld) plannedAPIServers() int32 {
	for _, o := range w.plan.Objects {
		if d, ok := o.(*appsv1.Deployment); ok && d.Name == APIServer {
			return *d.Spec.Replicas
		}
	}
	return 0
}

func kubernetesRollouts(versions ...string) (all []string) {
	for _, v := range versions {
		all = append(all, APIServer+" "+v, ControllerManager+" "+v, Scheduler+" "+v)
	}
	return all
}
