package plan

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgrade"
)

func TestUpgradeFollowsKubernetesOrder(t *testing.T) {
	w := newUpgradeWorld(t, "v1.35.4")
	w.spec().Version, w.spec().Etcd.Version = "v1.36.3", "v3.6.15"
	w.spec().Scheduler.ExtraArgs = []v1alpha1.Arg{{Name: "v", Value: "2"}} // It costs no rollout of its own.
	w.wantRollouts(append([]string{"etcd 3.6.15-0"}, kubernetesRollouts("v1.36.3")...)...)
	w.wantCompleted("v1.36.3")
	want := []v1alpha1.UpgradePhase{"Preflight", "Backup", "Etcd", "APIServers", "Controllers", "Completed"}
	if !slices.Equal(w.phases, want) || w.inspection != 1 {
		t.Errorf("phases = %v with %d inspections, want %v with one", w.phases, w.inspection, want)
	}
	if got := w.status().Upgrade.Backup; !strings.Contains(got, "no EtcdBackup") {
		t.Errorf("status.upgrade.backup = %q", got)
	}
	if got := w.status().Versions; !slices.Equal(got, []v1alpha1.VersionReplicas{{Version: "v1.36.3", Replicas: 1}}) {
		t.Errorf("status.versions = %v", got)
	}
}

// The second change, or the loss of the status, comes after each possible number of reconciles.
func TestUpgradeRaisedAgainAtAnyMoment(t *testing.T) {
	for steps := range 11 {
		for _, loseStatus := range []bool{false, true} {
			w := newUpgradeWorld(t, "v1.35.4")
			w.spec().Version = "v1.35.9"
			for range steps {
				w.step()
			}
			w.spec().Version = "v1.36.3"
			if loseStatus {
				w.o.Tenant.Status.Upgrade = nil
			}
			for w.step(); w.status().Upgrade.Pending() && w.o.Now.Sub(start) < 2*time.Minute; {
				w.step()
			}
			if got := templateVersion(w.running[Scheduler]); got != "v1.36.3" {
				t.Fatalf("after %d steps: no upgrade is pending, and the scheduler runs %s", steps, got)
			}
			w.wantCompleted("v1.36.3")
		}
	}
}

func TestUpgradeSkipsNoMinorVersion(t *testing.T) {
	for name, test := range map[string]struct {
		stored *v1alpha1.UpgradeStatus
		exact  map[string]string
		want   string
	}{
		"the version that the spec had": {stored: &v1alpha1.UpgradeStatus{
			Phase: v1alpha1.UpgradePreflight, To: v1alpha1.UpgradeVersions{Kubernetes: "v1.35.7"},
		}, want: "v1.35.7"},
		"the newest configured image": {
			exact: map[string]string{"kubernetes@v1.35.10": "a", "kubernetes@v1.35.9": "b", "etcd@v3.35.11": "c"}, want: "v1.35.10",
		},
		"no release candidate": {exact: map[string]string{"kubernetes@v1.35.0-rc.1": "a", "kubernetes@v1.35.5": "b"}, want: "v1.35.5"},
		"the first release":    {want: "v1.35.0"},
	} {
		o := Observed{Tenant: testTenant()}
		o.requested, o.Tenant.Status.Version, o.Tenant.Status.Upgrade = o.Tenant, "v1.34.2", test.stored
		if got := upgradeOf(o, Config{Images: Images{Exact: test.exact}}).NextVersions().Kubernetes; got != test.want {
			t.Errorf("%s: next version = %s, want %s", name, got, test.want)
		}
	}
}

