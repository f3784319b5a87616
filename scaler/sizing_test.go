package scaler_test

import (
	"fmt"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

func TestRequestsAndBoostsOnAPIServer(t *testing.T) {
	t.Parallel()
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../charts/metapilot-crds/templates"}})
	c := clocktesting.NewFakePassiveClock(fakeStart())
	s := &slowWorld{newWorld(t, env.Config, c), c}
	for name, run := range map[string]func(*testing.T, *slowWorld){
		"a boost ends, also after a restart of the scaler": endsABoost,
		"a plain workload is boosted without a rollout":    boostsPlainWorkloadInPlace,
		"the memory request rises under mode.up":           raisesMemoryRequest,
		"the API server grows with a rescued etcd":         growsWithEtcd,
		"the target exceedance reaches the profile":        publishesTargetExceedance,
	} {
		t.Run(name, func(t *testing.T) { run(t, s) })
	}
}

// withInitialSizes reports the tenant's current sizes as its preset.
func (w *world) withInitialSizes(t *testing.T, tc *tenant) {
	t.Helper()
	w.tell(t, tc.TenantCluster, func() {
		for i := range tc.Status.Sizes {
			tc.Status.Sizes[i].Initial = *tc.Status.Sizes[i].Size.DeepCopy()
		}
	})
}

func (w *world) awaitBoostedFrom(t *testing.T, name, want string) {
	t.Helper()
	eventually(t, func() string {
		if got := w.status(t, name, "kube-apiserver").BoostedFrom.String(); got != want {
			return fmt.Sprintf("status.boostedFrom is %s, want %s", got, want)
		}
		return ""
	})
}

func endsABoost(t *testing.T, s *slowWorld) {
	tc := s.tenantOf(t, "boosted")
	s.meter.uses(tc.apiServer, "120m", "200Mi")
	s.scalerOf(t, "boosted", "{}")
	s.awaitSize(t, tc, "kube-apiserver", "200m 320Mi/1Gi")
	s.awaitBoostedFrom(t, "boosted", "100m")
	s.carriesOut(t, tc, tc.apiServer)
	s.meter.uses(tc.apiServer, "30m", "200Mi")

	s.stop()
	s.start()
	s.pass(t, 14*time.Minute, tc.apiServer)
	s.awaitSize(t, tc, "kube-apiserver", "200m 320Mi/1Gi")
	s.pass(t, 2*time.Minute, tc.apiServer)
	s.awaitSize(t, tc, "kube-apiserver", "100m 320Mi/1Gi")
	s.awaitBoostedFrom(t, "boosted", "<nil>")
	if r := s.awaitRecord(t, "boosted", v1alpha1.DecisionFollow, 1); r.Spec.Source != "boost" || r.Spec.DryRun {
		t.Errorf("the record is %+v", r.Spec)
	}
}

func boostsPlainWorkloadInPlace(t *testing.T, s *slowWorld) {
	small := size("100m", "320Mi", "1Gi")
	d, pod := s.deploymentOf(t, "busy", small), s.podOfWorkload(t, "busy", small)
	awaitCPU := func(want string) {
		t.Helper()
		eventually(t, func() string {
			s.get(t, pod)
			if got := pod.Spec.Containers[0].Resources.Requests.Cpu().String(); got != want {
				return fmt.Sprintf("the pod requests %s, want %s:%s", got, want, words(s.records(t, "busy")))
			}
			return ""
		})
		s.runs(t, pod)
	}
	s.meter.uses(pod, "120m", "200Mi")
	s.scalerOf(t, "busy", named("", "busy"))
	awaitCPU("200m")
	if s.get(t, d); d.Generation != 1 || s.awaitRecord(t, "busy", v1alpha1.DecisionUp, 1).Spec.Disruptive {
		t.Errorf("the boost replaces the pods: %+v", d.Spec.Template.Spec.Containers[1].Resources)
	}

	// A rescue writes the template, still without the boost.
	s.pass(t, time.Minute, pod)
	s.kills(t, pod)
	s.awaitTemplate(t, d, &d.Spec.Template, "1536Mi")
	if got := d.Spec.Template.Spec.Containers[1].Resources.Requests.Cpu().String(); got != "100m" {
		t.Errorf("after a rescue the template requests %s", got)
	}
	s.remove(t, pod)
	pod = s.podOfWorkload(t, "busy", d.Spec.Template.Spec.Containers[1].Resources)
	awaitCPU("200m")

	s.meter.uses(pod, "30m", "200Mi")
	s.stop()
	s.start()
	s.pass(t, 16*time.Minute, pod)
	awaitCPU("100m")
	if s.get(t, d); d.Generation != 2 {
		t.Errorf("the Deployment has generation %d, want only the rescue's change", d.Generation)
	}
}

func raisesMemoryRequest(t *testing.T, s *slowWorld) {
	tc := s.tenantOf(t, "grown")
	s.meter.uses(tc.apiServer, "60m", "800Mi")
	s.profile(t, "tc-grown", "Deployment", "kube-apiserver", "kube-apiserver", "70m", "960Mi")
	s.fleetPolicy(t, "{requests: {count: 0, within: 10m}}")
	defer s.fleetPolicy(t, "{}")
	s.stop() // so that the budget is known before the first decision
	s.start()
	s.scalerOf(t, "grown", `{mode: {down: "Off"}}`)
	s.awaitHeld(t, "grown", "kube-apiserver", "fleet-budget")
	s.fleetPolicy(t, "{requests: {count: 1, within: 10m}}")
	s.looks(t, tc.apiServer, 2)
	s.awaitSize(t, tc, "kube-apiserver", "100m 840Mi/1Gi")
}

func growsWithEtcd(t *testing.T, s *slowWorld) {
	tc := s.tenantOf(t, "together")
	s.withInitialSizes(t, tc)
	s.scalerOf(t, "together", "{}")
	s.kills(t, tc.etcd)
	s.awaitLimit(t, tc, "etcd", "768Mi")
	s.awaitSize(t, tc, "kube-apiserver", "100m 320Mi/1536Mi")
}

func publishesTargetExceedance(t *testing.T, s *slowWorld) {
	s.tenantOf(t, "tolerant")
	p := s.profile(t, "tc-tolerant", "Deployment", "kube-apiserver", "kube-apiserver", "100m", "300Mi")
	await := func(want string) {
		t.Helper()
		eventually(t, func() string {
			fresh := &v1alpha1.WorkloadProfile{ObjectMeta: p.ObjectMeta}
			if s.get(t, fresh); fresh.Spec.PolicyTargetExceedance != want {
				return fmt.Sprintf("spec.policyTargetExceedance is %q, want %q", fresh.Spec.PolicyTargetExceedance, want)
			}
			return ""
		})
	}
	cs := s.scalerOf(t, "tolerant", `{defaults: {estimators: {profile: {targetExceedance: "2%"}}}}`)
	await("2%")
	s.edit(t, cs, func() { cs.Spec.Defaults.Estimators.Profile.TargetExceedance = "" })
	await("")
}

// Where a resize replaces a tenant's pods, neither a memory request nor a rescue of etcd is a reason for one.
func TestSizesInTemplatesOnAPIServer(t *testing.T) {
	t.Parallel()
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../charts/metapilot-crds/templates"}})
	c := clocktesting.NewFakePassiveClock(fakeStart())
	s := &slowWorld{newWorld(t, env.Config, c), c}
	s.stop()
	s.sizeInTemplate = true
	s.start()
	tc := s.tenantOf(t, "templated")
	s.withInitialSizes(t, tc)
	s.meter.uses(tc.apiServer, "60m", "800Mi")
	s.profile(t, "tc-templated", "Deployment", "kube-apiserver", "kube-apiserver", "70m", "960Mi")
	s.scalerOf(t, "templated", "{}")
	s.kills(t, tc.etcd)
	s.awaitLimit(t, tc, "etcd", "768Mi")
	s.looks(t, tc.apiServer, 5)
	if all := s.records(t, "templated"); len(all) != 1 || !all[0].Spec.Disruptive {
		t.Errorf("want one disruptive rescue, got%s", words(all))
	}
}
