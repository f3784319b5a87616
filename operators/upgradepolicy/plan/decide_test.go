package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

var start = time.Date(2026, 11, 23, 3, 0, 0, 0, time.UTC)

type fleet struct {
	Observed
	t *testing.T
}

func selecting(label string) metav1.LabelSelector {
	return metav1.LabelSelector{MatchLabels: map[string]string{label: "true"}}
}

// newFleet has queued tenants, each given as its name and its labels, and policies named p0, p1 and so on.
func newFleet(t *testing.T, tenants []string, policies ...v1alpha1.UpgradePolicySpec) *fleet {
	f := &fleet{Observed{Now: start}, t}
	for i, spec := range policies {
		f.Policies = append(f.Policies, v1alpha1.UpgradePolicy{Name: fmt.Sprint("p", i), Spec: spec})
	}
	for _, text := range tenants {
		words := strings.Fields(text)
		tc := &v1alpha1.TenantCluster{Name: words[0], UID: types.UID(words[0]), Labels: map[string]string{}}
		for _, label := range words[1:] {
			tc.Labels[label] = "true"
		}
		tc.Spec.Version, tc.Status.Version = "v1.35.10", "v1.35.9"
		tc.Status.Upgrade = &v1alpha1.UpgradeStatus{
			Phase: v1alpha1.UpgradeQueued, Attempt: 1, PhaseStartedAt: metav1.NewTime(start),
			From: v1alpha1.UpgradeVersions{Kubernetes: tc.Status.Version}, To: v1alpha1.UpgradeVersions{Kubernetes: tc.Spec.Version},
		}
		f.setCondition(tc, v1alpha1.ReadyCondition, metav1.ConditionTrue)
		f.Tenants = append(f.Tenants, tc)
	}
	return f
}

func (f *fleet) setCondition(tc *v1alpha1.TenantCluster, name string, status metav1.ConditionStatus) {
	apimeta.SetStatusCondition(&tc.Status.Conditions, metav1.Condition{
		Type: name, Status: status, Message: "its cause", LastTransitionTime: metav1.NewTime(f.Now),
	})
}

func (f *fleet) enter(i int, phase v1alpha1.UpgradePhase) {
	tc := f.Tenants[i]
	tc.Status.Upgrade.Phase, tc.Status.Upgrade.PhaseStartedAt = phase, metav1.NewTime(f.Now)
	if phase == v1alpha1.UpgradeCompleted {
		tc.Status.Version = tc.Spec.Version
	}
}

// want decides, and compares the tenants that may upgrade and the first policy's state.
func (f *fleet) want(admitted, state string) {
	f.t.Helper()
	for i, status := range Decide(f.Observed).Statuses {
		f.Policies[i].Status = status
	}
	var names []string
	for _, tc := range f.Tenants {
		if tc.Status.Upgrade.Pending() && len(VerdictFor(tc, f.Policies).WaitsFor) == 0 {
			names = append(names, tc.Name)
		}
	}
	c := f.Policies[0].Status.Conditions[0]
	if got := c.Type + " " + c.Reason + ": " + c.Message; strings.Join(names, " ") != admitted || !strings.HasPrefix(got, state) {
		f.t.Fatalf("admitted %v, %q; want [%s], %q", names, got, admitted, state)
	}
}

func TestCanariesGoFirstAndSoak(t *testing.T) {
	f := newFleet(t, []string{"a", "b", "c", "z canary"}, v1alpha1.UpgradePolicySpec{
		MaxConcurrent: 2, Canaries: &v1alpha1.UpgradeCanaries{Selector: selecting("canary"), Soak: &metav1.Duration{Duration: time.Hour}},
	})
	canary, queued := f.Tenants[3], f.Tenants[3].Status.Upgrade
	canary.Spec.Version, canary.Status.Upgrade = canary.Status.Version, nil
	f.want("", "Reconciling WaitingForCanaries: 3 waiting: no canary runs v1.35.10")
	canary.Spec.Version, canary.Status.Upgrade = "v1.35.10", queued
	f.want("z", "Reconciling WaitingForCanaries: upgrading z")
	f.enter(3, v1alpha1.UpgradeCompleted)
	f.want("", "Reconciling Soaking")
	f.Now = f.Now.Add(59 * time.Minute)
	f.setCondition(canary, v1alpha1.ReadyCondition, metav1.ConditionFalse)
	f.want("", "Stalled UpgradeFailed: no further upgrade starts, because z is not ready after its upgrade: its cause")
	f.setCondition(canary, v1alpha1.ReadyCondition, metav1.ConditionTrue)
	f.Now = f.Now.Add(59 * time.Minute)
	f.want("", "Reconciling Soaking")
	f.Now = f.Now.Add(time.Minute)
	f.want("a b", "Reconciling Upgrading")
	f.enter(0, v1alpha1.UpgradeCompleted)
	f.want("b c", "Reconciling Upgrading")
	f.enter(1, v1alpha1.UpgradeCompleted)
	f.enter(2, v1alpha1.UpgradeCompleted)
	f.want("", "Ready Idle")
}

