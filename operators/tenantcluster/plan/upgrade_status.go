package plan

import (
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgrade"
)

// upgradeStepDelay is the wait after a phase has been stored. A change of the status starts no reconcile.
const upgradeStepDelay = 200 * time.Millisecond

// upgradeStatus reports the upgrade. RollingOut keeps describing the pods only.
func upgradeStatus(o Observed, p Plan, s *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition {
	stored := o.Tenant.Status
	s.Upgrade, s.UpgradeCheck, s.OutdatedTemplates = stored.Upgrade, stored.UpgradeCheck, stored.OutdatedTemplates
	if p.Upgrade.decided {
		s.Upgrade, s.UpgradeCheck, s.OutdatedTemplates = p.Upgrade.status, p.Upgrade.check, p.Upgrade.outdated
	}
	reportAPIServerVersions(o, p, s)
	u := s.Upgrade
	if !u.Pending() || !tenant.IsTrue(desired, v1alpha1.ReadyCondition) {
		return desired
	}
	reason := v1alpha1.UpgradingReason
	switch {
	case upgrade.Spec(o.Tenant).Paused:
		reason = v1alpha1.UpgradePausedReason
	case u.Phase == v1alpha1.UpgradeQueued, len(u.BlockedBy) > 0:
		reason = v1alpha1.UpgradeWaitingReason
	}
	return reconciling(desired, reason, upgrade.Describe(u)+": "+u.Message)
}

// reportAPIServerVersions fills in the counters of the Cluster API contract.
func reportAPIServerVersions(o Observed, p Plan, s *v1alpha1.TenantClusterStatus) {
	d := o.Deployments[APIServer]
	s.AvailableReplicas, s.UpToDateReplicas = new(d.Ready), new(int32(0))
	if t := o.Upgrade.requested; t != nil && d.Current && d.Version == t.Spec.Version && !templatePending(o, p, APIServer) {
		s.UpToDateReplicas = new(d.Updated)
	}
	if s.Version == "" { // Cluster API takes any version for the end of provisioning.
		return
	}
	replicas := map[string]int32{s.Version: 0}
	for _, pod := range o.Upgrade.Pods {
		if pod.Component == APIServer && !pod.Terminating {
			replicas[pod.Version]++
		}
	}
	for _, version := range slices.SortedFunc(maps.Keys(replicas), upgrade.CompareReleases) {
		s.Versions = append(s.Versions, v1alpha1.VersionReplicas{Version: version, Replicas: replicas[version]})
	}
}

// upgradeRecheck polls what starts no reconcile. A tenant that is blocked, queued or paused keeps its usual period.
func upgradeRecheck(o Observed, p Plan) time.Duration {
	stored, u := o.Tenant.Status.Upgrade, p.Status.Upgrade
	switch {
	case u.Pending() && (stored == nil || stored.Phase != u.Phase || stored.Attempt != u.Attempt || stored.To != u.To):
		return upgradeStepDelay
	case dryRunRequest(o) != "":
		return repairPeriod
	case !u.Pending(), u.Phase == v1alpha1.UpgradeQueued, len(u.BlockedBy) > 0, upgrade.Spec(o.Tenant).Paused,
		!o.Tenant.Awake():
		return 0
	}
	return repairPeriod
}
