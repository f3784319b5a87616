package plan

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
)

func TestRolloutWaitsForALoadBalancer(t *testing.T) {
	w := worldWithAPIGateway()
	spec := &w.o.Tenant.Spec
	spec.Expose.Rollout = &v1alpha1.ExposeRollout{MinReadySeconds: 120, ReadinessGates: []string{"example.org/registered"}}
	spec.APIServer.ExtraArgs = []v1alpha1.Arg{{Name: "shutdown-delay-duration", Value: "2m0.5s"}, {Name: "request-timeout", Value: "90s"}}
	seen := 0
	for _, object := range Decide(w.o, w.c).Objects {
		d, is := object.(*appsv1.Deployment)
		if !is {
			continue
		}
		pod := d.Spec.Template.Spec
		if seen++; (d.Spec.MinReadySeconds == 120) != (d.Name == APIServer) || (len(pod.ReadinessGates) == 1) != (d.Name == APIServer) {
			t.Errorf("%s has minReadySeconds %d and the gates %v", d.Name, d.Spec.MinReadySeconds, pod.ReadinessGates)
		}
		if grace := *pod.TerminationGracePeriodSeconds; d.Name == APIServer &&
			(grace != 121+25+90+15 || !slices.Contains(pod.Containers[1].Args, "--shutdown-wait-for-upstream=251s")) {
			t.Errorf("the grace period is %d, and the gateway has %q", grace, pod.Containers[1].Args)
		}
	}
	if seen != 3 {
		t.Errorf("%d Deployments are rendered", seen)
	}
}

func TestBothServicesAndRoutesAreConfigured(t *testing.T) {
	tc := newWorld().o.Tenant
	tc.Spec.Workers = &v1alpha1.Workers{}
	tc.Spec.Expose = v1alpha1.Expose{Type: v1alpha1.ExposeLoadBalancer, ExternalTrafficPolicy: "Local"}
	for _, s := range []*corev1.Service{expose.APIService(tc), expose.TunnelServiceObject(tc)} {
		if s.Spec.ExternalTrafficPolicy != corev1.ServiceExternalTrafficPolicyLocal {
			t.Errorf("Service %s has the policy %q", s.Name, s.Spec.ExternalTrafficPolicy)
		}
	}
	tc.Spec.Expose = v1alpha1.Expose{Type: v1alpha1.ExposeOpenShiftRoute, Hostname: "api.example.org"}
	steps, _ := expose.PlanRoutes(expose.Input{Tenant: tc})
	balanced := slices.DeleteFunc(steps.Routes, func(r expose.Route) bool {
		return r.Meta.Annotations["haproxy.router.openshift.io/balance"] != "roundrobin"
	})
	if len(balanced) != 2 {
		t.Errorf("only these routes are balanced: %v", balanced)
	}
}

func TestNewTunnelImageWaitsForAnUpgrade(t *testing.T) {
	w := newWorld()
	w.o.Tenant.Spec.Workers = &v1alpha1.Workers{}
	w.c.Images.Exact = map[string]string{TunnelServer + "@v1": "example.org/server:v1"}
	w.run()
	deployed := w.o.Deployments[APIServer]
	deployed.Hash, w.o.Upgrade.Images = hashes(t, w)[APIServer], map[string]string{TunnelServer: "example.org/server:v1"}
	w.o.Deployments[APIServer], w.o.Tenant.Status.Initialization.ControlPlaneInitialized = deployed, true
	w.c.Images.Exact[TunnelServer+"@v2"] = "example.org/server:v2"
	if hashes(t, w)[APIServer] != deployed.Hash || !slices.Contains(outdatedTemplates(w.o, w.c), APIServer) {
		t.Errorf("a new release restarts the API servers, or they are not among %v", outdatedTemplates(w.o, w.c))
	}
	w.o.latestTemplates = Components
	if hashes(t, w)[APIServer] == deployed.Hash {
		t.Error("an upgrade keeps the old image")
	}
	w.o.latestTemplates, w.o.Tenant.Spec.Workers.Konnectivity.ServerImage = nil, "example.org/server:v2"
	if hashes(t, w)[APIServer] == deployed.Hash {
		t.Error("the user's image is ignored")
	}
}