func TestUpgradeChecksBlockUntilSkipped(t *testing.T) {
	for name, test := range map[v1alpha1.UpgradeCheck]struct {
		cause   func(*upgradeWorld)
		stalled string // reason; empty if the upgrade only waits
	}{
		v1alpha1.CheckNodeSkew: {func(w *upgradeWorld) {
			w.findings = []v1alpha1.UpgradeBlocker{{Name: v1alpha1.CheckNodeSkew, Message: "node a is old"}}
		}, v1alpha1.UpgradeBlockedReason},
		v1alpha1.CheckSurgePod: {func(w *upgradeWorld) {
			w.findings = []v1alpha1.UpgradeBlocker{SurgePodFinding("exceeded quota")}
		}, v1alpha1.UpgradeBlockedReason},
		v1alpha1.CheckEtcdAlarms: {func(w *upgradeWorld) { w.o.Function.Members[0].Alarm = "NOSPACE" }, v1alpha1.UpgradeBlockedReason},
		v1alpha1.CheckEtcdQuota:  {func(w *upgradeWorld) { w.o.Function.Members[0].DBSize = 1900 << 20 }, v1alpha1.UpgradeBlockedReason},
		v1alpha1.CheckBackup:     {func(w *upgradeWorld) { w.spec().Upgrade.RequireBackup = true }, v1alpha1.UpgradeBlockedReason},
		v1alpha1.CheckImages: {func(w *upgradeWorld) {
			w.checkPod = func(*corev1.Pod) Pod { return Pod{Waiting: "ImagePullBackOff"} }
		}, v1alpha1.ImagePullFailedReason},
		v1alpha1.CheckFlags: {func(w *upgradeWorld) {
			w.checkPod = func(*corev1.Pod) Pod { return Pod{LastExit: Exit{Reason: "Error", Code: 1}} }
		}, v1alpha1.PreflightFailedReason},
		v1alpha1.CheckEtcdHealth:         {cause: func(w *upgradeWorld) { w.o.Function.Members[0].Healthy = false }},
		v1alpha1.CheckControlPlaneHealth: {cause: func(w *upgradeWorld) { w.o.Function.Scheduler = "no leader" }},
	} {
		t.Run(string(name), func(t *testing.T) {
			w := newUpgradeWorld(t, "v1.35.4")
			w.spec().Version, w.spec().Upgrade = "v1.36.3", &v1alpha1.TenantUpgrade{}
			test.cause(w)
			w.wantRollouts()
			if got := w.status().Upgrade.BlockedBy; len(got) != 1 || got[0].Name != name {
				t.Fatalf("blockedBy = %v", got)
			}
			if test.stalled != "" {
				w.wantCondition(v1alpha1.StalledCondition, test.stalled, string(name))
			} else if tenant.IsTrue(w.status().Conditions, v1alpha1.StalledCondition) {
				t.Errorf("the tenant is Stalled: %v", w.status().Conditions)
			}
			w.spec().Upgrade.SkipChecks = []v1alpha1.UpgradeCheck{name}
			w.wantRollouts(kubernetesRollouts("v1.36.3")...)
		})
	}
}

func TestOutageIsNotBlamedOnAPendingUpgrade(t *testing.T) {
	w := newUpgradeWorld(t, "v1.35.4")
	wantStalled := func(want bool) {
		t.Helper()
		if tenant.IsTrue(w.status().Conditions, v1alpha1.StalledCondition) != want || len(w.rollouts) > 0 {
			t.Fatalf("want Stalled=%t and no rollout: %+v, %v", want, w.status().Conditions, w.rollouts)
		}
	}
	w.spec().Version, w.o.Function.Scheduler = "v1.36.3", "no leader"
	w.findings = []v1alpha1.UpgradeBlocker{{Name: v1alpha1.CheckWebhooks, Message: "it does not answer"}}
	w.settle()
	wantStalled(false)

	w.o.Function.Scheduler = ""
	w.runUntilQuiet()
	wantStalled(false)
	w.settle()
	wantStalled(true)
}

func TestUpgradeWaitsForOtherOperations(t *testing.T) {
	o := Observed{Tenant: testTenant(), EtcdCluster: &v1alpha1.EtcdCluster{
		Spec:   v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}},
		Status: v1alpha1.EtcdClusterStatus{Lock: &v1alpha1.EtcdLock{Kind: "EtcdRestore", Name: "r"}},
	}}
	o.requested, o.Tenant.Status.Hibernation = o.Tenant, &v1alpha1.HibernationStatus{}
	o.Tenant.Status.Rotations = []v1alpha1.RotationStatus{
		{Name: "ca", Phase: v1alpha1.RotationSwitching}, {Name: "encryption-key", Phase: v1alpha1.RotationCompleted},
	}
	got := upgrade.BlockersOf(upgrade.CheckOperations(runningOperations(o)))
	if len(got) != 3 || got[2].Message != "the rotation of ca must end first" {
		t.Errorf("blockers = %v", got)
	}
}

