package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// addonRolloutLimit is how long an upgrade waits for the pods of an add-on.
const addonRolloutLimit = 5 * time.Minute

// bootstrapAddon is the add-on in status.workers that has the configuration for kubeadm.
const bootstrapAddon = "bootstrap"

// UpgradeSteps are the actions of the upgrade feature.
type UpgradeSteps struct {
	// CheckPods are to be created.
	CheckPods []*corev1.Pod
	// RequestSnapshot names the EtcdBackups whose reconcile request annotation is to be set to SnapshotRequest.
	RequestSnapshot []string
	SnapshotRequest string

	decided  bool
	status   *v1alpha1.UpgradeStatus
	check    *v1alpha1.UpgradeCheckStatus
	outdated []string
}

// upgrader computes the next status.upgrade from the stored one.
type upgrader struct {
	o     Observed
	c     Config
	p     *Plan
	u     *v1alpha1.UpgradeStatus // a copy; nil if there has been no upgrade
	stall fault
}

func planUpgrade(o Observed, c Config, p *Plan) fault {
	p.Upgrade = UpgradeSteps{decided: true, outdated: outdatedTemplates(o, c), check: dryRunResult(o, c)}
	if starting := p.Rotation.Keyring; starting != nil { // A rotation that starts in this reconcile goes first.
		o.Rotation.Keyring = starting
	}
	m := upgrader{o: o, c: c, p: p, u: o.Tenant.Status.Upgrade.DeepCopy()}
	if upgradable(o) && o.Tenant.DeletionTimestamp.IsZero() {
		m.advance()
	}
	p.Upgrade.status = m.u
	planCheckPods(o, c, p)
	return m.stall
}

func (m *upgrader) advance() {
	switch {
	case !m.u.Pending():
		m.startIfRequested()
	case !m.u.InProgress() || m.u.Phase == v1alpha1.UpgradeBackup:
		m.prepare()
	case m.o.Upgrade.requested.Awake():
		m.followCorrection()
		m.rollOut()
	case isWaking(m.o): // Time in hibernation does not count toward the timeouts of a phase.
		m.u.PhaseStartedAt = timeOf(m.o.Now)
	}
}

// request returns what the spec and the policies ask for, and whether that differs from what is deployed.
func (m *upgrader) request() (to v1alpha1.UpgradeVersions, templates, needed bool) {
	to, templates = nextVersions(m.o, m.c), wantsLatestTemplates(m.o) && len(m.p.Upgrade.outdated) > 0
	return to, templates, templates || to != deployedVersions(m.o)
}

// startIfRequested begins a new attempt, which no policy has admitted.
func (m *upgrader) startIfRequested() {
	to, templates, needed := m.request()
	if !needed {
		return
	}
	var last int64
	if m.u != nil {
		last = m.u.Attempt
	}
	// The time keeps attempts growing when the status is lost.
	m.u = &v1alpha1.UpgradeStatus{
		From: runningVersions(m.o), To: to, PodTemplates: templates, Attempt: max(last+1, m.o.Now.Unix()),
	}
	m.enter(v1alpha1.UpgradePreflight, "running the preflight checks")
}

func (m *upgrader) enter(phase v1alpha1.UpgradePhase, message string) {
	m.u.Phase, m.u.Message, m.u.PhaseStartedAt, m.u.BlockedBy = phase, message, timeOf(m.o.Now), nil
}

// prepare runs the phases that change nothing, so that the request can still change freely.
func (m *upgrader) prepare() {
	to, templates, needed := m.request()
	paused := upgradeSpec(m.o.Tenant).Paused
	interrupted := m.u.Phase != v1alpha1.UpgradePreflight && (paused || !m.o.Upgrade.requested.Awake())
	switch {
	case !needed:
		m.enter(v1alpha1.UpgradeCanceled, "the upgrade was withdrawn before it changed anything")
	case to != m.u.To || templates != m.u.PodTemplates || interrupted:
		m.startIfRequested() // After a pause, checks and snapshots would be out of date.
	case paused:
		m.u.Message, m.u.BlockedBy, m.u.CheckedAt = "paused before the preflight checks", nil, nil
	case m.u.Phase == v1alpha1.UpgradeBackup:
		m.backUp()
	case m.u.Phase == v1alpha1.UpgradeQueued && len(m.o.Upgrade.WaitsFor) > 0:
		m.u.Message = waitingForPolicies(m.o)
	default:
		m.preflight()
	}
}