func TestOutdatedAddonTakesAnUpgrade(t *testing.T) {
	w := newUpgradeWorld(t, "v1.36.3")
	w.o.Tenant.Status.Workers = &v1alpha1.WorkersStatus{
		Addons: []v1alpha1.AddonStatus{{Name: CoreDNS, State: v1alpha1.AddonReady, Image: "dns:1", NextImage: "dns:2"}},
	}
	if got := outdatedTemplates(w.o, w.c); !slices.Equal(got, []string{CoreDNS}) {
		t.Fatalf("outdatedTemplates = %v", got)
	}
	versions := v1alpha1.UpgradeVersions{Kubernetes: w.status().Version, Etcd: w.status().Etcd.Version}
	w.o.Tenant.Status.Upgrade = &v1alpha1.UpgradeStatus{Phase: v1alpha1.UpgradeEtcd, From: versions, To: versions, PodTemplates: true}
	for _, step := range []struct {
		state v1alpha1.AddonState
		next  string
		want  v1alpha1.UpgradePhase
	}{
		{v1alpha1.AddonReady, "dns:2", v1alpha1.UpgradeAddons},
		{v1alpha1.AddonProgressing, "", v1alpha1.UpgradeAddons},
		{v1alpha1.AddonReady, "", v1alpha1.UpgradeCompleted},
	} {
		w.status().Workers.Addons[0].State, w.status().Workers.Addons[0].NextImage = step.state, step.next
		w.o.Tenant.Status.Upgrade = Decide(w.observe(), w.c).Status.Upgrade
		if got := w.status().Upgrade; got.Phase != step.want {
			t.Fatalf("with %+v: %+v", step, got)
		}
	}
}

func TestMetadataReachesPods(t *testing.T) {
	w := newWorld()
	w.run()
	spec := &w.o.Tenant.Spec
	spec.PodMetadata = []v1alpha1.PodMetadata{
		{Labels: map[string]string{"team": "a"}},
		{Component: Etcd, Labels: map[string]string{"team": "b"}},
	}
	for component, want := range map[string][2]string{Etcd: {"b", ""}, Scheduler: {"a", "tmp"}} {
		pods, err := template(w.o, w.c, component)
		if got := [2]string{pods.Labels["team"], pods.Annotations[evictableVolumesAnnotation]}; err != nil || got != want {
			t.Errorf("%s has %q, want %q (%v)", component, got, want, err)
		}
	}
}

func TestMetadataReachesTheNamespace(t *testing.T) {
	w := newWorld()
	w.run()
	spec := &w.o.Tenant.Spec
	w.c.NamespaceLabels = map[string]string{"center": "operator"}
	spec.NamespaceMetadata = &v1alpha1.ExtraMetadata{
		Labels: map[string]string{"center": "user", "team": "a"}, Annotations: map[string]string{"owner": "a"},
	}
	ns := render.Namespace(w.o.Tenant, w.c)
	if ns.Labels["center"] != "operator" || ns.Labels["team"] != "a" || ns.Annotations["owner"] != "a" ||
		ns.Annotations[v1alpha1.TemplateLabelsAnnotation] != "center,team" || ns.Annotations[v1alpha1.ExtraAnnotationsAnnotation] != "owner" {
		t.Errorf("the namespace has %v and %v", ns.Labels, ns.Annotations)
	}
	for _, key := range []string{"pod-security.kubernetes.io/audit", "metapilot.io/tenant", "openshift.io/sa.scc.uid-range", "a b", "a,b"} {
		spec.NamespaceMetadata.Annotations = map[string]string{key: "x"}
		fault := renderOf(w.o, Config{}).ConfigurationFault(Scheduler)
		if fault.Reason != v1alpha1.InvalidMetadataReason || !strings.Contains(fault.Message, key) || render.Namespace(w.o.Tenant, w.c).Annotations[key] != "" {
			t.Errorf("%s is applied, or not reported: %+v", key, fault)
		}
	}
}
