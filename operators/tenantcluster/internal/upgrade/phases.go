// Package upgrade checks a tenant's upgrade, moves it through its phases, and holds back the versions that are not due.
package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// phases are the phases of a started upgrade, in order.
var phases = []v1alpha1.UpgradePhase{
	v1alpha1.UpgradeBackup, v1alpha1.UpgradeEtcd, v1alpha1.UpgradeAPIServers, v1alpha1.UpgradeControllers,
	v1alpha1.UpgradeAddons, v1alpha1.UpgradeCompleted,
}

var phaseOf = map[string]v1alpha1.UpgradePhase{
	tenant.Etcd: v1alpha1.UpgradeEtcd, tenant.APIServer: v1alpha1.UpgradeAPIServers,
	tenant.ControllerManager: v1alpha1.UpgradeControllers, tenant.Scheduler: v1alpha1.UpgradeControllers,
}

// Reached reports whether the stored phase permits a component to be upgraded. Acting only on a stored phase makes
// every step resumable, and lets the optimistic lock of the status write settle a race with a change of the spec.
func Reached(u *v1alpha1.UpgradeStatus, component string) bool {
	return u.InProgress() && slices.Index(phases, u.Phase) >= slices.Index(phases, phaseOf[component])
}

// Spec returns spec.upgrade, which is empty if it is not set.
func Spec(t *v1alpha1.TenantCluster) v1alpha1.TenantUpgrade {
	return *cmp.Or(t.Spec.Upgrade, &v1alpha1.TenantUpgrade{})
}

// addonRolloutLimit is how long an upgrade waits for the pods of an add-on.
const addonRolloutLimit = 5 * time.Minute

// bootstrapAddon is the add-on in status.workers that has the configuration for kubeadm.
const bootstrapAddon = "bootstrap"

// Input is what decides the next status.upgrade.
type Input struct {
	Now      time.Time
	Versions Versions
	// Outdated are the components whose template is that of an older release. LatestTemplates is true if a policy of the
	// tenant asks for new ones.
	Outdated        []string
	LatestTemplates bool
	// WaitsFor names the UpgradePolicies that have not admitted the current attempt.
	WaitsFor []string
	Backups  []v1alpha1.EtcdBackup
	// RolledOut is true for a component whose pods all have their template, and are ready unless they are etcd's.
	RolledOut   map[string]bool
	EtcdHealthy bool
	Waking      bool
	// Checks runs the preflight checks; it is nil while a dry run of the checks is requested, which goes first.
	// Inspected is true if the checks inside the tenant have just run.
	Checks    func() CheckResult
	Inspected bool
}

// Result is the next status.upgrade, and what it needs.
type Result struct {
	Status *v1alpha1.UpgradeStatus
	Stall  tenant.Fault
	// Backups names the EtcdBackups from which to request a snapshot, with the annotation's value Request.
	Backups []string
	Request string
}

// upgrader holds the state of one call of Advance.
type upgrader struct {
	in     Input
	result Result
	tenant *v1alpha1.TenantCluster
	status *v1alpha1.UpgradeStatus // a copy; nil if there has been no upgrade
}

// Advance takes one step from the stored status.
func Advance(in Input) Result {
	m := upgrader{in: in, tenant: in.Versions.Tenant, status: in.Versions.Tenant.Status.Upgrade.DeepCopy()}
	m.advance()
	m.result.Status = m.status
	return m.result
}

func (m *upgrader) advance() {
	switch {
	case !m.status.Pending():
		m.startIfRequested()
	case !m.status.InProgress() || m.status.Phase == v1alpha1.UpgradeBackup:
		m.prepare()
	case m.tenant.Awake():
		m.followCorrection()
		m.rollOut()
	case m.in.Waking: // Time in hibernation does not count toward the timeouts of a phase.
		m.status.PhaseStartedAt = tenant.TimeOf(m.in.Now)
	}
}

