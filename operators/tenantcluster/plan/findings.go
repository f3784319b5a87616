package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

const (
	// webhookGrace is how long a webhook may fail before the tenant is Stalled. Its pods may only be restarting.
	webhookGrace = 90 * time.Second
	// rolesRetry is when the API servers restart again for permissions that their last restart did not restore.
	rolesRetry = time.Hour
)

// usableConditions make a tenant that serves not Ready while they are false. They block none of its operations.
var usableConditions = []string{v1alpha1.PermissionsIntactCondition, v1alpha1.PodsAdmittedCondition}

func findingsRecheck(o Observed, p Plan) time.Duration {
	if o.Function.Findings.Pending || slices.ContainsFunc(usableConditions, func(t string) bool { return tenant.IsFalse(p.Status.Conditions, t) }) {
		return repairPeriod
	}
	return 0
}

// findingConditions are absent until they are false once.
func findingConditions(o Observed) (all []metav1.Condition) {
	f, stored := o.Function, o.Tenant.Status.Conditions
	inspected := !f.Findings.Started.IsZero()
	for _, c := range []struct {
		metav1.Condition
		known bool
	}{
		{permissionsIntact(o), inspected || f.NoDefaultRoles}, {podsAdmitted(o), inspected}, {issuersReachable(o), inspected},
		{retiredCAsRemoved(o), f.Findings.TrustCurrent || f.Findings.TrustError != ""}, {canaryAdmitted(o), f.Asked && f.Fault == ""},
	} {
		switch last := tenant.FindCondition(stored, c.Type); {
		case last == nil && (!c.known || c.Status == metav1.ConditionTrue):
		case c.known:
			all = append(all, c.Condition)
		case f.Asked || last.Status != metav1.ConditionFalse:
			all = append(all, *last)
		default:
			all = append(all, metav1.Condition{
				Type: c.Type, Status: metav1.ConditionUnknown, Reason: "NotChecked", Message: "no API server is ready",
			})
		}
	}
	return all
}

func deniedComponents(o Observed) []string {
	if o.Function.NoDefaultRoles {
		return []string{"the admin user"}
	}
	return o.Function.Findings.Denied
}

func permissionsIntact(o Observed) metav1.Condition {
	if denied := deniedComponents(o); len(denied) > 0 {
		return tenant.ConditionFalse(v1alpha1.PermissionsIntactCondition, v1alpha1.PermissionsLostReason,
			"default permissions are missing for "+strings.Join(denied, ", ")+"; new API servers restore them, unless Stalled names a remedy")
	}
	return tenant.ConditionTrue(v1alpha1.PermissionsIntactCondition, "Intact", "the control plane has its default permissions")
}

func podsAdmitted(o Observed) metav1.Condition {
	if why := o.Function.Findings.PodsBlocked; why != "" {
		return tenant.ConditionFalse(v1alpha1.PodsAdmittedCondition, v1alpha1.WebhookFailingReason, "no Deployment in namespace default "+
			"gets a pod, because "+why+"; in the tenant, repair or delete the webhook, or set its failurePolicy to Ignore")
	}
	return tenant.ConditionTrue(v1alpha1.PodsAdmittedCondition, "Admitted", "no failing webhook blocks pods")
}

func issuersReachable(o Observed) metav1.Condition {
	if issuers := o.Function.Findings.UnreachableIssuers; len(issuers) > 0 {
		return tenant.ConditionFalse(v1alpha1.IssuersReachableCondition, "IssuerUnreachable", fmt.Sprintf("OIDC logins fail, because an "+
			"API server cannot fetch the configuration of %.1000s; check the URL and its CA in spec.authentication, and allow the "+
			"issuer in spec.networkPolicy.egress", strings.Join(issuers, ", ")))
	}
	return tenant.ConditionTrue(v1alpha1.IssuersReachableCondition, "Reachable", "the configuration of every OIDC issuer has been fetched")
}

func retiredCAsRemoved(o Observed) metav1.Condition {
	if why := o.Function.Findings.TrustError; why != "" {
		return tenant.ConditionFalse(v1alpha1.RetiredCAsRemovedCondition, "Refused", "aggregated API servers still trust a retired CA: "+
			why+"; in the tenant, exempt ConfigMap kube-system/extension-apiserver-authentication from that policy or webhook")
	}
	return tenant.ConditionTrue(v1alpha1.RetiredCAsRemovedCondition, "Removed", "the tenant publishes no retired CA")
}

func canaryAdmitted(o Observed) metav1.Condition {
	if why := o.Function.Findings.CanaryRefused; why != "" {
		return tenant.ConditionFalse(v1alpha1.CanaryAdmittedCondition, "Refused", "the API works, but watches are not checked: "+why+
			"; in the tenant, exempt that ConfigMap from admission policies, webhooks and quotas, or delete it if it was edited")
	}
	return tenant.ConditionTrue(v1alpha1.CanaryAdmittedCondition, "Admitted", "the canary ConfigMap can be written")
}

