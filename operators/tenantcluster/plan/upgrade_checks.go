package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgrade"
)

const (
	// inspectionPeriod is how long the result of an inspection is used.
	inspectionPeriod = 30 * time.Second
	// inspectionGrace lets a second inspection confirm a finding before the tenant is Stalled.
	inspectionGrace = 45 * time.Second
	// upgradeQuotaPercent leaves space for the objects that new API servers rewrite.
	upgradeQuotaPercent = 90
)

// inspectedChecks need requests to the tenant or to admission. The caller runs them when UpgradeNeeds asks.
var inspectedChecks = []v1alpha1.UpgradeCheck{
	v1alpha1.CheckNodeSkew, v1alpha1.CheckRemovedAPIs, v1alpha1.CheckWebhooks, v1alpha1.CheckSurgePod,
}

// runUpgradeChecks evaluates all checks for the target that checkTarget returns.
func runUpgradeChecks(o Observed, c Config, r disruption.Running) (result upgrade.CheckResult) {
	target, _ := checkTarget(o)
	result.Failed = checkOperations(r) // These cannot be skipped.
	var all []upgrade.FailedCheck
	if o.Upgrade.requested.Awake() {
		podFailures, waiting := checkPodResults(o, c)
		result.Waiting = waiting
		all = slices.Concat(checkControlPlane(o), checkEtcd(o), checkTargetTemplates(target, c), podFailures,
			upgrade.CheckBackupExists(o.Tenant, o.Upgrade.Backups), inspectionFindings(o))
	}
	var skipped []upgrade.FailedCheck
	for _, f := range all {
		if upgrade.SkipsCheck(o.Tenant, f.Name) {
			skipped = append(skipped, f)
		} else {
			result.Failed = append(result.Failed, f)
		}
	}
	result.Skipped = upgrade.BlockersOf(skipped)
	return result
}

// operationChecks name the check that an operation fails.
var operationChecks = map[disruption.Operation]v1alpha1.UpgradeCheck{
	disruption.Hibernation: v1alpha1.CheckHibernation, disruption.Restore: v1alpha1.CheckRestore,
	disruption.Rotation: v1alpha1.CheckRotation, disruption.DrainSingle: v1alpha1.CheckEtcdHealth,
	disruption.Migration: v1alpha1.CheckMigration, disruption.Split: v1alpha1.CheckMigration,
}

// checkOperations finds other operations that must end first.
func checkOperations(r disruption.Running) (failed []upgrade.FailedCheck) {
	for _, op := range r.Blockers(disruption.Upgrade) {
		failed = append(failed, upgrade.FailedCheck{Name: operationChecks[op], Message: r.Describe(op) + " must end first"})
	}
	return failed
}

func controlPlaneHealth(o Observed) []metav1.Condition {
	return []metav1.Condition{available(o, mainEtcd(o)), componentsHealthy(o)}
}

func checkControlPlane(o Observed) []upgrade.FailedCheck {
	for _, c := range controlPlaneHealth(o) {
		if c.Status != metav1.ConditionTrue {
			return []upgrade.FailedCheck{{Name: v1alpha1.CheckControlPlaneHealth, Message: c.Type + " is false: " + c.Message}}
		}
	}
	return nil
}

func checkEtcd(o Observed) (failed []upgrade.FailedCheck) {
	e := mainEtcd(o)
	size, alarm := e.Space()
	quota, unhealthy := configuredEtcdQuota(componentArgs(o, Etcd)), unhealthyEtcd(o)
	if e.Target != nil {
		quota = targetQuota(e.Target)
	}
	if c := etcdHealthy(o, e); e.MovedTo() != "" && c.Status != metav1.ConditionTrue && alarm == "" {
		unhealthy = c.Message
	}
	if unhealthy != "" {
		failed = append(failed, upgrade.FailedCheck{Name: v1alpha1.CheckEtcdHealth, Message: unhealthy})
	}
	if alarm != "" {
		failed = append(failed, upgrade.StallingCheck(v1alpha1.CheckEtcdAlarms,
			"etcd has an active alarm: "+alarm+"; see the status of the tenant's EtcdCluster"))
	}
	if quota > 0 && size > quota/100*upgradeQuotaPercent {
		failed = append(failed, upgrade.StallingCheck(v1alpha1.CheckEtcdQuota, fmt.Sprintf(
			"etcd's database uses more than %d%% of its quota of %d MiB; delete objects, or raise --quota-backend-bytes",
			upgradeQuotaPercent, quota>>20)))
	}
	return failed
}

func unhealthyEtcd(o Observed) string {
	e := mainEtcd(o)
	if e.Scaling() {
		return "the number of etcd members is changing"
	}
	unhealthy := e.Unready(e.Replicas())
	for _, pod := range o.Upgrade.Pods {
		if upgrade.IsEtcdPod(pod) && pod.Component != Etcd && !pod.Ready {
			unhealthy = append(unhealthy, "a member of "+pod.Component)
		}
	}
	if len(unhealthy) == 0 {
		return ""
	}
	slices.Sort(unhealthy)
	return "unhealthy: " + strings.Join(slices.Compact(unhealthy), ", ")
}

func configuredEtcdQuota(args []string) int64 {
	quota, _ := strconv.ParseInt(config.ParseArgs(args).Last(config.QuotaFlag), 10, 64)
	return cmp.Or(max(quota, 0), config.DefaultQuota)
}

// targetQuota is that of a migration's target, or 0 for an imported one.
func targetQuota(target *v1alpha1.EtcdCluster) int64 {
	if target.Spec.Managed == nil {
		return 0
	}
	var args []string
	for _, arg := range target.Spec.Managed.ExtraArgs {
		args = append(args, arg.Name+"="+arg.Value)
	}
	return configuredEtcdQuota(args)
}