// request returns what the spec and the policies ask for, and whether that differs from what is deployed.
func (m *upgrader) request() (to v1alpha1.UpgradeVersions, templates, needed bool) {
	own := Spec(m.tenant).PodTemplates
	wantsLatest := own == v1alpha1.PodTemplatesLatest || own == "" && m.in.LatestTemplates
	to, templates = NextVersions(m.in.Versions), wantsLatest && len(m.in.Outdated) > 0
	return to, templates, templates || to != DeployedVersions(m.in.Versions)
}

// startIfRequested begins a new attempt, which no policy has admitted.
func (m *upgrader) startIfRequested() {
	to, templates, needed := m.request()
	if !needed {
		return
	}
	var last int64
	if m.status != nil {
		last = m.status.Attempt
	}
	// The time keeps attempts growing when the status is lost.
	m.status = &v1alpha1.UpgradeStatus{
		From: RunningVersions(m.in.Versions), To: to, PodTemplates: templates, Attempt: max(last+1, m.in.Now.Unix()),
	}
	m.enter(v1alpha1.UpgradePreflight, "running the preflight checks")
}

func (m *upgrader) enter(phase v1alpha1.UpgradePhase, message string) {
	m.status.Phase, m.status.Message, m.status.PhaseStartedAt, m.status.BlockedBy = phase, message, tenant.TimeOf(m.in.Now), nil
}

// prepare runs the phases that change nothing, so that the request can still change freely.
func (m *upgrader) prepare() {
	to, templates, needed := m.request()
	paused := Spec(m.tenant).Paused
	interrupted := m.status.Phase != v1alpha1.UpgradePreflight && (paused || !m.tenant.Awake())
	switch {
	case !needed:
		m.enter(v1alpha1.UpgradeCanceled, "the upgrade was withdrawn before it changed anything")
	case to != m.status.To || templates != m.status.PodTemplates || interrupted:
		m.startIfRequested() // After a pause, checks and snapshots would be out of date.
	case paused:
		m.status.Message, m.status.BlockedBy, m.status.CheckedAt = "paused before the preflight checks", nil, nil
	case m.status.Phase == v1alpha1.UpgradeBackup:
		m.backUp()
	case m.status.Phase == v1alpha1.UpgradeQueued && len(m.in.WaitsFor) > 0:
		m.status.Message = m.waitingForPolicies()
	default:
		m.preflight()
	}
}

func (m *upgrader) waitingForPolicies() string {
	return "waiting for UpgradePolicy " + strings.Join(m.in.WaitsFor, " and ")
}

// preflight runs the checks: before the tenant is queued, and again once it is admitted.
func (m *upgrader) preflight() {
	if m.in.Checks == nil {
		return
	}
	result := m.in.Checks()
	if m.in.Inspected {
		m.status.CheckedAt = new(tenant.TimeOf(m.in.Now))
	}
	switch {
	case len(result.Failed) > 0 && m.status.Phase == v1alpha1.UpgradeQueued:
		m.startIfRequested() // A new attempt frees the slot that the UpgradePolicy gave this one.
	case len(result.Failed) > 0:
		m.status.Skipped = result.Skipped
		m.block(result.Failed)
	case result.Waiting != "":
		m.status.Message, m.status.BlockedBy = result.Waiting, nil
	case len(m.in.WaitsFor) > 0:
		m.status.Skipped = result.Skipped
		m.enter(v1alpha1.UpgradeQueued, m.waitingForPolicies())
	default:
		m.status.Skipped, m.status.StartedAt = result.Skipped, new(tenant.TimeOf(m.in.Now))
		m.enter(v1alpha1.UpgradeBackup, "requesting a snapshot")
	}
}