func TestMigratedCanaryTestsNoEtcdVersion(t *testing.T) {
	f := newFleet(t, []string{"a", "z canary"}, v1alpha1.UpgradePolicySpec{Canaries: &v1alpha1.UpgradeCanaries{Selector: selecting("canary")}})
	canary, wanted := f.Tenants[1], f.Tenants[0].Status.Upgrade
	wanted.From.Etcd, wanted.To.Etcd = "v3.6.14", "v3.7.1"
	canary.Status.Version, canary.Status.Upgrade = canary.Spec.Version, nil
	canary.Status.Etcd = v1alpha1.EtcdStatus{Version: "v3.7.1", ServedBy: "next"}
	f.Now = f.Now.Add(time.Hour)
	f.want("", "Reconciling WaitingForCanaries: 1 waiting: no canary runs etcd v3.7.1")
	canary.Status.Etcd.ServedBy = ""
	f.want("a", "Reconciling Upgrading")
}

func TestFailureStopsTheFleet(t *testing.T) {
	f := newFleet(t, []string{"a", "b", "c"}, v1alpha1.UpgradePolicySpec{MaxConcurrent: 2})
	f.want("a b", "Reconciling")
	f.enter(0, v1alpha1.UpgradeAPIServers)
	f.enter(1, v1alpha1.UpgradeCompleted)
	f.setCondition(f.Tenants[0], v1alpha1.StalledCondition, metav1.ConditionTrue)
	f.want("a", "Stalled UpgradeFailed: no further upgrade starts, because a is stalled in phase APIServers")
	f.setCondition(f.Tenants[0], v1alpha1.StalledCondition, metav1.ConditionFalse)
	f.Now = f.Now.Add(defaultTimeout)
	f.want("a", "Stalled UpgradeFailed: no further upgrade starts, because a has been in phase APIServers for more than 30m")
	f.Policies[0].Spec.MaxFailures, f.Policies[0].Spec.Paused = 1, true
	f.want("a", "Reconciling Paused")
	f.Policies[0].Spec.Paused = false
	f.want("a c", "Reconciling Upgrading")
}

func TestOverlappingPoliciesAdmitTogether(t *testing.T) {
	f := newFleet(t, []string{"a eu", "b eu", "c"},
		v1alpha1.UpgradePolicySpec{MaxConcurrent: 2}, v1alpha1.UpgradePolicySpec{Selector: selecting("eu")})
	// The operator was stopped between two writes.
	f.Policies[1].Status.Admitted = []v1alpha1.AdmittedUpgrade{attemptOf(f.Tenants[1])}
	f.want("a c", "Reconciling WaitingForOtherPolicy")
	f.enter(0, v1alpha1.UpgradePreflight)
	f.Tenants[0].Status.Upgrade.Attempt++
	f.want("b c", "Reconciling Upgrading")
}

func TestMisconfiguredPolicyAdmitsNothing(t *testing.T) {
	invalid := metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "a", Operator: "Is"}}}
	newFleet(t, []string{"a"}, v1alpha1.UpgradePolicySpec{Selector: invalid}).want("", "Stalled InvalidSelector")
	none := &v1alpha1.UpgradeCanaries{Selector: selecting("canary")}
	newFleet(t, []string{"a"}, v1alpha1.UpgradePolicySpec{Canaries: none}).want("", "Stalled NoCanary")
}

func TestRunningUpgradesCountAndHibernatedOnesDoNot(t *testing.T) {
	f := newFleet(t, []string{"a", "b"}, v1alpha1.UpgradePolicySpec{})
	f.enter(1, v1alpha1.UpgradeEtcd)
	f.want("b", "Reconciling Upgrading")
	f.Tenants[1].Status.Hibernation = &v1alpha1.HibernationStatus{}
	f.want("a", "Reconciling Upgrading")
}

func TestStatusOfALargeFleetStaysSmall(t *testing.T) {
	names := make([]string, 10000)
	for i := range names {
		names[i] = fmt.Sprintf("t%05d", i)
	}
	f := newFleet(t, names, v1alpha1.UpgradePolicySpec{MaxConcurrent: 50})
	slices.Reverse(f.Tenants)
	s := Decide(f.Observed).Statuses[0]
	if len(s.Admitted) != 50 || s.Waiting != 9950 || s.Admitted[0].Name != "t00000" || len(s.Conditions[0].Message) > 200 {
		t.Errorf("%d admitted, %d waiting: %s", len(s.Admitted), s.Waiting, s.Conditions[0].Message)
	}
}