// checkTargetTemplates renders each component at the target version. The reasons are those of any other invalid template.
func checkTargetTemplates(target Observed, c Config) (failed []upgrade.FailedCheck) {
	for _, component := range Components {
		if _, err := imageOf(target.Tenant, c.Images, programOf(target, component)); err != nil {
			failed = append(failed, upgrade.FailedCheck{Name: v1alpha1.CheckImages, Message: err.Error(), Reason: "ImageUnknown"})
		}
		if _, wrong := heldByFeature(target, c, component); wrong.Reason != "" {
			failed = append(failed, upgrade.FailedCheck{Name: v1alpha1.CheckFlags, Message: wrong.Message, Reason: wrong.Reason})
		} else if wrong := checkArgs(target, component); wrong != "" {
			failed = append(failed, upgrade.FailedCheck{Name: v1alpha1.CheckFlags, Message: wrong, Reason: "InvalidExtraArgs"})
		}
	}
	return failed
}

// inspectionFindings are those of this reconcile's inspection, or else the stored ones.
func inspectionFindings(o Observed) (failed []upgrade.FailedCheck) {
	findings := o.Upgrade.Findings
	if u := o.Tenant.Status.Upgrade; !o.Upgrade.Inspected && dryRunRequest(o) == "" && u.Pending() {
		findings = slices.Concat(u.BlockedBy, u.Skipped)
	}
	for _, b := range findings {
		if !slices.Contains(inspectedChecks, b.Name) {
			continue
		}
		f := upgrade.FailedCheck{Name: b.Name, Message: b.Message, Grace: inspectionGrace}
		if healthyFor(o, inspectionGrace) { // In and just after an outage, a sound webhook does not answer either.
			f.Reason = v1alpha1.UpgradeBlockedReason
		}
		failed = append(failed, f)
	}
	return failed
}

// healthyFor reports whether the control plane has passed its check for at least the duration.
func healthyFor(o Observed, d time.Duration) bool {
	return !slices.ContainsFunc(controlPlaneHealth(o), func(now metav1.Condition) bool {
		stored := tenant.FindCondition(o.Tenant.Status.Conditions, now.Type)
		return now.Status != metav1.ConditionTrue || stored == nil || stored.Status != now.Status ||
			o.Now.Sub(stored.LastTransitionTime.Time) < d
	})
}

// dryRunRequest is the value of the check annotation; empty if there is none, or it has been handled.
func dryRunRequest(o Observed) string {
	request := o.Tenant.Annotations[v1alpha1.UpgradeCheckAnnotation]
	if handled := o.Tenant.Status.UpgradeCheck; handled != nil && handled.Request == request {
		return ""
	}
	return request
}

// dryRunVersion returns the version to check, or why it cannot be checked.
func dryRunVersion(o Observed) (version, invalid string) {
	version, _, _ = strings.Cut(dryRunRequest(o), " ")
	minor, patch := upgrade.MinorAndPatch(version)
	running := upgrade.RunningVersions(versionsOf(o, Config{})).Kubernetes
	switch steps := minor - upgrade.MinorNumber(running); {
	case version != fmt.Sprintf("v1.%d.%d", minor, patch):
		return "", fmt.Sprintf("%.40q is not a version such as v1.36.3", version)
	case !upgradable(o):
		return "", "the tenant has not been initialized yet"
	case o.Tenant.Status.Upgrade.InProgress():
		return "", upgrade.Describe(o.Tenant.Status.Upgrade) + " is in progress"
	case steps < 0 || steps > 1:
		return "", fmt.Sprintf("the tenant runs %s; check the same or the next minor version", running)
	}
	return version, ""
}

// dryRunResult is the next status.upgradeCheck.
func dryRunResult(o Observed, c Config, r disruption.Running) *v1alpha1.UpgradeCheckStatus {
	request := dryRunRequest(o)
	if request == "" {
		return o.Tenant.Status.UpgradeCheck
	}
	s := &v1alpha1.UpgradeCheckStatus{Request: request, CheckedAt: tenant.TimeOf(o.Now)}
	_, s.Error = dryRunVersion(o)
	if s.Error != "" {
		return s
	}
	result := runUpgradeChecks(o, c, r)
	if result.Waiting != "" {
		return o.Tenant.Status.UpgradeCheck
	}
	s.BlockedBy, s.Skipped = upgrade.BlockersOf(result.Failed), result.Skipped
	return s
}

// checkTarget returns the inputs as they will be after the upgrade that is to be checked now, if there is one. A dry
// run goes first.
func checkTarget(o Observed) (Observed, bool) {
	u, requested := o.Tenant.Status.Upgrade, *o.Upgrade.requested
	to := v1alpha1.UpgradeVersions{Etcd: requested.Spec.Etcd.Version}
	switch {
	case dryRunRequest(o) != "":
		to.Kubernetes, _ = dryRunVersion(o)
		requested.Spec.Version = to.Kubernetes
	case awaitsChecks(o):
		to = u.To
		if u.PodTemplates {
			o.Upgrade.latestTemplates = Components
		}
	}
	if to.Kubernetes == "" || !upgradable(o) {
		return o, false
	}
	o.Upgrade.requested, o.Upgrade.controllersVersion = &requested, to.Kubernetes
	return atVersions(o, to), true
}

// awaitsChecks reports whether the stored upgrade is about to be queued, or has just been admitted.
func awaitsChecks(o Observed) bool {
	u := o.Tenant.Status.Upgrade
	return u.Pending() && !upgrade.Spec(o.Tenant).Paused &&
		(u.Phase == v1alpha1.UpgradePreflight || u.Phase == v1alpha1.UpgradeQueued && len(o.Upgrade.WaitsFor) == 0)
}
