// Package upgrade checks a tenant's upgrade, moves it through its phases, and holds back the versions that are not due.
package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/versions"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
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

// upgrader holds the state of one call of Decide.
type upgrader struct {
	Planner
	Decision
	running disruption.Running
	pending map[string]bool // the components whose workloads will change
}

// advance takes one step from the stored status.
func (m *upgrader) advance() {
	switch {
	case !m.Status.Pending():
		m.startIfRequested()
	case !m.Status.InProgress() || m.Status.Phase == v1alpha1.UpgradeBackup:
		m.prepare()
	case m.Tenant.Awake():
		m.followCorrection()
		m.rollOut()
	case m.IsWaking(): // Time in hibernation does not count toward the timeouts of a phase.
		m.Status.PhaseStartedAt = tenant.TimeOf(m.Now)
	}
}

// request returns what the spec and the policies ask for, and whether that differs from what is deployed.
func (m *upgrader) request() (to v1alpha1.UpgradeVersions, templates, needed bool) {
	own := Spec(m.Tenant).PodTemplates
	wantsLatest := own == v1alpha1.PodTemplatesLatest || own == "" && m.Seen.PolicyTemplates
	to, templates = m.NextVersions(), wantsLatest && len(m.outdated) > 0
	return to, templates, templates || to != m.deployedVersions()
}

// startIfRequested begins a new attempt, which no policy has admitted.
func (m *upgrader) startIfRequested() {
	to, templates, needed := m.request()
	if !needed {
		return
	}
	last := cmp.Or(m.Status, &v1alpha1.UpgradeStatus{}).Attempt
	// The time keeps attempts growing when the status is lost.
	m.Status = &v1alpha1.UpgradeStatus{
		From: m.runningVersions(), To: to, PodTemplates: templates, Attempt: max(last+1, m.Now.Unix()),
	}
	m.enter(v1alpha1.UpgradePreflight, "running the preflight checks")
}

func (m *upgrader) enter(phase v1alpha1.UpgradePhase, message string) {
	m.Status.Phase, m.Status.Message, m.Status.PhaseStartedAt, m.Status.BlockedBy = phase, message, tenant.TimeOf(m.Now), nil
}

// prepare runs the phases that change nothing, so that the request can still change freely.
func (m *upgrader) prepare() {
	to, templates, needed := m.request()
	paused := Spec(m.Tenant).Paused
	interrupted := m.Status.Phase != v1alpha1.UpgradePreflight && (paused || !m.Tenant.Awake())
	switch {
	case !needed:
		m.enter(v1alpha1.UpgradeCanceled, "the upgrade was withdrawn before it changed anything")
	case to != m.Status.To || templates != m.Status.PodTemplates || interrupted:
		m.startIfRequested() // After a pause, checks and snapshots would be out of date.
	case paused:
		m.Status.Message, m.Status.BlockedBy, m.Status.CheckedAt = "paused before the preflight checks", nil, nil
	case m.Status.Phase == v1alpha1.UpgradeBackup:
		m.backUp()
	case m.Status.Phase == v1alpha1.UpgradeQueued && len(m.Seen.WaitsFor) > 0:
		m.Status.Message = m.waitingForPolicies()
	default:
		m.preflight()
	}
}

func (m *upgrader) waitingForPolicies() string {
	return "waiting for UpgradePolicy " + strings.Join(m.Seen.WaitsFor, " and ")
}

// preflight runs the checks: before the tenant is queued, and again once it is admitted.
func (m *upgrader) preflight() {
	if dryRunRequest(m.Tenant) != "" { // A dry run of the checks goes first.
		return
	}
	failed, skipped, waiting := m.runChecks(m.running)
	if m.Seen.Inspected {
		m.Status.CheckedAt = new(tenant.TimeOf(m.Now))
	}
	switch {
	case len(failed) > 0 && m.Status.Phase == v1alpha1.UpgradeQueued:
		m.startIfRequested() // A new attempt frees the slot that the UpgradePolicy gave this one.
	case len(failed) > 0:
		m.Status.Skipped = skipped
		m.block(failed)
	case waiting != "":
		m.Status.Message, m.Status.BlockedBy = waiting, nil
	case len(m.Seen.WaitsFor) > 0:
		m.Status.Skipped = skipped
		m.enter(v1alpha1.UpgradeQueued, m.waitingForPolicies())
	default:
		m.Status.Skipped, m.Status.StartedAt = skipped, new(tenant.TimeOf(m.Now))
		m.enter(v1alpha1.UpgradeBackup, "requesting a snapshot")
	}
}

// block reports failed checks, and stalls the tenant if one of them needs a user.
func (m *upgrader) block(failed []FailedCheck) {
	m.Status.BlockedBy = BlockersOf(failed)
	var causes []string
	for _, b := range m.Status.BlockedBy {
		causes = append(causes, fmt.Sprintf("%s (%s)", b.Name, b.Message))
	}
	m.Status.Message = "blocked by " + strings.Join(causes, " and ")
	advice := "; to upgrade anyway, add the check to spec.upgrade.skipChecks"
	if slices.ContainsFunc(failed, func(f FailedCheck) bool { return f.BlocksRollout }) {
		advice = ""
	}
	for _, f := range failed {
		if f.Reason != "" && m.Now.Sub(m.Status.PhaseStartedAt.Time) >= f.Grace {
			m.Stall = tenant.Stall(f.Reason, Describe(m.Status)+" is "+m.Status.Message+advice)
			return
		}
	}
}

