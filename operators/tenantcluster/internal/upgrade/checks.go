package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// FailedCheck is one reason not to upgrade.
type FailedCheck struct {
	Name    v1alpha1.UpgradeCheck
	Message string
	// Reason is that of the Stalled condition; empty if the failure ends by itself, or other conditions report it.
	Reason string
	Grace  time.Duration // from the start of the phase until Stalled
	// BlocksRollout is true if skipping the check does not help, because the rollout would be refused too.
	BlocksRollout bool
}

// StallingCheck returns a failure that needs a user.
func StallingCheck(name v1alpha1.UpgradeCheck, message string) FailedCheck {
	return FailedCheck{Name: name, Message: message, Reason: v1alpha1.UpgradeBlockedReason}
}

// SkipsCheck reports whether the spec skips a check.
func SkipsCheck(t *v1alpha1.TenantCluster, name v1alpha1.UpgradeCheck) bool {
	return slices.Contains(Spec(t).SkipChecks, name)
}

// BlockersOf merges the failures of each check.
func BlockersOf(failed []FailedCheck) (all []v1alpha1.UpgradeBlocker) {
	for _, f := range failed {
		if i := slices.IndexFunc(all, func(b v1alpha1.UpgradeBlocker) bool { return b.Name == f.Name }); i < 0 {
			all = append(all, v1alpha1.UpgradeBlocker{Name: f.Name, Message: f.Message})
		} else if !strings.Contains(all[i].Message, f.Message) {
			all[i].Message += "; " + f.Message
		}
	}
	return all
}

const (
	// inspectionPeriod is how long the result of an inspection is used.
	inspectionPeriod = 30 * time.Second
	// inspectionGrace lets a second inspection confirm a finding before the tenant is Stalled.
	inspectionGrace = 45 * time.Second
	// quotaPercent leaves space for the objects that new API servers rewrite.
	quotaPercent = 90
)

// inspectedChecks need requests to the tenant or to admission. Package upgradestate runs them (Requirements.Inspect).
var inspectedChecks = []v1alpha1.UpgradeCheck{
	v1alpha1.CheckNodeSkew, v1alpha1.CheckRemovedAPIs, v1alpha1.CheckWebhooks, v1alpha1.CheckSurgePod,
}

// runChecks evaluates all checks for the target that checkTarget returns. waiting describes what has no result yet.
func (in Planner) runChecks(r disruption.Running) (failed []FailedCheck, skipped []v1alpha1.UpgradeBlocker, waiting string) {
	failed = CheckOperations(r) // These cannot be skipped.
	if !in.Requested.Awake() {
		return failed, nil, ""
	}
	target, _ := in.checkTarget()
	podFailures, waiting := in.checkPodResults(in.wantedCheckPods())
	all := in.checkControlPlane()
	for _, e := range in.Etcds {
		if e.HasData() || len(e.Pods) > 0 { // An etcd that was added with the new version waits for the upgrade.
			all = append(all, in.checkEtcd(e)...)
		}
	}
	all = slices.Concat(all, checkTemplates(target), podFailures, CheckBackupExists(in.Tenant, in.Seen.Backups), in.inspectionFindings())
	var ignored []FailedCheck
	for _, name := range in.Seen.RefusedCheckPods {
		message := "admission rejects pod " + name + ", so its image and flags were not tried"
		ignored = append(ignored, FailedCheck{Name: v1alpha1.CheckFlags, Message: message})
	}
	for _, f := range all {
		if SkipsCheck(in.Tenant, f.Name) {
			ignored = append(ignored, f)
		} else {
			failed = append(failed, f)
		}
	}
	return failed, BlockersOf(ignored), waiting
}

// operationChecks maps each running operation to the preflight check that fails because of it.
var operationChecks = map[disruption.Operation]v1alpha1.UpgradeCheck{
	disruption.Hibernation: v1alpha1.CheckHibernation, disruption.Restore: v1alpha1.CheckRestore,
	disruption.Rotation: v1alpha1.CheckRotation, disruption.DrainSingle: v1alpha1.CheckEtcdHealth,
	disruption.Migration: v1alpha1.CheckMigration, disruption.Split: v1alpha1.CheckMigration,
}

// CheckOperations finds other operations that must end first.
func CheckOperations(r disruption.Running) (failed []FailedCheck) {
	for _, op := range r.Blockers(disruption.Upgrade) {
		failed = append(failed, FailedCheck{Name: operationChecks[op], Message: r.Describe(op) + " must end first"})
	}
	return failed
}