func TestBlockedUpgradeKeepsOtherChangesWorking(t *testing.T) {
	w := newUpgradeWorld(t, "v1.35.4", func(s *v1alpha1.TenantClusterSpec) { s.APIServer.Image = "example.org/api:old" })
	w.findings = []v1alpha1.UpgradeBlocker{{Name: v1alpha1.CheckWebhooks, Message: "silent"}}
	w.spec().Version, w.spec().APIServer.Image = "v1.36.3", "example.org/api:new"
	w.spec().APIServer.ExtraArgs = []v1alpha1.Arg{{Name: flagAddedIn136(t), Value: "true"}}
	w.wantRollouts()
	if w.inspection != 2 {
		t.Errorf("%d inspections, want one before and one after the minute", w.inspection)
	}
	w.spec().Replicas = new(int32(3))
	w.spec().APIServer.ExtraArgs = append(w.spec().APIServer.ExtraArgs, v1alpha1.Arg{Name: "v", Value: "2"})
	w.wantRollouts(APIServer + " old")
	if w.plannedAPIServers() != 3 || tenant.IsTrue(w.status().Conditions, v1alpha1.RollingOutCondition) || *w.status().UpToDateReplicas != 0 {
		t.Errorf("%d API servers, status %+v", w.plannedAPIServers(), w.status())
	}
	w.findings = nil
	w.wantRollouts(APIServer+" new", ControllerManager+" v1.36.3", Scheduler+" v1.36.3")
	w.wantCompleted("v1.36.3")
}

func flagAddedIn136(t *testing.T) string {
	old, _ := config.KnownFlags(APIServer, "v1.35.0")
	all, _ := config.KnownFlags(APIServer, "v1.36.0")
	i := slices.IndexFunc(all, func(name string) bool { return !slices.Contains(old, name) })
	if i < 0 {
		t.Fatal("kube-apiserver 1.36 has no new flag")
	}
	return all[i]
}

func TestUpgradeBlockedByTemplateIsWithdrawn(t *testing.T) {
	w := newUpgradeWorld(t, "v1.35.4")
	w.c.Images = Images{Exact: map[string]string{}}
	for component, pods := range w.deployed {
		w.c.Images.Exact[component+"@"+templateVersion(pods)] = pods.Spec.Containers[0].Image
	}
	w.spec().Version = "v1.36.3"
	w.wantRollouts()
	w.wantCondition(v1alpha1.StalledCondition, "ImageUnknown", "no image is configured for kube-scheduler v1.36.3")
	w.spec().Version = "v1.35.4"
	w.wantRollouts()
	if w.status().Upgrade.Phase != v1alpha1.UpgradeCanceled || !tenant.IsTrue(w.status().Conditions, v1alpha1.ReadyCondition) {
		t.Errorf("status = %+v", w.status())
	}
}

func TestUpgradePausesBetweenPhases(t *testing.T) {
	w := newUpgradeWorld(t, "v1.35.4")
	w.spec().Version, w.spec().Upgrade = "v1.36.3", &v1alpha1.TenantUpgrade{Paused: true}
	w.wantRollouts()
	w.wantCondition(v1alpha1.ReconcilingCondition, v1alpha1.UpgradePausedReason, "before the preflight checks")
	w.spec().Upgrade.Paused = false
	w.runUntil(v1alpha1.UpgradeAPIServers)
	w.spec().Upgrade.Paused = true
	w.spec().Scheduler.ExtraArgs = []v1alpha1.Arg{{Name: "v", Value: "2"}}
	w.wantRollouts(APIServer+" v1.36.3", Scheduler+" v1.35.4")
	w.wantCondition(v1alpha1.ReconcilingCondition, v1alpha1.UpgradePausedReason, "before phase Controllers")
	w.spec().Upgrade.Paused = false
	w.wantRollouts(ControllerManager+" v1.36.3", Scheduler+" v1.36.3")
	w.wantCompleted("v1.36.3")
}

func TestUpgradeTakesABackupFirst(t *testing.T) {
	w := newUpgradeWorld(t, "v1.35.4")
	w.o.Upgrade.Backups = []v1alpha1.EtcdBackup{{
		Name:   "nightly",
		Status: v1alpha1.EtcdBackupStatus{LastSnapshot: &v1alpha1.BackupSnapshot{Revision: 7}},
	}}
	w.spec().Version = "v1.36.3"
	w.wantRollouts()
	if got := w.plan.Upgrade.RequestSnapshot; !slices.Equal(got, []string{"nightly"}) {
		t.Fatalf("snapshots are requested from %v", got)
	}
	w.o.Now = w.o.Now.Add(upgrade.UpgradeBackupGrace)
	w.wantRollouts()
	w.wantCondition(v1alpha1.StalledCondition, v1alpha1.UpgradeBlockedReason, "EtcdBackup nightly has not stored the snapshot")
	w.o.Upgrade.Backups[0].Status.LastHandledReconcileAt = w.plan.Upgrade.SnapshotRequest
	w.wantRollouts(kubernetesRollouts("v1.36.3")...)
	if got := w.status().Upgrade.Backup; got != "EtcdBackup nightly stored a snapshot of revision 7" {
		t.Errorf("status.upgrade.backup = %q", got)
	}
}