// block reports failed checks, and stalls the tenant if one of them needs a user.
func (m *upgrader) block(failed []FailedCheck) {
	m.status.BlockedBy = BlockersOf(failed)
	var causes []string
	for _, b := range m.status.BlockedBy {
		causes = append(causes, fmt.Sprintf("%s (%s)", b.Name, b.Message))
	}
	m.status.Message = "blocked by " + strings.Join(causes, " and ")
	for _, f := range failed {
		if f.Reason != "" && m.in.Now.Sub(m.status.PhaseStartedAt.Time) >= f.Grace {
			m.result.Stall = tenant.Stall(f.Reason, Describe(m.status)+" is "+m.status.Message+
				"; to upgrade anyway, add the check to spec.upgrade.skipChecks")
			return
		}
	}
}

// followCorrection lets a user correct the version of an upgrade that has stalled. Any other change waits for its end.
func (m *upgrader) followCorrection() {
	to := NextVersions(m.in.Versions)
	if to == m.status.To || !tenant.IsTrue(m.tenant.Status.Conditions, v1alpha1.StalledCondition) {
		return
	}
	if MinorNumber(to.Kubernetes) != MinorNumber(m.status.To.Kubernetes) {
		// If the spec is back at the deployed versions, no new attempt replaces this one.
		m.enter(v1alpha1.UpgradeCanceled, "the upgrade was withdrawn before it changed the API servers")
		m.startIfRequested()
		return
	}
	m.status.To = to
	m.enter(v1alpha1.UpgradeEtcd, "")
}

// rollOut moves to the first phase that has something left to do.
func (m *upgrader) rollOut() {
	if !m.status.InProgress() {
		return
	}
	for _, phase := range phases[slices.Index(phases, m.status.Phase):] {
		left := m.remaining(phase)
		switch {
		case phase == v1alpha1.UpgradeCompleted:
			m.enter(phase, "finished "+Describe(m.status))
			m.startIfRequested() // In the same write, so that the status never claims that the spec has been reached.
		case left == "":
			continue
		case phase == m.status.Phase:
			m.status.Message = left
		case Spec(m.tenant).Paused:
			m.status.Message = "paused before phase " + string(phase)
		default:
			m.enter(phase, left)
		}
		return
	}
}

// remaining describes what a phase has yet to do; empty if nothing.
func (m *upgrader) remaining(phase v1alpha1.UpgradePhase) string {
	var left []string
	for _, component := range tenant.Components {
		if phaseOf[component] == phase && !m.upgraded(component) {
			left = append(left, component)
		}
	}
	switch {
	case phase == v1alpha1.UpgradeAddons:
		return m.remainingAddons()
	case len(left) == 0:
		return ""
	case phase == v1alpha1.UpgradeEtcd:
		return "rolling out etcd " + m.status.To.Etcd + ", one member at a time"
	}
	return "rolling out " + strings.Join(left, " and ") + " " + m.status.To.Kubernetes
}

// OutdatedAddons names the add-ons that keep the image of an earlier release, unless they cannot be applied anyway.
func OutdatedAddons(t *v1alpha1.TenantCluster) (names []string) {
	for _, addon := range cmp.Or(t.Status.Workers, &v1alpha1.WorkersStatus{}).Addons {
		if addon.NextImage != "" && addon.State != v1alpha1.AddonFailed && addon.State != v1alpha1.AddonUnmanaged {
			names = append(names, addon.Name)
		}
	}
	return names
}

// remainingAddons waits until the add-ons are applied for the new version. Their pods get a limited time, because a node
// that is down would keep them from ever being updated.
func (m *upgrader) remainingAddons() string {
	workers, newVersion := m.tenant.Status.Workers, m.status.From.Kubernetes != m.status.To.Kubernetes
	if workers == nil || !newVersion && !m.status.PodTemplates {
		return ""
	}
	if newVersion && workers.Version != m.status.To.Kubernetes {
		m.stallOnFailedAddon(workers.Addons)
		return "waiting for the add-ons to be applied for " + m.status.To.Kubernetes + "; see status.workers.addons"
	}
	if outdated := OutdatedAddons(m.tenant); len(outdated) > 0 {
		return "updating " + strings.Join(outdated, " and ")
	}
	return m.rollingAddon(workers.Addons)
}