// followCorrection lets a user correct the version of an upgrade that has stalled. Any other change waits for its end.
func (m *upgrader) followCorrection() {
	to := m.NextVersions()
	if to == m.Status.To || !tenant.IsTrue(m.Tenant.Status.Conditions, v1alpha1.StalledCondition) {
		return
	}
	unchanged := to == m.Status.From && to == m.deployedVersions() && m.MainEtcd().RolledOut() && !m.Status.PodTemplates
	if unchanged || versions.Minor(to.Kubernetes) != versions.Minor(m.Status.To.Kubernetes) {
		// If the spec is back at the deployed versions, no new attempt replaces this one.
		m.enter(v1alpha1.UpgradeCanceled, "the upgrade was withdrawn before it changed the API servers")
		m.startIfRequested()
		return
	}
	m.Status.To = to
	m.enter(v1alpha1.UpgradeEtcd, "")
}

// rollOut moves to the first phase that has something left to do.
func (m *upgrader) rollOut() {
	if !m.Status.InProgress() {
		return
	}
	for _, phase := range phases[slices.Index(phases, m.Status.Phase):] {
		left := m.remaining(phase)
		switch {
		case phase == v1alpha1.UpgradeCompleted:
			m.enter(phase, "finished "+Describe(m.Status))
			m.startIfRequested() // In the same write, so that the status never claims that the spec has been reached.
		case left == "":
			continue
		case phase == m.Status.Phase:
			m.Status.Message = left
		case Spec(m.Tenant).Paused:
			m.Status.Message = "paused before phase " + string(phase)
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
		return "rolling out etcd " + m.Status.To.Etcd + ", one member at a time"
	}
	return "rolling out " + strings.Join(left, " and ") + " " + m.Status.To.Kubernetes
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
	workers, newVersion := m.Tenant.Status.Workers, m.Status.From.Kubernetes != m.Status.To.Kubernetes
	if workers == nil || !newVersion && !m.Status.PodTemplates {
		return ""
	}
	overdue := m.Status.Phase == v1alpha1.UpgradeAddons && m.Now.Sub(m.Status.PhaseStartedAt.Time) >= addonRolloutLimit
	switch outdated := OutdatedAddons(m.Tenant); {
	case newVersion && workers.Version != m.Status.To.Kubernetes:
		if overdue {
			m.stallOnFailedAddon(workers.Addons)
		}
		return "waiting for the add-ons to be applied for " + m.Status.To.Kubernetes + "; see status.workers.addons"
	case len(outdated) > 0:
		return "updating " + strings.Join(outdated, " and ")
	case overdue:
		return ""
	}
	return m.rollingAddon(workers.Addons)
}

func (m *upgrader) rollingAddon(addons []v1alpha1.AddonStatus) string {
	for _, a := range addons {
		switch {
		case a.State != v1alpha1.AddonProgressing: // It is not rolling out.
		case a.Name == tenant.KubeProxy:
			return "rolling out kube-proxy " + m.Status.To.Kubernetes
		case a.Image != "": // Only built-in add-ons report an image.
			return "rolling out " + a.Name
		}
	}
	return ""
}

// stallOnFailedAddon reports an add-on that keeps the upgrade from ending, and with it rotations and further upgrades.
func (m *upgrader) stallOnFailedAddon(addons []v1alpha1.AddonStatus) {
	for _, a := range addons {
		if a.State == v1alpha1.AddonFailed && (a.Name == tenant.KubeProxy || a.Name == bootstrapAddon) {
			m.Stall = tenant.Stall(v1alpha1.UpgradeBlockedReason,
				fmt.Sprintf("%s cannot finish, because add-on %s has failed: %s", Describe(m.Status), a.Name, a.Message))
			return
		}
	}
}

func (m *upgrader) upgraded(component string) bool {
	if m.Status.PodTemplates && slices.Contains(m.outdated, component) {
		return false
	}
	if component == tenant.Etcd {
		return m.etcdUpgraded()
	}
	to := m.Status.To.Kubernetes
	// A terminating pod counts: an old API server still answers while it drains.
	old := slices.ContainsFunc(m.Seen.Pods, func(p VersionedPod) bool { return p.Component == component && p.Version != to })
	if m.DeployedVersion(component) != to || old {
		return false
	}
	return m.Status.Phase != phaseOf[component] || m.Rolled(component) && !m.pending[component]
}

// etcdUpgraded reports whether all etcds run the target version. Health counts only in the phase that restarts them.
func (m *upgrader) etcdUpgraded() bool {
	restarted := m.Status.Phase == v1alpha1.UpgradeEtcd
	needsHealth := restarted && !SkipsCheck(m.Tenant, v1alpha1.CheckEtcdHealth)
	for _, pod := range m.Seen.Pods {
		if tenant.IsEtcd(pod.Component) && (pod.Version != m.Status.To.Etcd || needsHealth && !pod.Ready) {
			return false
		}
	}
	unfinished := func(e datastore.Etcd) bool { // A member's pod may be missing from the list above.
		return !e.RolledOut() || m.pending[e.Name()] || needsHealth && len(e.Unready(e.Replicas())) > 0
	}
	return m.deployedVersions().Etcd == m.Status.To.Etcd && (!restarted || !slices.ContainsFunc(m.Etcds, unfinished))
}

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