func describeBlockedLeases(o Observed) string {
	return "leaders cannot renew their Leases: " + o.Function.Findings.LeasesBlocked +
		"; in the tenant, exclude the Leases of kube-system from that webhook or policy, or repair or delete it"
}

// restartForRoles returns the zero value unless the API servers are to be replaced now.
func restartForRoles(o Observed) finding.Restart {
	etcdServes := tenant.IsTrue(mainEtcd(o).Serving().Conditions, v1alpha1.ReadyCondition) && mainEtcd(o).DataLoss().Reason == ""
	// The condition is stored first, so that its time tells whether a restart has made a difference.
	reported := tenant.IsFalse(o.Tenant.Status.Conditions, v1alpha1.PermissionsIntactCondition)
	if !lacksPermissions(o) || !reported || !etcdServes || shouldSleep(o) || restartedInVain(o) {
		return finding.Restart{}
	}
	return finding.Restart{Cause: restartCause(o), At: o.Now}
}

// lacksPermissions reports whether permissions have been missing since the present API servers became ready.
func lacksPermissions(o Observed) bool {
	outdated := slices.ContainsFunc(activePods(o, APIServer), func(p Pod) bool { return p.Since.After(o.Function.Findings.Started) })
	return o.Deployments[APIServer].rolled() && len(deniedComponents(o)) > 0 && (!outdated || o.Function.NoDefaultRoles)
}

func restartCause(o Observed) string {
	return keyring.Digest(fmt.Append(nil, deniedComponents(o), o.Tenant.Annotations[tenant.RequestedAtAnnotation]))
}

func restartedInVain(o Observed) bool {
	last, c := o.Function.Findings.LastRestart, tenant.FindCondition(o.Tenant.Status.Conditions, v1alpha1.PermissionsIntactCondition)
	return last.Cause == restartCause(o) && o.Now.Sub(last.At) < rolesRetry &&
		c != nil && c.Status == metav1.ConditionFalse && !c.LastTransitionTime.After(last.At)
}

// findingFault is a finding that only a person can end.
func findingFault(o Observed) tenant.Fault {
	found := o.Function.Findings
	lasts := func(conditionType string) bool {
		c := tenant.FindCondition(o.Tenant.Status.Conditions, conditionType)
		return c != nil && c.Status == metav1.ConditionFalse && o.Now.Sub(c.LastTransitionTime.Time) >= webhookGrace
	}
	switch {
	case shouldSleep(o):
	case lacksPermissions(o) && restartedInVain(o):
		return tenant.Stall(v1alpha1.PermissionsLostReason, "new API servers have not restored the default permissions of "+
			strings.Join(deniedComponents(o), ", ")+"; in the tenant, remove the annotation "+
			"rbac.authorization.kubernetes.io/autoupdate=false from their roles and bindings, and exempt those from admission "+
			"policies; then set the TenantCluster's annotation "+tenant.RequestedAtAnnotation+" to retry")
	case found.LeasesBlocked != "" && cmp.Or(o.Function.Controller, o.Function.Scheduler) != "" &&
		lasts(v1alpha1.ControlPlaneComponentsHealthyCondition):
		return tenant.Stall(v1alpha1.LeasesBlockedReason, describeBlockedLeases(o))
	case lasts(v1alpha1.PodsAdmittedCondition) && tenant.IsFalse(findingConditions(o), v1alpha1.PodsAdmittedCondition):
		return tenant.Stall(v1alpha1.WebhookFailingReason, tenant.FindCondition(findingConditions(o), v1alpha1.PodsAdmittedCondition).Message)
	}
	return tenant.Fault{}
}

// etcdFeaturesHealthy repeats the failing backups and inspections of the tenant's EtcdClusters.
func etcdFeaturesHealthy(o Observed) []metav1.Condition {
	var failing []string
	for _, e := range allEtcds(o) {
		for _, f := range e.Status().Features {
			if f.State == "Failing" {
				failing = append(failing, f.Message)
			}
		}
	}
	switch {
	case len(failing) > 0:
		return []metav1.Condition{tenant.ConditionFalse(v1alpha1.EtcdFeaturesHealthyCondition, "Failing", strings.Join(failing, "; "))}
	case tenant.FindCondition(o.Tenant.Status.Conditions, v1alpha1.EtcdFeaturesHealthyCondition) != nil:
		return []metav1.Condition{tenant.ConditionTrue(v1alpha1.EtcdFeaturesHealthyCondition, "Healthy", "no backup or inspection is failing")}
	}
	return nil
}