func TestQueuedUpgradeIsCheckedAgain(t *testing.T) {
	w := newUpgradeWorld(t, "v1.35.4")
	w.spec().Version, w.o.Upgrade.WaitsFor = "v1.36.3", []string{"fleet"}
	w.wantRollouts()
	w.wantCondition(v1alpha1.ReconcilingCondition, v1alpha1.UpgradeWaitingReason, "waiting for UpgradePolicy fleet")
	if w.inspection != 1 || w.plan.Recheck != tenant.ProbePeriod {
		t.Errorf("a queued tenant was inspected %d times, and is reconciled every %s", w.inspection, w.plan.Recheck)
	}
	admitted := w.status().Upgrade.Attempt
	w.o.Upgrade.WaitsFor, w.findings = nil, []v1alpha1.UpgradeBlocker{{Name: v1alpha1.CheckNodeSkew, Message: "old"}}
	w.wantRollouts()
	if u := w.status().Upgrade; u.Phase != v1alpha1.UpgradePreflight || u.Attempt <= admitted {
		t.Errorf("the admitted attempt has not ended: %+v", u)
	}
}

func TestStalledUpgradeFollowsACorrection(t *testing.T) {
	for corrected, broken := range map[string]string{"v1.36.3": "v1.36.99", "v1.36.2": "v1.35.99", "v1.35.4": "v1.35.98"} {
		w := newUpgradeWorld(t, "v1.35.4")
		w.spec().Version, w.stuck = broken, "registry.k8s.io/kube-apiserver:"+broken
		w.wantRollouts(APIServer + " " + broken)
		w.wantCondition(v1alpha1.StalledCondition, v1alpha1.ImagePullFailedReason, "")
		w.spec().Version = corrected
		w.settle()
		w.wantCompleted(corrected)
	}
}

func TestUpgradeCheckReadsAHexadecimalQuota(t *testing.T) {
	w := newUpgradeWorld(t, "v1.35.4", func(spec *v1alpha1.TenantClusterSpec) {
		spec.Etcd.ExtraArgs = []v1alpha1.Arg{{Name: config.QuotaFlag, Value: "0x40000000"}}
	})
	w.spec().Version, w.o.Function.Members[0].DBSize = "v1.36.3", 1000<<20
	w.wantRollouts()
	w.wantCondition(v1alpha1.StalledCondition, v1alpha1.UpgradeBlockedReason, "quota of 1024 MiB")
}

func TestAddonsAreUpgradedLast(t *testing.T) {
	w := newUpgradeWorld(t, "v1.35.4")
	w.spec().Version = "v1.36.3"
	w.runUntil(v1alpha1.UpgradeControllers)
	if got := w.o.Tenant.AddonVersion(); got != "v1.35.4" {
		t.Errorf("add-ons get %s before the controllers", got)
	}
	w.status().Upgrade.Phase, w.status().Upgrade.PhaseStartedAt = v1alpha1.UpgradeAddons, tenant.TimeOf(w.o.Now)
	for _, test := range []struct {
		version string
		state   v1alpha1.AddonState
		after   time.Duration
		waits   bool
	}{
		{"v1.35.4", v1alpha1.AddonReady, time.Hour, true}, {"v1.36.3", v1alpha1.AddonProgressing, 0, true},
		{"v1.36.3", v1alpha1.AddonProgressing, time.Hour, false}, {"v1.35.4", v1alpha1.AddonFailed, time.Hour, true},
		{"v1.36.3", v1alpha1.AddonWaitingForNodes, 0, false}, {"v1.36.3", v1alpha1.AddonUnmanaged, 0, false},
	} {
		w.o.Tenant.Status.Workers = &v1alpha1.WorkersStatus{
			Version: test.version, Addons: []v1alpha1.AddonStatus{{Name: KubeProxy, State: test.state}},
		}
		o := w.observe()
		o.Now = o.Now.Add(test.after)
		got := Decide(o, w.c).Upgrade.decided
		if waits := got.Status.Phase == v1alpha1.UpgradeAddons; waits != test.waits {
			t.Errorf("%+v: %+v", test, got.Status)
		}
		if stalled := got.Stall.Reason == v1alpha1.UpgradeBlockedReason; stalled != (test.state == v1alpha1.AddonFailed) {
			t.Errorf("%+v: stall = %v", test, got.Stall)
		}
	}
}