func waitingForPolicies(o Observed) string {
	return "waiting for UpgradePolicy " + strings.Join(o.Upgrade.WaitsFor, " and ")
}

// preflight runs the checks: before the tenant is queued, and again once it is admitted.
func (m *upgrader) preflight() {
	if dryRunRequest(m.o) != "" { // This reconcile has observed for the dry run.
		return
	}
	result := runUpgradeChecks(m.o, m.c)
	if m.o.Upgrade.Inspected {
		m.u.CheckedAt = new(timeOf(m.o.Now))
	}
	switch {
	case len(result.failed) > 0 && m.u.Phase == v1alpha1.UpgradeQueued:
		m.startIfRequested() // The policy gets its slot back.
	case len(result.failed) > 0:
		m.u.Skipped = result.skipped
		m.block(result.failed)
	case result.waiting != "":
		m.u.Message, m.u.BlockedBy = result.waiting, nil
	case len(m.o.Upgrade.WaitsFor) > 0:
		m.u.Skipped = result.skipped
		m.enter(v1alpha1.UpgradeQueued, waitingForPolicies(m.o))
	default:
		m.u.Skipped, m.u.StartedAt = result.skipped, new(timeOf(m.o.Now))
		m.enter(v1alpha1.UpgradeBackup, "requesting a snapshot")
	}
}

// block reports failed checks, and stalls the tenant if one of them needs a user.
func (m *upgrader) block(failed []failedCheck) {
	m.u.BlockedBy = blockersOf(failed)
	var causes []string
	for _, b := range m.u.BlockedBy {
		causes = append(causes, fmt.Sprintf("%s (%s)", b.Name, b.Message))
	}
	m.u.Message = "blocked by " + strings.Join(causes, " and ")
	for _, f := range failed {
		if f.reason != "" && m.o.Now.Sub(m.u.PhaseStartedAt.Time) >= f.grace {
			m.stall = fault{f.reason, describeUpgrade(m.u) + " is " + m.u.Message +
				"; to upgrade anyway, add the check to spec.upgrade.skipChecks"}
			return
		}
	}
}

// followCorrection lets a user correct the version of an upgrade that has stalled. Any other change waits for its end.
func (m *upgrader) followCorrection() {
	to := nextVersions(m.o, m.c)
	if to == m.u.To || !isTrue(m.o.Tenant.Status.Conditions, v1alpha1.StalledCondition) {
		return
	}
	if minorNumber(to.Kubernetes) != minorNumber(m.u.To.Kubernetes) {
		// If the spec is back at the deployed versions, no new attempt replaces this one.
		m.enter(v1alpha1.UpgradeCanceled, "the upgrade was withdrawn before it changed the API servers")
		m.startIfRequested()
		return
	}
	m.u.To = to
	m.enter(v1alpha1.UpgradeEtcd, "")
}

// rollOut moves to the first phase that has something left to do.
func (m *upgrader) rollOut() {
	if !m.u.InProgress() {
		return
	}
	for _, phase := range upgradePhases[slices.Index(upgradePhases, m.u.Phase):] {
		left := m.remaining(phase)
		switch {
		case phase == v1alpha1.UpgradeCompleted:
			m.enter(phase, "finished "+describeUpgrade(m.u))
			m.startIfRequested() // In the same write, so that the status never claims that the spec has been reached.
		case left == "":
			continue
		case phase == m.u.Phase:
			m.u.Message = left
		case upgradeSpec(m.o.Tenant).Paused:
			m.u.Message = "paused before phase " + string(phase)
		default:
			m.enter(phase, left)
		}
		return
	}
}