func (in Planner) controlPlaneHealth() []metav1.Condition {
	_, available := in.Health.EtcdConditions(in.Etcds)
	return []metav1.Condition{available, in.Health.ComponentsHealthy()}
}

func (in Planner) checkControlPlane() []FailedCheck {
	for _, c := range in.controlPlaneHealth() {
		if c.Status != metav1.ConditionTrue {
			return []FailedCheck{{Name: v1alpha1.CheckControlPlaneHealth, Message: c.Type + " is false: " + c.Message}}
		}
	}
	return nil
}

func (in Planner) checkEtcd(e datastore.Etcd) (failed []FailedCheck) {
	size, alarm := e.DBSizeAndAlarm()
	switch unready, c := e.Unready(e.Replicas()), in.EtcdHealthy(e); {
	case e.MovedTo() != "" && c.Status != metav1.ConditionTrue && alarm == "":
		failed = append(failed, FailedCheck{Name: v1alpha1.CheckEtcdHealth, Message: e.Named(c.Message)})
	case e.Scaling():
		failed = append(failed, FailedCheck{Name: v1alpha1.CheckEtcdHealth, Message: e.Named("the number of etcd members is changing")})
	case len(unready) > 0:
		failed = append(failed, FailedCheck{Name: v1alpha1.CheckEtcdHealth, Message: "unhealthy: " + strings.Join(unready, ", ")})
	}
	if alarm != "" {
		failed = append(failed, StallingCheck(v1alpha1.CheckEtcdAlarms,
			e.Named("etcd has an active alarm: "+alarm+"; see the status of EtcdCluster "+cmp.Or(e.MovedTo(), e.ClusterName()))))
	}
	if quota := in.etcdQuota(e); size > quota/100*quotaPercent {
		failed = append(failed, StallingCheck(v1alpha1.CheckEtcdQuota, e.Named(fmt.Sprintf(
			"etcd's database uses more than %d%% of its quota of %d MiB; delete objects, or raise --quota-backend-bytes",
			quotaPercent, quota>>20))))
	}
	return failed
}

// etcdQuota is that of an etcd or, after a migration, of its target. That of an imported target is not known. A lower
// quota in the spec does not count before it is deployed, because it may be refused.
func (in Planner) etcdQuota(e datastore.Etcd) int64 {
	switch target := e.Target; {
	case target == nil:
		return max(etcdflags.Quota(in.Args(e.Name())), e.Deployed.Quota())
	case target.Spec.Managed == nil:
		return etcdflags.NoQuota
	default:
		return etcdflags.Quota(etcdflags.Member{Version: target.Spec.Managed.Version, Extra: target.Spec.Managed.ExtraArgs}.Args())
	}
}

// checkTemplates checks each component at the target version. The reasons are those of any other invalid template.
func checkTemplates(target render.Input) (failed []FailedCheck) {
	for _, component := range tenant.Components {
		if _, err := target.Image(component); err != nil {
			failed = append(failed, FailedCheck{Name: v1alpha1.CheckImages, Message: err.Error(), Reason: "ImageUnknown", BlocksRollout: true})
		}
		if fault := target.TemplateFault(component); fault.Reason != "" {
			failed = append(failed, FailedCheck{Name: v1alpha1.CheckFlags, Message: fault.Message, Reason: fault.Reason, BlocksRollout: true})
		}
	}
	return failed
}

// inspectionFindings are those of this reconcile's inspection, or else the stored ones.
func (in Planner) inspectionFindings() (failed []FailedCheck) {
	findings := in.Seen.Findings
	if u := in.Tenant.Status.Upgrade; !in.Seen.Inspected && dryRunRequest(in.Tenant) == "" && u.Pending() {
		findings = slices.Concat(u.BlockedBy, u.Skipped)
	}
	for _, b := range findings {
		if !slices.Contains(inspectedChecks, b.Name) {
			continue
		}
		f := FailedCheck{Name: b.Name, Message: b.Message, Grace: inspectionGrace}
		if in.healthyFor(inspectionGrace) { // During and just after an outage, even a healthy webhook fails.
			f.Reason = v1alpha1.UpgradeBlockedReason
		}
		failed = append(failed, f)
	}
	return failed
}

// healthyFor reports whether the control plane has passed its check for at least the duration.
func (in Planner) healthyFor(d time.Duration) bool {
	return !slices.ContainsFunc(in.controlPlaneHealth(), func(current metav1.Condition) bool {
		stored := tenant.FindCondition(in.Tenant.Status.Conditions, current.Type)
		return current.Status != metav1.ConditionTrue || stored == nil || stored.Status != current.Status ||
			in.Now.Sub(stored.LastTransitionTime.Time) < d
	})
}
