package scaler_test

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// awaitLent waits until boosts add so many millicores to the tenants' API servers.
func (w *world) awaitLent(t *testing.T, want int64, tenants ...*tenant) {
	t.Helper()
	eventually(t, func() string {
		var lent int64
		for _, tc := range tenants {
			w.meter.asked(tc.apiServer)
			c := w.status(t, tc.Name, "kube-apiserver")
			for _, b := range c.Boosts {
				lent += b.CPU.MilliValue() - c.BoostedFrom.MilliValue()
			}
		}
		if lent != want {
			return fmt.Sprintf("boosts add %dm, want %dm", lent, want)
		}
		return ""
	})
}

func endsABoost(t *testing.T, s *slowWorld) {
	tc := s.tenantOf(t, "boosted")
	s.meter.uses(tc.apiServer, "600m", "200Mi")
	s.scalerOf(t, "boosted", "{}")
	s.awaitLent(t, 900, tc)
	s.awaitCause(t, "boosted", "Boosted", corev1.EventTypeNormal)
	s.hibernate(t, tc, time.Hour)
	s.awaitLent(t, 900, tc)

	s.meter.uses(tc.apiServer, "30m", "200Mi")
	s.stop()
	s.start()
	s.looks(t, tc.apiServer, 3)
	s.awaitLent(t, 900, tc)
	s.clock.SetTime(s.clock.Now().Add(time.Minute))
	s.awaitLent(t, 0, tc)
	if s.get(t, tc.TenantCluster); tc.Spec.Sizing != (v1alpha1.Sizing{}) {
		t.Errorf("the boost was stored: %+v", tc.Spec.Sizing.APIServer)
	}
}

func boostsLeaveRoom(t *testing.T, s *slowWorld) {
	node := &corev1.Node{Name: "small"}
	node.Status.Allocatable = size("2", "64Gi", "64Gi").Requests
	must(t, s.Create(t.Context(), node))
	var tenants []*tenant
	for i := range 4 {
		tc := s.tenantOf(t, fmt.Sprint("crowded-", i))
		old := tc.apiServer.DeepCopy()
		s.remove(t, tc.apiServer)
		tc.apiServer = &corev1.Pod{Namespace: old.Namespace, Name: "moved", Labels: old.Labels, Spec: old.Spec}
		tc.apiServer.Spec.NodeName = node.Name
		must(t, s.Create(t.Context(), tc.apiServer))
		s.runs(t, tc.apiServer)
		s.scalerOf(t, tc.Name, "{}")
		s.looks(t, tc.apiServer, 1)
		tenants = append(tenants, tc)
	}
	for _, tc := range tenants {
		s.meter.starves(tc.apiServer, "900m", "200Mi")
	}
	s.awaitLent(t, 800, tenants...) // half of the unrequested 1,600m

	large := s.tenantOf(t, "large")
	s.tell(t, large.TenantCluster, func() { large.Status.Sizes[1].Size.Requests = quantities("1300m", "320Mi") })
	s.awaitLent(t, 300, tenants...)

	pending := &corev1.Pod{Namespace: "default", Name: "pending"}
	pending.Spec.Containers = []corev1.Container{{Name: "main", Image: "example.org/main", Resources: size("1600m", "1Gi", "1Gi")}}
	must(t, s.Create(t.Context(), pending))
	s.awaitLent(t, 0, tenants...)
	for _, tc := range tenants {
		if c := s.status(t, tc.Name, "kube-apiserver"); c.Held != nil {
			t.Errorf("a boost without room is reported as blocked: %+v", c.Held)
		}
		s.remove(t, object("ClusterScaler", tc.Name))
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
				return fmt.Sprintf("the pod requests %s, want %s: %+v", got, want, s.status(t, "busy", "busy"))
			}
			return ""
		})
		s.runs(t, pod)
	}
	s.meter.uses(pod, "120m", "200Mi")
	s.scalerOf(t, "busy", named("", "busy"))
	awaitCPU("200m")

	// A rescue writes the template, without the boost.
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
	s.pass(t, 6*time.Minute, pod)
	awaitCPU("100m")
	if s.get(t, d); d.Generation != 2 || s.status(t, "busy", "busy").DeclaredCPU.String() != "100m" {
		t.Errorf("the Deployment has generation %d, want only the rescue's change: %+v", d.Generation, s.status(t, "busy", "busy"))
	}

	s.meter.uses(pod, "120m", "200Mi")
	awaitCPU("200m")
	s.looks(t, pod, 2)
	s.remove(t, object("ClusterScaler", "busy"))
	eventually(t, func() string {
		s.get(t, pod)
		return differs("the size without a ClusterScaler", pod.Spec.Containers[0].Resources.Requests.Cpu().String(), "100m")
	})
}
