package scaler_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	autoscalingv1 "k8s.io/api/autoscaling/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// A tenant gets another API server for requests that find no seat, keeps it for a week, loses it when one is enough, and has it back at the first sign
// that it was not. Who scales it by hand is respected.
func TestNumberOfAPIServersOnAPIServer(t *testing.T) {
	t.Parallel()
	env := startAPIServer(t, "scalingpolicies", "workloadprofiles")
	c := clocktesting.NewFakePassiveClock(fakeStart())
	s := &slowWorld{newWorld(t, env.Config, c), c}
	tc := s.tenantOf(t, "crowded")
	first := tc.apiServer
	s.meter.uses(first, "20m", "290Mi")
	s.meter.tells(first, flood(12))
	p := s.profile(t, "tc-crowded", "Deployment", "kube-apiserver", "kube-apiserver", "45m", "360Mi")
	s.scalerOf(t, "crowded", "{mode: {down: Auto}, "+swift+", components: [{name: kube-apiserver, scaleDown: {belowPercent: 40}, replicas: {min: 1, max: 3}}]}")
	s.looks(t, first, 2)
	s.pass(t, 2*time.Minute, first, p)

	s.awaitServers(t, tc, 2)
	ownsTheNumberAlone(t, tc.TenantCluster)
	up := s.awaitRecord(t, "crowded", "Up", 1)
	if up.Spec.From.Replicas != 1 || up.Spec.To.Replicas != 2 || up.Spec.Source != "seats" || up.Spec.Unserved.String() != "21" {
		t.Errorf("the record is %+v", up.Spec)
	}
	s.awaitMessage(t, up, "Applied", "only 1 of 2 pods exist")

	second := s.podOf(t, "crowded", "kube-apiserver", "kube-apiserver-1", size("100m", "320Mi", "1Gi"))
	s.meter.uses(second, "20m", "290Mi")
	s.calm(first, second)
	s.awaitMessage(t, up, "Effective", "all pods are running with the new size")
	s.pass(t, 16*time.Minute, first, p)
	s.awaitMessage(t, up, "Verified", "all pods are ready")
	s.pass(t, 40*time.Minute, first, p)
	if why := s.status(t, "crowded", "kube-apiserver").WhyNotSmaller; !strings.Contains(why, "in case the peak is weekly") || len(s.records(t, "crowded")) != 1 {
		t.Errorf("within a week it says %q%s", why, words(s.records(t, "crowded")))
	}

	s.clock.SetTime(s.clock.Now().Add(8 * 24 * time.Hour))
	s.meter.uses(first, "20m", "290Mi")
	s.meter.uses(second, "20m", "290Mi")
	s.calm(first, second)
	s.pass(t, 26*time.Minute, first, p)
	s.awaitServers(t, tc, 1)
	down := s.awaitRecord(t, "crowded", "Down", 1)
	if saves := down.Spec.Saving; saves == nil || saves.Pods != 1 || saves.Requests.CPU.String() != "100m" || saves.Limits.Memory.String() != "1Gi" {
		t.Errorf("a pod that goes saves %+v", saves)
	}
	s.remove(t, second)
	s.awaitMessage(t, down, "Effective", "all pods are running with the new size")

	s.meter.uses(first, "20m", "290Mi")
	s.meter.tells(first, flood(12))
	s.looks(t, first, 2)
	s.pass(t, 2*time.Minute, first, p)
	s.awaitServers(t, tc, 2)
	eventually(t, func() string {
		s.meter.asked(first)
		if s.get(t, down); down.Status.Phase != "Regretted" {
			return "the record of the step down is" + words([]v1alpha1.ScalingRecord{*down})
		}
		return ""
	})
	s.respectsWhoScales(t, tc, first)
}

// calm: their seats are free.
func (s *slowWorld) calm(pods ...*corev1.Pod) {
	for _, pod := range pods {
		s.meter.tells(pod, model.Reading{APIServer: &model.APIServer{Levels: []model.PriorityLevel{{Name: "tenants", Seats: 4, Executing: 1}}}})
	}
}

// awaitServers waits until spec.sizing gives the tenant so many API servers.
func (s *slowWorld) awaitServers(t *testing.T, tc *tenant, want int32) {
	t.Helper()
	eventually(t, func() string {
		s.get(t, tc.TenantCluster)
		if sized := tc.Spec.Sizing.APIServer; sized == nil || sized.Replicas == nil || *sized.Replicas != want {
			return fmt.Sprintf("spec.sizing gives the API server %+v, want %d replicas; it says %q%s", sized, want, s.status(t, tc.Name, "kube-apiserver").Says, words(s.records(t, tc.Name)))
		}
		return ""
	})
}

// ownsTheNumberAlone: the scaler has written how many there are, and nothing else.
func ownsTheNumberAlone(t *testing.T, tc *v1alpha1.TenantCluster) {
	t.Helper()
	for _, m := range tc.ManagedFields {
		if want := `{"f:spec":{"f:sizing":{"f:apiServer":{"f:replicas":{}}}}}`; m.Manager == "cluster-scaler" && (m.Operation != metav1.ManagedFieldsOperationApply || m.FieldsV1.GetRawString() != want) {
			t.Errorf("the scaler owns by %s\n%s, want by Apply\n%s", m.Operation, m.FieldsV1.GetRawString(), want)
		}
	}
}

// respectsWhoScales checks that a manual increase applies at once, and that the status explains why it does not shrink.
func (s *slowWorld) respectsWhoScales(t *testing.T, tc *tenant, pod *corev1.Pod) {
	t.Helper()
	scale := &autoscalingv1.Scale{Namespace: tc.Namespace, Name: tc.Name, Spec: autoscalingv1.ScaleSpec{Replicas: 5}}
	must(t, s.SubResource("scale").Update(t.Context(), tc.TenantCluster, client.WithSubResourceBody(scale)))
	s.calm(pod)
	eventually(t, func() string {
		s.meter.asked(pod)
		c := s.status(t, tc.Name, "kube-apiserver")
		if want := "replicas: spec.replicas of the TenantCluster is 5"; c.Replicas != 5 || c.Size.Replicas != 5 || !strings.Contains(c.WhyNotSmaller, want) {
			return fmt.Sprintf("the status tells of %d, in %d, and %q", c.Replicas, c.Size.Replicas, c.WhyNotSmaller)
		}
		return ""
	})
	s.get(t, tc.TenantCluster)
	if n := tc.APIServers(); n != 5 || *tc.Spec.Sizing.APIServer.Replicas != 2 {
		t.Errorf("there are to be %d API servers, of which %d were decided", n, *tc.Spec.Sizing.APIServer.Replicas)
	}
}