// remaining describes what a phase has yet to do; empty if nothing.
func (m *upgrader) remaining(phase v1alpha1.UpgradePhase) string {
	var left []string
	for _, component := range Components {
		if upgradePhaseOf[component] == phase && !m.upgraded(component) {
			left = append(left, component)
		}
	}
	switch {
	case phase == v1alpha1.UpgradeAddons:
		return m.remainingAddons()
	case len(left) == 0:
		return ""
	case phase == v1alpha1.UpgradeEtcd:
		return "rolling out etcd " + m.u.To.Etcd + ", one member at a time"
	}
	return "rolling out " + strings.Join(left, " and ") + " " + m.u.To.Kubernetes
}

// remainingAddons waits until the add-ons are applied for the new version. The pods of kube-proxy get a limited time,
// because a node that is down would keep them from ever being updated.
func (m *upgrader) remainingAddons() string {
	workers := m.o.Tenant.Status.Workers
	if workers == nil || m.u.From.Kubernetes == m.u.To.Kubernetes {
		return ""
	}
	if workers.Version != m.u.To.Kubernetes {
		m.stallOnFailedAddon(workers.Addons)
		return "waiting for the add-ons to be applied for " + m.u.To.Kubernetes + "; see status.workers.addons"
	}
	rolling := slices.ContainsFunc(workers.Addons, func(a v1alpha1.AddonStatus) bool {
		return a.Name == KubeProxy && a.State == v1alpha1.AddonProgressing
	})
	if rolling && (m.u.Phase != v1alpha1.UpgradeAddons || m.o.Now.Sub(m.u.PhaseStartedAt.Time) < addonRolloutLimit) {
		return "rolling out kube-proxy " + m.u.To.Kubernetes
	}
	return ""
}

// stallOnFailedAddon reports an add-on that keeps the upgrade from ending, and with it rotations and further upgrades.
func (m *upgrader) stallOnFailedAddon(addons []v1alpha1.AddonStatus) {
	if m.u.Phase != v1alpha1.UpgradeAddons || m.o.Now.Sub(m.u.PhaseStartedAt.Time) < addonRolloutLimit {
		return
	}
	for _, a := range addons {
		if a.State == v1alpha1.AddonFailed && (a.Name == KubeProxy || a.Name == bootstrapAddon) {
			m.stall = fault{v1alpha1.UpgradeBlockedReason,
				fmt.Sprintf("%s cannot finish, because add-on %s has failed: %s", describeUpgrade(m.u), a.Name, a.Message)}
			return
		}
	}
}

func (m *upgrader) upgraded(component string) bool {
	if m.u.PodTemplates && slices.Contains(m.p.Upgrade.outdated, component) {
		return false
	}
	if component == Etcd {
		return m.etcdUpgraded()
	}
	d, to := m.o.Deployments[component], m.u.To.Kubernetes
	// A terminating pod counts: an old API server still answers while it drains.
	old := slices.ContainsFunc(m.o.Upgrade.Pods, func(p VersionedPod) bool { return p.Component == component && p.Version != to })
	if d.Version != to || old {
		return false
	}
	return m.u.Phase != upgradePhaseOf[component] || d.rolled() && !templatePending(m.o, *m.p, component)
}

// etcdUpgraded covers the dedicated etcds too. Health counts only if the members have been restarted.
func (m *upgrader) etcdUpgraded() bool {
	restarted := m.u.Phase == v1alpha1.UpgradeEtcd
	needsHealth := restarted && !skipsCheck(m.o.Tenant, v1alpha1.CheckEtcdHealth)
	for _, pod := range m.o.Upgrade.Pods {
		if isEtcdPod(pod) && (pod.Version != m.u.To.Etcd || needsHealth && !pod.Ready) {
			return false
		}
	}
	return deployedVersions(m.o).Etcd == m.u.To.Etcd && (!restarted || etcdSettled(m.o, needsHealth))
}

func isEtcdPod(pod VersionedPod) bool { return strings.HasPrefix(pod.Component, Etcd) }

func etcdSettled(o Observed, needsHealth bool) bool {
	for i := range EtcdReplicas(o) {
		if m := member(o, memberPod(i)); m.Outdated || m.Ending || needsHealth && !m.Healthy {
			return false
		}
	}
	return true
}

// describeUpgrade names an upgrade in a sentence.
func describeUpgrade(u *v1alpha1.UpgradeStatus) string {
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