func TestOutdatedTemplatesAreUpdatedOnRequest(t *testing.T) {
	released, templates := releasedWorld(t, "minimal")
	w := upgradeWorldOf(t, released, templates)
	if got := w.status().OutdatedTemplates; !slices.Equal(got, Components) {
		t.Fatalf("outdatedTemplates = %v", got)
	}
	w.o.Upgrade.PolicyTemplates, w.o.Upgrade.WaitsFor = true, []string{"fleet"}
	w.spec().Upgrade = &v1alpha1.TenantUpgrade{PodTemplates: v1alpha1.PodTemplatesKeep}
	if w.wantRollouts(); w.status().Upgrade != nil {
		t.Fatalf("the tenant's own setting is ignored: %+v", w.status().Upgrade)
	}
	w.spec().Upgrade = nil
	w.wantRollouts()
	w.o.Upgrade.WaitsFor = nil
	etcd := Etcd + " " + strings.TrimPrefix(w.spec().Etcd.Version, "v") + "-0"
	w.wantRollouts(append([]string{etcd}, kubernetesRollouts(w.spec().Version)...)...)
	if w.wantCompleted(w.spec().Version); len(w.status().OutdatedTemplates) > 0 {
		t.Errorf("outdatedTemplates = %v", w.status().OutdatedTemplates)
	}
}

func TestUpgradeCheckChangesNothing(t *testing.T) {
	w := newUpgradeWorld(t, "v1.35.4")
	w.findings = []v1alpha1.UpgradeBlocker{{Name: v1alpha1.CheckRemovedAPIs, Message: "in use"}}
	for request, wantError := range map[string]string{
		"v1.36.3 a": "", "1.36": "is not a version", "v1.34.1": "the same or the next minor", "v1.37.0 b": "the same or the next minor",
	} {
		w.o.Tenant.Annotations = map[string]string{v1alpha1.UpgradeCheckAnnotation: request}
		w.wantRollouts()
		got := w.status().UpgradeCheck
		if got.Request != request || !strings.Contains(got.Error, wantError) || (wantError == "") != slices.Equal(got.BlockedBy, w.findings) {
			t.Errorf("%s: result = %+v", request, got)
		}
	}
	if w.status().Upgrade != nil || w.inspection != 1 || len(w.o.Upgrade.CheckPods) > 0 {
		t.Errorf("status.upgrade = %+v, %d inspections, pods %v", w.status().Upgrade, w.inspection, w.o.Upgrade.CheckPods)
	}
}

func TestForcedUpgradeToAnUnsupportedVersionIsWithdrawn(t *testing.T) {
	w := newUpgradeWorld(t, "v1.38.0")
	w.spec().Upgrade = &v1alpha1.TenantUpgrade{SkipChecks: []v1alpha1.UpgradeCheck{v1alpha1.CheckFlags}}
	w.spec().Version = "v1.39.0"
	w.runUntil(v1alpha1.UpgradeAPIServers)
	w.wantRollouts()
	w.wantCondition(v1alpha1.StalledCondition, v1alpha1.UnsupportedVersionReason, "set the previous version")
	w.spec().Version = "v1.38.0"
	w.wantRollouts()
	if s := w.status(); s.Upgrade.Phase != v1alpha1.UpgradeCanceled || !tenant.IsTrue(s.Conditions, v1alpha1.ReadyCondition) {
		t.Errorf("upgrade %+v, conditions %+v", s.Upgrade, s.Conditions)
	}
}

func TestEtcdDowngradeIsNeitherAdvisedNorReportedAsCompleted(t *testing.T) {
	w := newUpgradeWorld(t, "v1.36.3", func(s *v1alpha1.TenantClusterSpec) { s.Etcd.Version = "v3.7.1" })
	w.spec().Etcd.Version = "v3.6.14"
	w.wantRollouts()
	w.wantCondition(v1alpha1.StalledCondition, v1alpha1.UnsupportedVersionReason, "set a 3.7 release")
	if c := tenant.FindCondition(w.status().Conditions, v1alpha1.StalledCondition); strings.Contains(c.Message, "skipChecks") {
		t.Errorf("the message advises a remedy that cannot work: %s", c.Message)
	}
	w.spec().Upgrade = &v1alpha1.TenantUpgrade{SkipChecks: []v1alpha1.UpgradeCheck{v1alpha1.CheckFlags}}
	w.runUntil(v1alpha1.UpgradeEtcd)
	w.wantRollouts()
	w.spec().Etcd.Version = "v3.7.1"
	w.wantRollouts()
	if s := w.status(); s.Upgrade.Phase != v1alpha1.UpgradeCanceled || !tenant.IsTrue(s.Conditions, v1alpha1.ReadyCondition) {
		t.Errorf("upgrade %+v, conditions %+v", s.Upgrade, s.Conditions)
	}
}

