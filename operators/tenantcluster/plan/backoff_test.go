package plan

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestPodInBackOffIsReplacedOnceItsDependencyIsBack(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(apiServer, controller *Pod)
		want   int
	}{
		"the API server is back":        {func(_, _ *Pod) {}, 1},
		"the API server is still down":  {func(a, _ *Pod) { a.Ready = false }, 0},
		"it crashes with an API server": {func(a, c *Pod) { c.LastExit.StartedAt = a.Since.Add(time.Second) }, 0},
		"its back-off is short":         {func(_, c *Pod) { c.Restarts = 2 }, 0},
		"it lacks memory":               {func(_, c *Pod) { c.LastExit.Reason = "OOMKilled" }, 0},
		"it runs again":                 {func(_, c *Pod) { c.Waiting = "" }, 0},
	} {
		o := newWorld().o
		o.Pods = []Pod{
			{Name: "api", Component: APIServer, Ready: true, Since: o.Now.Add(-10 * time.Second)},
			{Name: "controller", Component: ControllerManager, Waiting: "CrashLoopBackOff", Restarts: 6,
				LastExit: Exit{Reason: "Error", Code: 1, StartedAt: o.Now.Add(-time.Minute)}},
		}
		tc.change(&o.Pods[0], &o.Pods[1])
		if got := controlPlaneOf(o).BackedOffPods(); len(got) != tc.want || len(got) > 0 && got[0].GetName() != "controller" {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestCrashWithoutDNSIsNoFaultOfTheTenant(t *testing.T) {
	w := inspectedWorld()
	o := withSimulatedClusters(w.o, DecideTenant(w.o, w.c))
	crashed, long := o.Now.Add(-time.Minute), o.Now.Add(-time.Hour)
	o.Pods = []Pod{
		{Name: "etcd-0", Component: Etcd, Ready: true, Since: long},
		{Name: "api", Component: APIServer, Waiting: "CrashLoopBackOff", Restarts: 6, Since: long,
			LastExit: Exit{Reason: "Error", Code: 1, StartedAt: crashed}},
	}
	for name, c := range map[string]struct {
		available metav1.Condition
		fault     string
		replaced  int
	}{
		"no outage":   {metav1.Condition{Status: "True", LastTransitionTime: metav1.NewTime(long)}, v1alpha1.CrashLoopReason, 0},
		"DNS is down": {metav1.Condition{Status: "False", Reason: v1alpha1.UnreachableReason}, "", 0},
		"DNS is back": {metav1.Condition{Status: "True", LastTransitionTime: metav1.NewTime(o.Now)}, "", 1},
	} {
		c.available.Type = v1alpha1.AvailableCondition
		o.EtcdCluster.Status.Conditions = []metav1.Condition{c.available}
		s := controlPlaneOf(o)
		if fault, pods := s.FirstStartFault(), s.BackedOffPods(); fault.Reason != c.fault || len(pods) != c.replaced {
			t.Errorf("%s: got %+v and %d pods to replace, want %q and %d", name, fault, len(pods), c.fault, c.replaced)
		}
	}
}

func TestRolloutReportsAPodThatAProbeMayHaveKilled(t *testing.T) {
	w := encryptingWorld("key")
	w.o.Pods = append(w.o.Pods, Pod{
		Name: "new", Component: APIServer, Waiting: "CrashLoopBackOff", Restarts: 5, Since: w.o.Now.Add(-time.Minute),
		LastExit: Exit{Reason: "Error", Code: 137, StartedAt: w.o.Now},
	})
	surging := w.o.Deployments[APIServer]
	surging.Total++
	w.o.Deployments[APIServer] = surging
	wantCondition(t, Decide(w.o, w.c), "RollingOut", "True", "spec.apiServer.probes")
}