func (m *upgrader) rollingAddon(addons []v1alpha1.AddonStatus) string {
	if m.status.Phase == v1alpha1.UpgradeAddons && m.in.Now.Sub(m.status.PhaseStartedAt.Time) >= addonRolloutLimit {
		return ""
	}
	for _, a := range addons {
		switch {
		case a.State != v1alpha1.AddonProgressing: // It is not rolling out.
		case a.Name == tenant.KubeProxy:
			return "rolling out kube-proxy " + m.status.To.Kubernetes
		case a.Image != "": // Only built-in add-ons report an image.
			return "rolling out " + a.Name
		}
	}
	return ""
}

// stallOnFailedAddon reports an add-on that keeps the upgrade from ending, and with it rotations and further upgrades.
func (m *upgrader) stallOnFailedAddon(addons []v1alpha1.AddonStatus) {
	if m.status.Phase != v1alpha1.UpgradeAddons || m.in.Now.Sub(m.status.PhaseStartedAt.Time) < addonRolloutLimit {
		return
	}
	for _, a := range addons {
		if a.State == v1alpha1.AddonFailed && (a.Name == tenant.KubeProxy || a.Name == bootstrapAddon) {
			m.result.Stall = tenant.Stall(v1alpha1.UpgradeBlockedReason,
				fmt.Sprintf("%s cannot finish, because add-on %s has failed: %s", Describe(m.status), a.Name, a.Message))
			return
		}
	}
}

func (m *upgrader) upgraded(component string) bool {
	if m.status.PodTemplates && slices.Contains(m.in.Outdated, component) {
		return false
	}
	if component == tenant.Etcd {
		return m.etcdUpgraded()
	}
	to := m.status.To.Kubernetes
	// A terminating pod counts: an old API server still answers while it drains.
	old := slices.ContainsFunc(m.in.Versions.Pods, func(p VersionedPod) bool { return p.Component == component && p.Version != to })
	if m.in.Versions.Deployed[component] != to || old {
		return false
	}
	return m.status.Phase != phaseOf[component] || m.in.RolledOut[component]
}

// etcdUpgraded reports whether all etcds run the target version. Health counts only in the phase that restarts them.
func (m *upgrader) etcdUpgraded() bool {
	restarted := m.status.Phase == v1alpha1.UpgradeEtcd
	needsHealth := restarted && !SkipsCheck(m.tenant, v1alpha1.CheckEtcdHealth)
	for _, pod := range m.in.Versions.Pods {
		if IsEtcdPod(pod) && (pod.Version != m.status.To.Etcd || needsHealth && !pod.Ready) {
			return false
		}
	}
	return DeployedVersions(m.in.Versions).Etcd == m.status.To.Etcd && (!restarted || m.in.RolledOut[tenant.Etcd] && (!needsHealth || m.in.EtcdHealthy))
}

// IsEtcdPod reports whether a pod belongs to the main etcd or a dedicated one.
func IsEtcdPod(pod VersionedPod) bool { return strings.HasPrefix(pod.Component, tenant.Etcd) }

// Describe names an upgrade in a sentence.
func Describe(u *v1alpha1.UpgradeStatus) string {
	switch kubernetes, etcd := u.From.Kubernetes != u.To.Kubernetes, u.From.Etcd != u.To.Etcd; {
	case kubernetes && etcd:
		return fmt.Sprintf("the upgrade to %s and etcd %s", u.To.Kubernetes, u.To.Etcd)
	case etcd:
		return "the upgrade to etcd " + u.To.Etcd
	case !kubernetes && u.PodTemplates:
		return "the update of the pod templates"
	}
	return "the upgrade to " + u.To.Kubernetes
}