func TestUnsupportedVersionRunsOnRequest(t *testing.T) {
	w := newUpgradeWorld(t, "v1.38.0")
	w.spec().Version, w.spec().AllowUnsupportedVersion = "v1.39.0", true
	w.spec().APIServer.ExtraArgs = []v1alpha1.Arg{{Name: "new-in-this-version", Value: "1"}}
	w.wantRollouts(kubernetesRollouts("v1.39.0")...)
	s := w.status()
	if !tenant.IsFalse(s.Conditions, v1alpha1.VersionSupportedCondition) || !tenant.IsTrue(s.Conditions, v1alpha1.ReadyCondition) {
		t.Errorf("conditions %+v", s.Conditions)
	}
}

func TestEtcdVersionChangesThatEtcdForbidsAreBlocked(t *testing.T) {
	for _, step := range []struct{ from, to, want string }{
		{"v3.6.8", "v3.7.4", "needs 3.6.11 or later"}, {"v3.7.4", "v3.6.14", "set a 3.7 release"}, {"v3.6.11", "v3.7.4", ""},
	} {
		o := configuredWorld(t, "{etcd: {version: "+step.to+"}}").o
		o.Etcd.Version = step.from
		if got := renderOf(o, Config{}).ConfigurationFault(Etcd).Message; !strings.Contains(got, step.want) || (got == "") != (step.want == "") {
			t.Errorf("%s to %s: got %q, want %q", step.from, step.to, got, step.want)
		}
	}
}

func TestUpgradePhaseRestartsItsClockAfterHibernation(t *testing.T) {
	w := newUpgradeWorld(t, "v1.35.4")
	w.spec().Version = "v1.36.3"
	for w.step(); w.status().Upgrade.Phase != v1alpha1.UpgradeAPIServers; {
		w.step()
	}
	w.o.Now = w.o.Now.Add(24 * time.Hour)
	w.o.Tenant.Status.Hibernation = &v1alpha1.HibernationStatus{Phase: v1alpha1.PhaseWaking}
	if u := Decide(w.o, w.c).Status.Upgrade; u.Phase != v1alpha1.UpgradeAPIServers || w.o.Now.Sub(u.PhaseStartedAt.Time) > time.Second {
		t.Errorf("the upgrade is in phase %s since %s", u.Phase, u.PhaseStartedAt)
	}
}

func TestUpgradeListsARejectedCheckPodAsSkipped(t *testing.T) {
	w := newUpgradeWorld(t, "v1.35.4")
	w.spec().Version, w.spec().Upgrade = "v1.36.3", &v1alpha1.TenantUpgrade{RequireBackup: true}
	w.step()
	w.o.Upgrade.RefusedCheckPods = []string{UpgradeNeeds(w.observe(), w.c).CheckPods[0].Name}
	w.spec().Upgrade = nil
	w.wantRollouts(kubernetesRollouts("v1.36.3")...)
	if got := w.status().Upgrade.Skipped; len(got) != 1 || !strings.Contains(got[0].Message, w.o.Upgrade.RefusedCheckPods[0]) {
		t.Errorf("skipped = %v", got)
	}
}

func TestUpgradeWaitsForAMissingMemberOfADedicatedEtcd(t *testing.T) {
	w := newUpgradeWorld(t, "v1.36.3")
	w.spec().Etcd.Version = "v3.7.1"
	w.runUntil(v1alpha1.UpgradeEtcd)
	w.spec().Etcd.Dedicated = []v1alpha1.DedicatedResource{"events"}
	w.o.Tenant.Status.DedicatedEtcds = []v1alpha1.DedicatedEtcdStatus{{Resource: "events", Initialized: true}}
	for range 20 {
		w.step()
	}
	if u := w.status().Upgrade; u.Phase != v1alpha1.UpgradeEtcd || templateVersion(w.running[Etcd]) != "v3.7.1" {
		t.Errorf("the main etcd runs %s, and the upgrade is %+v", templateVersion(w.running[Etcd]), u)
	}
}
