package scaler_test

import (
	"fmt"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// An oversized tenant, whose recommendation wavers and whose pods raise alarms all the time, is neither reconciled nor
// written until its scale-down is due. Its stabilization window survives a restart of the scaler.
func TestTenantAtRestIsNotReconciled(t *testing.T) {
	t.Parallel()
	env := startAPIServer(t, "workloadprofiles")
	c := clocktesting.NewFakePassiveClock(fakeStart())
	s := &slowWorld{newWorld(t, env.Config, c), c}
	s.meter.podAlarms.Store(true)
	tc := s.tenantOf(t, "resting")
	s.meter.uses(tc.apiServer, "10m", "150Mi")
	p := s.profile(t, "tc-resting", "Deployment", "kube-apiserver", "kube-apiserver", "20m", "200Mi")
	s.edit(t, p, func() { p.Labels = tc.apiServer.Labels })
	cs := s.scalerOf(t, "resting", "{defaults: {scaleDown: {window: 2h}}}")
	recommend := func(memory string) {
		s.tell(t, p, func() { p.Status.Containers[0].Memory.Target = new(resource.MustParse(memory)) })
	}
	rest := func(minutes int) {
		for range minutes / 2 {
			s.pass(t, 2*time.Minute, tc.apiServer, p)
			s.awaitUptime(t)
		}
	}

	reconciles := s.awaitRest(t, tc)
	s.get(t, cs)
	version, since := cs.ResourceVersion, s.status(t, "resting", "kube-apiserver").Idle.CPU.Since
	for _, memory := range []string{"204Mi", "198Mi", "207Mi", "200Mi"} {
		recommend(memory)
		rest(20)
	}
	if n := s.awaitRest(t, tc) - reconciles; n != 0 {
		t.Errorf("it was reconciled %d times in 80 minutes", n)
	}
	s.stop()
	s.start()
	s.awaitRest(t, tc)
	rest(20)
	s.get(t, cs)
	if cs.ResourceVersion != version {
		t.Errorf("the status was written: %+v", cs.Status)
	}

	// A higher need is stored at once, without an alarm or a periodic check.
	s.meter.quiet(true)
	recommend("240Mi")
	eventually(t, func() string {
		if idle := s.status(t, "resting", "kube-apiserver").Idle; idle.MemoryRequest.Highest.String() != "220Mi" {
			return fmt.Sprintf("the highest need is %s", &idle.MemoryRequest.Highest)
		}
		return ""
	})
	s.meter.quiet(false)
	rest(18)
	s.awaitRest(t, tc)
	if len(s.records(t, "resting")) > 0 {
		t.Fatalf("before the window has ended, there are records:%s", words(s.records(t, "resting")))
	}
	rest(2)
	if r := s.awaitRecord(t, "resting", v1alpha1.DecisionDown, 1); r.Spec.DecidedAt.Sub(since.Time) != 2*time.Hour {
		t.Errorf("the window began at %s, and the scale-down was decided at %s", since, r.Spec.DecidedAt)
	}
}

// awaitRest waits until several checks in a row have started no reconcile, and returns the number of reconciles.
func (s *slowWorld) awaitRest(t *testing.T, tc *tenant) (reconciles int32) {
	t.Helper()
	eventually(t, func() string {
		reconciles = s.lag.reconciles(tc.Name).Load()
		s.looks(t, tc.apiServer, 5)
		if n := s.lag.reconciles(tc.Name).Load(); n == 0 || n != reconciles {
			return fmt.Sprintf("the reconciles went from %d to %d", reconciles, n)
		}
		return ""
	})
	return reconciles
}

// awaitUptime waits for the Lease, which is written in real time.
func (s *slowWorld) awaitUptime(t *testing.T) {
	t.Helper()
	lease := &coordinationv1.Lease{Namespace: "default", Name: "cluster-scaler-uptime"}
	eventually(t, func() string {
		err := s.Get(t.Context(), client.ObjectKeyFromObject(lease), lease)
		if err != nil || !lease.Spec.RenewTime.Time.Equal(s.clock.Now()) {
			return fmt.Sprintf("the Lease was renewed at %v; error: %v", lease.Spec.RenewTime, err)
		}
		return ""
	})
}
