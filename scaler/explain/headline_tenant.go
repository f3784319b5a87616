package explain

import (
	"fmt"
	"slices"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// recentKillWindow is how long an OOM kill is reported in a tenant's headline.
const recentKillWindow = time.Hour

// warning is a TenantCluster condition that is reported when it is False, even if the tenant is Ready.
type warning struct {
	condition, summary string
	reasons            []string // If empty, any reason counts.
}

// persistentWarnings are reported before a rollout in progress. transientWarnings are reported after it, because a
// rollout can cause them.
var (
	persistentWarnings = []warning{
		{condition: v1alpha1.EtcdFeaturesHealthyCondition, summary: "an etcd backup or inspection is failing"},
		{condition: v1alpha1.HostNodesReadyCondition, summary: "a node of the control plane is not Ready"},
		{condition: v1alpha1.BackupConfiguredCondition, summary: "a backup that the spec relies on is missing"},
		{condition: v1alpha1.NetworkPolicyEnforcedCondition, summary: "NetworkPolicies are not enforced"},
		{condition: v1alpha1.RetiredCAsRemovedCondition, summary: "a retired CA is still trusted"},
		{condition: v1alpha1.IssuersReachableCondition, summary: "an OIDC issuer is unreachable"},
		{v1alpha1.AddonsReadyCondition, "add-ons are failing", []string{"AddonFailed", v1alpha1.LimitExceededReason}},
		{condition: v1alpha1.ProberAdmittedCondition, summary: "the cluster-scaler cannot probe the tenant"},
		{condition: v1alpha1.CanaryAdmittedCondition, summary: "the tenant's admission refuses the canary"},
	}
	transientWarnings = []warning{{condition: v1alpha1.EtcdClusterHealthyCondition, summary: "etcd is not healthy"}}
)

func (e *Explanation) tenantWarning(warnings []warning) func() *Headline {
	return func() *Headline {
		for _, w := range warnings {
			c := apimeta.FindStatusCondition(e.tenantConditions(), w.condition)
			if c != nil && c.Status == metav1.ConditionFalse && (len(w.reasons) == 0 || slices.Contains(w.reasons, c.Reason)) {
				return &Headline{Summary: "Degraded: " + w.summary, Reason: c.Message}
			}
		}
		return nil
	}
}

func (e *Explanation) tenantNotReconciled() *Headline {
	if e.Tenant == nil || len(e.Tenant.Status.Conditions) > 0 {
		return nil
	}
	return &Headline{Summary: "In progress: the TenantCluster is new", Reason: NotReconciledMessage(e.Tenant, e.Now)}
}

func (e *Explanation) tenantInProgress() *Headline {
	if c := TrueCondition(e.tenantConditions(), v1alpha1.ReconcilingCondition); c != nil {
		return conditionHeadline("In progress: the TenantCluster is reconciling", c)
	}
	return nil
}

// recentKill returns a check that reports a component's last OOM kill if killHeadline gives it this severity.
func (e *Explanation) recentKill(severity Severity) check {
	return check{severity, e.eachComponent(func(c *v1alpha1.ScaledComponent) *Headline {
		if kill := e.lastKill(c); kill != nil {
			if h := e.killHeadline(c, kill); h.Severity == severity {
				return h
			}
		}
		return nil
	})}
}

// lastKill returns a component's latest OOM kill if that is recent, and otherwise nil.
func (e *Explanation) lastKill(c *v1alpha1.ScaledComponent) *v1alpha1.OOMKill {
	for i := range slices.Backward(c.Kills) {
		if kill := &c.Kills[i]; kill.OOMKilled() && e.Now.Sub(kill.Time.Time) < recentKillWindow {
			return kill
		}
	}
	return nil
}

// killHeadline describes an OOM kill as unhandled (Warning), being handled (InProgress) or handled (Info).
func (e *Explanation) killHeadline(c *v1alpha1.ScaledComponent, kill *v1alpha1.OOMKill) *Headline {
	size, what := plan.SizeOf(c.Size), fmt.Sprintf("OOM kill: %s, %s ago", c.Name, FormatAge(kill.Time.Time, e.Now))
	setting, from, to := "limit", kill.Limit, size.Limits.Memory
	if kill.Cause == v1alpha1.KillCauseNodeOOM || kill.Limit == 0 { // Only the request protects it on a full node.
		setting, from, to = "request", max(kill.Used, kill.RequestAtKill), size.Requests.Memory
	}
	reason := fmt.Sprintf("killed at %s; the memory %s is %s now",
		model.FormatAmount(model.Memory, from), setting, model.FormatAmount(model.Memory, to))
	switch {
	case to <= from:
		return &Headline{Severity: Warning, Summary: what, Reason: reason, Remedy: "raise it with metapilot override"}
	case c.Waits != "": // The pods do not have the new size yet.
		return &Headline{Severity: InProgress, Summary: "Handling " + what, Reason: reason + "; " + c.Waits}
	}
	return &Headline{Severity: Info, Summary: "Handled " + what, Reason: reason}
}

// restoring comes before a stalled tenant, whose remedy may be the restore that already exists.
func (e *Explanation) restoring() *Headline {
	if c := TrueCondition(e.tenantConditions(), v1alpha1.RestoreInProgressCondition); c != nil {
		return &Headline{Summary: "Restore in progress: it replaces the tenant's data", Reason: c.Message}
	}
	return nil
}
