package plan

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// releasedWorld is a working tenant as the first release left it, with the templates that this release rendered.
func releasedWorld(t *testing.T, name string) (*world, map[string]corev1.PodTemplateSpec) {
	t.Helper()
	raw, err := os.ReadFile("testdata/released/" + name + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	var golden struct {
		Spec      v1alpha1.TenantClusterSpec
		Config    Config
		Templates map[string]corev1.PodTemplateSpec
	}
	if err := yaml.UnmarshalStrict(raw, &golden); err != nil {
		t.Fatal(err)
	}
	w := newWorld()
	w.o.Tenant.Spec, w.c = golden.Spec, golden.Config
	w.run()
	w.o.Tenant.Status.Initialization.ControlPlaneInitialized = true
	for i, pod := range w.o.Pods {
		w.o.Pods[i].Hash = golden.Templates[pod.Component].Annotations[HashAnnotation]
		d := w.o.Deployments[pod.Component]
		d.Hash = w.o.Pods[i].Hash
		w.o.Deployments[pod.Component] = d
	}
	etcd := golden.Templates[Etcd]
	w.o.EtcdHash = etcd.Annotations[HashAnnotation]
	w.o.Etcd = StatefulSet{Version: etcd.Annotations[VersionAnnotation], StartDigest: StartDigest(etcd.Spec)}
	return w, golden.Templates
}

func templatesOf(p Plan) map[string]corev1.PodTemplateSpec {
	all := map[string]corev1.PodTemplateSpec{}
	for _, o := range p.Objects {
		switch o := o.(type) {
		case *appsv1.StatefulSet:
			all[o.Name] = o.Spec.Template
		case *appsv1.Deployment:
			all[o.Name] = o.Spec.Template
		}
	}
	return all
}

// fail makes all pods of a component unready, and has been so for the given time.
func (w *world) fail(component string, lasting time.Duration, state Pod) {
	for i, pod := range w.o.Pods {
		if pod.Component == component {
			state.Name, state.Component, state.Hash, state.Since = pod.Name, component, pod.Hash, w.o.Now.Add(-lasting)
			w.o.Pods[i] = state
		}
	}
}

func crashing(reason string, code int32) Pod {
	return Pod{Waiting: "CrashLoopBackOff", Restarts: 5, LastExit: Exit{Reason: reason, Code: code, StartedAt: start}}
}

func TestUpgradeKeepsReleasedTemplates(t *testing.T) {
	for name, test := range map[string]struct {
		change  func(*world)
		updated []string
	}{
		"nothing else changes": {change: func(*world) {}},
		"new operator settings": {change: func(w *world) {
			w.c.OmitUserIDs, w.c.PullSecrets = true, []types.NamespacedName{{Namespace: "system", Name: "registry"}}
			if w.c.Images.Exact != nil {
				w.c.Images.Exact["kube-apiserver@v1.36.3"] = "example.org/kube-apiserver:1"
			}
		}},
		"etcd.version is dropped by a replace": {change: func(w *world) { w.o.Tenant.Spec.Etcd.Version = "" }},
		"more replicas":                        {change: func(w *world) { *w.o.Tenant.Spec.Replicas++ }},
		"workloads are deleted, pods stay": {change: func(w *world) {
			w.o.EtcdHash, w.o.Etcd = "", StatefulSet{}
			delete(w.o.Deployments, Scheduler)
		}},
		"a brief crash loop": {change: func(w *world) { w.fail(APIServer, time.Minute, crashing("Error", 1)) }},
		"slow for an hour":   {change: func(w *world) { w.fail(Etcd, time.Hour, Pod{Running: true}) }},
		"a long OOM loop":    {change: func(w *world) { w.fail(Etcd, time.Hour, crashing("OOMKilled", 137)) }},
		"a dependency is out": {change: func(w *world) {
			w.fail(Etcd, time.Hour, Pod{Waiting: "Unschedulable"})
			w.fail(APIServer, time.Hour, crashing("Error", 1))
		}},
		"a flag changes": {updated: []string{Scheduler}, change: func(w *world) {
			w.o.Tenant.Spec.Scheduler.ExtraArgs = []v1alpha1.Arg{{Name: "v", Value: "2"}}
		}},
		"a restart is requested": {updated: []string{APIServer}, change: func(w *world) {
			w.o.Tenant.Spec.Sizing.APIServer = &v1alpha1.ComponentSizing{RestartedAt: &metav1.Time{Time: start}}
		}},
		"it never started": {updated: []string{APIServer}, change: func(w *world) {
			w.o.Tenant.Status.Initialization.ControlPlaneInitialized = false
			w.fail(APIServer, time.Second, crashing("Error", 255))
		}},
		"it no longer starts": {updated: []string{APIServer}, change: func(w *world) {
			w.fail(APIServer, outageBeforeUpgrade, crashing("Error", 255))
		}},
	} {
		for _, tenant := range []string{"minimal", "tuned"} {
			t.Run(name+"/"+tenant, func(t *testing.T) {
				w, released := releasedWorld(t, tenant)
				test.change(w)
				checkTemplates(t, Decide(w.o, w.c), released, test.updated)
			})
		}
	}
}

func checkTemplates(t *testing.T, p Plan, released map[string]corev1.PodTemplateSpec, updated []string) {
	t.Helper()
	if p.Preflight != nil {
		t.Errorf("unexpected preflight %s", p.Preflight.Pod.Name)
	}
	for _, component := range Components {
		got, rendered := templatesOf(p)[component]
		switch {
		case !rendered:
			t.Errorf("%s is not rendered", component)
		case slices.Contains(updated, component):
			if got.Spec.Containers[0].ReadinessProbe.TimeoutSeconds != probeTimeout {
				t.Errorf("%s did not get the latest revision", component)
			}
		case component == Etcd:
			checkAdoptedEtcd(t, got, released[Etcd])
		case !equality.Semantic.DeepEqual(got, released[component]):
			t.Errorf("%s would be restarted: got\n%+v\nreleased\n%+v", component, got, released[component])
		}
	}
}

// checkAdoptedEtcd allows only the protection against an empty start, which must not change the hash that restarts pods.
func checkAdoptedEtcd(t *testing.T, got, released corev1.PodTemplateSpec) {
	t.Helper()
	checkProtected(t, got)
	got, want := *got.DeepCopy(), *released.DeepCopy()
	for _, c := range []*corev1.Container{&got.Spec.Containers[0], &want.Spec.Containers[0]} {
		c.EnvFrom, c.TerminationMessagePolicy = nil, ""
		c.Args = slices.DeleteFunc(c.Args, func(arg string) bool {
			return strings.HasPrefix(arg, "--initial-cluster=") || strings.HasPrefix(arg, "--initial-cluster-state=")
		})
	}
	if !equality.Semantic.DeepEqual(got, want) {
		t.Errorf("etcd would be restarted: got\n%+v\nreleased\n%+v", got, want)
	}
}

func checkProtected(t *testing.T, pods corev1.PodTemplateSpec) {
	t.Helper()
	c := pods.Spec.Containers[0]
	if !slices.Contains(c.Args, "--initial-cluster=$(INITIAL_CLUSTER)") || len(c.EnvFrom) != 2 ||
		strings.Contains(strings.Join(c.Args, " "), "--initial-cluster-state") {
		t.Errorf("an empty member could start with %v and %v", c.Args, c.EnvFrom)
	}
}

// The hash is that of a tenant with three members, as the second release rendered it.
func TestUpgradeKeepsEtcdOfTheSecondRelease(t *testing.T) {
	const released = "558f5247dff35472"
	w := newWorld()
	w.o.Tenant.Spec.Etcd.Members = 3
	w.run()
	w.o.EtcdHash = released
	for _, w.o.Tenant.Spec.Etcd.Members = range []int32{3, 5, 1} {
		pods := templatesOf(Decide(w.o, w.c))[Etcd]
		checkProtected(t, pods)
		if got := pods.Annotations[HashAnnotation]; got != released {
			t.Errorf("with %d members the hash is %s, which restarts etcd", w.o.Tenant.Spec.Etcd.Members, got)
		}
	}
}

func TestOnlyTheAPIServerGetsACapability(t *testing.T) {
	w := newWorld()
	w.run()
	for component, pods := range templatesOf(Decide(w.o, w.c)) {
		var want []corev1.Capability
		if component == APIServer {
			want = []corev1.Capability{"NET_BIND_SERVICE"}
		}
		if got := pods.Spec.Containers[0].SecurityContext.Capabilities.Add; !slices.Equal(got, want) {
			t.Errorf("%s adds %v, want %v", component, got, want)
		}
	}
}

func TestUserIDsCanBeLeftToThePlatform(t *testing.T) {
	w := newWorld()
	w.c.OmitUserIDs = true
	w.run()
	for component, pods := range templatesOf(Decide(w.o, w.c)) {
		if s := pods.Spec.SecurityContext; s.RunAsUser != nil || s.RunAsGroup != nil || s.FSGroup != nil || !*s.RunAsNonRoot {
			t.Errorf("%s has %v", component, s)
		}
	}
}
