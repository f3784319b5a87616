package plan

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

func TestATenantAtRestWaitsForItsNextDeadline(t *testing.T) {
	w := inspectedWorld()
	delete(w.o.Deployments, Etcd)
	if p, renewal := w.step(), credential.NextRenewal(credentialsOf(w.o)); p.Recheck != renewal || renewal < 24*time.Hour {
		t.Errorf("recheck after %s, want the renewal in %s:\n%s", p.Recheck, renewal, describe(p))
	}
	w, window := scheduledWorld()
	if p := w.decideAt(window.Add(-50 * time.Second)); p.Recheck != 50*time.Second {
		t.Errorf("recheck after %s, want the start of the hibernation window", p.Recheck)
	}
}

func TestATenantIsPolledUnlessItIsAtRest(t *testing.T) {
	for name, disturb := range map[string]func(*Observed){
		"the canary fails":             func(o *Observed) { o.Function.Fault = "timeout" },
		"a pod is not ready":           func(o *Observed) { o.Pods[0].Ready = false },
		"a pod terminates":             func(o *Observed) { o.Pods[0].Terminating = true },
		"a pod lacks its size":         func(o *Observed) { o.Pods[0].Unsized = "resizing in place" },
		"an inspection runs":           func(o *Observed) { o.Function.Findings.Pending = true },
		"no controller probes members": func(o *Observed) { o.EtcdCluster.Status.Conditions = nil },
		"routes cannot be listed":      func(o *Observed) { o.Workers.RoutesUnavailable = "timeout" },
		"a new version is wanted":      func(o *Observed) { o.Tenant.Spec.Version = "v1.36.99" },
	} {
		w := inspectedWorld()
		disturb(&w.o)
		if p := Decide(w.o, w.c); p.Recheck > tenant.ProbePeriod {
			t.Errorf("%s: recheck after %s", name, p.Recheck)
		}
	}
}
