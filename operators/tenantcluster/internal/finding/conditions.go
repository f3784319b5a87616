package finding

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/controlplane"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

const (
	// webhookGrace is how long a webhook may fail before the tenant is Stalled. Its pods may only be restarting.
	webhookGrace = 90 * time.Second
	// rolesRetry is the wait before API servers are restarted again, if a restart did not restore the default RBAC.
	rolesRetry = time.Hour

	etcdNotReadyReason = "EtcdNotReady"
)

// Input is the result of probing a tenant, and the pods that may explain it.
type Input struct {
	controlplane.State
	Findings Set
	// Probed is true if the API probe ran. NoDefaultRoles is true if the default ClusterRoles are missing.
	Probed, NoDefaultRoles bool
	// Why each check fails, or "": the canary (a test write, read and watch), the leader Leases, and the prober's RBAC.
	CanaryFault, ControllerFault, SchedulerFault, ProberFault string
}

// Recheck returns a short requeue interval while an inspection runs or a finding keeps Ready false; otherwise 0.
func (in Input) Recheck(conditions []metav1.Condition) time.Duration {
	isFalse := func(conditionType string) bool { return tenant.IsFalse(conditions, conditionType) }
	if in.Findings.Pending || slices.ContainsFunc(tenant.UsableConditions, isFalse) {
		return tenant.RepairPeriod
	}
	return 0
}

// EtcdConditions returns EtcdClusterHealthy and Available for the first etcd that makes them false.
func (in Input) EtcdConditions(all []datastore.Etcd) (healthy, available metav1.Condition) {
	blamesEtcd := func(c metav1.Condition) bool {
		return slices.Contains([]string{
			v1alpha1.EtcdRestoringReason, v1alpha1.DataLostReason, v1alpha1.WaitingForRestoreReason, etcdNotReadyReason,
		}, c.Reason)
	}
	healthy, available = in.EtcdHealthy(all[0]), in.Available(all[0])
	for _, e := range all[1:] {
		if c := in.EtcdHealthy(e); c.Status != metav1.ConditionTrue && healthy.Status == metav1.ConditionTrue {
			healthy = tenant.ConditionFalse(c.Type, c.Reason, e.Named(c.Message))
		}
		if c := in.Available(e); e.Routed() && blamesEtcd(c) && !blamesEtcd(available) {
			available = tenant.ConditionFalse(c.Type, c.Reason, e.Named(c.Message))
		}
	}
	return healthy, available
}

// Available is the condition Available, as far as it depends on the API servers and on one etcd.
func (in Input) Available(e datastore.Etcd) metav1.Condition {
	failing := !in.Probed || in.CanaryFault != ""
	lock, lost := e.ServingStatus().Lock, e.DataLoss()
	switch {
	case lock != nil:
		return tenant.ConditionFalse(v1alpha1.AvailableCondition, v1alpha1.EtcdRestoringReason,
			fmt.Sprintf("%s %s is replacing the data", lock.Kind, lock.Name))
	case lost.Reason != "": // An empty etcd passes the canary.
		return tenant.ConditionFalse(v1alpha1.AvailableCondition, lost.Reason, lost.Message)
	case failing && e.MovedTo() == "" && in.ReadyPods(e.Name()) < e.Quorum(): // API servers cannot work without it
		return tenant.ConditionFalse(v1alpha1.AvailableCondition, etcdNotReadyReason, in.NotReady(e.Name()))
	case !failing && e.AwaitsVerification() && !tenant.IsTrue(in.Tenant.Status.Conditions, v1alpha1.AvailableCondition):
		return tenant.ConditionFalse(v1alpha1.AvailableCondition, etcdNotReadyReason,
			"waiting for EtcdCluster "+e.ClusterName()+" to confirm that the members have their data")
	}
	return in.apiAvailable()
}

func (in Input) apiAvailable() metav1.Condition {
	switch {
	case !in.Probed:
		return tenant.ConditionFalse(v1alpha1.AvailableCondition, "APIServerNotReady", in.NotReady(tenant.APIServer))
	case in.CanaryFault != "":
		return tenant.ConditionFalse(v1alpha1.AvailableCondition, "CanaryFailed", in.CanaryFault)
	case in.Findings.CanaryRefused != "":
		return tenant.ConditionTrue(v1alpha1.AvailableCondition, "CanaryRefused", "the API serves requests; see the condition "+
			v1alpha1.CanaryAdmittedCondition)
	}
	return tenant.ConditionTrue(v1alpha1.AvailableCondition, "CanaryPassed", "the canary write, read and watch succeeded")
}

// ComponentsHealthy returns the condition ControlPlaneComponentsHealthy.
func (in Input) ComponentsHealthy() metav1.Condition {
	faults := map[string]string{tenant.ControllerManager: in.ControllerFault, tenant.Scheduler: in.SchedulerFault}
	maps.DeleteFunc(faults, func(_, why string) bool { return why == "" })
	switch {
	case !in.Probed:
		return tenant.ConditionFalse(v1alpha1.ControlPlaneComponentsHealthyCondition, "NotAsked",
			"cannot check the leader Leases because the tenant's API server is not ready")
	case len(faults) > 0 && in.Findings.LeasesBlocked != "":
		return tenant.ConditionFalse(v1alpha1.ControlPlaneComponentsHealthyCondition, v1alpha1.LeasesBlockedReason, in.describeBlockedLeases())
	case len(faults) > 0:
		var all []string
		for _, component := range tenant.SortedKeys(faults) {
			all = append(all, component+": "+faults[component])
			if in.ReadyPods(component) == 0 {
				all = append(all, in.NotReady(component))
			}
		}
		return tenant.ConditionFalse(v1alpha1.ControlPlaneComponentsHealthyCondition, "LeaseNotFresh", strings.Join(all, "; "))
	}
	return tenant.ConditionTrue(v1alpha1.ControlPlaneComponentsHealthyCondition, "LeasesFresh",
		"kube-controller-manager and kube-scheduler have leader Leases that have not expired")
}

// OptionalConditions returns the conditions that are absent from the status until they have been False once.
func (in Input) OptionalConditions() []metav1.Condition {
	return slices.Concat(in.proberAdmitted(), in.inspectedConditions())
}

// proberAdmitted returns ProberAdmitted once granting the cluster-scaler's prober access has failed, and after that.
func (in Input) proberAdmitted() []metav1.Condition {
	switch {
	case in.ProberFault != "":
		return []metav1.Condition{tenant.ConditionFalse(v1alpha1.ProberAdmittedCondition, "NotAdmitted", in.ProberFault)}
	case in.Probed && in.CanaryFault == "" &&
		tenant.FindCondition(in.Tenant.Status.Conditions, v1alpha1.ProberAdmittedCondition) != nil:
		return []metav1.Condition{tenant.ConditionTrue(v1alpha1.ProberAdmittedCondition, "Admitted",
			"the cluster-scaler's probe has access to the tenant")}
	}
	return nil
}

func (in Input) inspectedConditions() (all []metav1.Condition) {
	stored, inspected := in.Tenant.Status.Conditions, !in.Findings.Started.IsZero()
	for _, c := range []struct {
		metav1.Condition
		known bool
	}{
		{in.permissionsIntact(), inspected || in.NoDefaultRoles},
		{in.podsAdmitted(), inspected}, {in.issuersReachable(), inspected},
		{in.retiredCAsRemoved(), in.Findings.TrustCurrent || in.Findings.TrustError != ""},
		{in.canaryAdmitted(), in.Probed && in.CanaryFault == ""},
		{in.etcdFeaturesHealthy(), true},
	} {
		switch last := tenant.FindCondition(stored, c.Type); {
		case last == nil && (!c.known || c.Status == metav1.ConditionTrue): // It has never been False: omit it.
		case c.known:
			all = append(all, c.Condition)
		case in.Probed || last.Status != metav1.ConditionFalse: // There is no new result: keep the stored one.
			all = append(all, *last)
		default:
			all = append(all, metav1.Condition{
				Type: c.Type, Status: metav1.ConditionUnknown, Reason: "NotChecked", Message: "no API server is ready",
			})
		}
	}
	return all
}

func (in Input) deniedComponents() []string {
	if in.NoDefaultRoles {
		return []string{"the admin user"}
	}
	return in.Findings.Denied
}

func (in Input) permissionsIntact() metav1.Condition {
	if denied := in.deniedComponents(); len(denied) > 0 {
		return tenant.ConditionFalse(v1alpha1.PermissionsIntactCondition, v1alpha1.PermissionsLostReason,
			"default permissions are missing for "+strings.Join(denied, ", ")+"; new API servers restore them, unless Stalled names a remedy")
	}
	return tenant.ConditionTrue(v1alpha1.PermissionsIntactCondition, "Intact", "the control plane has its default permissions")
}

func (in Input) podsAdmitted() metav1.Condition {
	if why := in.Findings.PodsBlocked; why != "" {
		return tenant.ConditionFalse(v1alpha1.PodsAdmittedCondition, v1alpha1.WebhookFailingReason, "no Deployment in namespace default "+
			"gets a pod, because "+why+"; in the tenant, repair or delete the webhook, or set its failurePolicy to Ignore")
	}
	return tenant.ConditionTrue(v1alpha1.PodsAdmittedCondition, "Admitted", "no failing webhook blocks pods")
}

func (in Input) issuersReachable() metav1.Condition {
	if issuers := in.Findings.UnreachableIssuers; len(issuers) > 0 {
		return tenant.ConditionFalse(v1alpha1.IssuersReachableCondition, "IssuerUnreachable", fmt.Sprintf("OIDC logins fail, because an "+
			"API server cannot fetch the configuration of %.1000s; check the URL and its CA in spec.authentication, and allow the "+
			"issuer in spec.networkPolicy.egress", strings.Join(issuers, ", ")))
	}
	return tenant.ConditionTrue(v1alpha1.IssuersReachableCondition, "Reachable", "the configuration of every OIDC issuer has been fetched")
}

func (in Input) retiredCAsRemoved() metav1.Condition {
	if why := in.Findings.TrustError; why != "" {
		return tenant.ConditionFalse(v1alpha1.RetiredCAsRemovedCondition, "Refused", "aggregated API servers still trust a retired CA: "+
			why+"; in the tenant, exempt ConfigMap kube-system/extension-apiserver-authentication from that policy or webhook")
	}
	return tenant.ConditionTrue(v1alpha1.RetiredCAsRemovedCondition, "Removed", "the tenant publishes no retired CA")
}

func (in Input) canaryAdmitted() metav1.Condition {
	if why := in.Findings.CanaryRefused; why != "" {
		return tenant.ConditionFalse(v1alpha1.CanaryAdmittedCondition, "Refused", "the API works, but watches are not checked: "+why+
			"; in the tenant, exempt that ConfigMap from admission policies, webhooks and quotas, or delete it if it was edited")
	}
	return tenant.ConditionTrue(v1alpha1.CanaryAdmittedCondition, "Admitted", "the canary ConfigMap can be written")
}

func (in Input) describeBlockedLeases() string {
	return "leaders cannot renew their Leases: " + in.Findings.LeasesBlocked +
		"; in the tenant, exclude the Leases of kube-system from that webhook or policy, or repair or delete it"
}

// RestartForRoles returns the API server restart that restores missing default RBAC; the zero value if none is due.
func (in Input) RestartForRoles() Restart {
	etcdServes := tenant.IsTrue(in.MainEtcd().ServingStatus().Conditions, v1alpha1.ReadyCondition) && in.MainEtcd().DataLoss().Reason == ""
	// Restart only once the condition is stored: restartDidNotHelp compares its transition time with the restart's.
	reported := tenant.IsFalse(in.Tenant.Status.Conditions, v1alpha1.PermissionsIntactCondition)
	if !in.lacksPermissions() || !reported || !etcdServes || in.ShouldSleep() || in.restartDidNotHelp() {
		return Restart{}
	}
	return Restart{Cause: in.restartCause(), At: in.Now}
}

// lacksPermissions reports whether permissions have been missing since the present API servers became ready.
func (in Input) lacksPermissions() bool {
	outdated := slices.ContainsFunc(in.ActivePods(tenant.APIServer), func(p podstate.Pod) bool { return p.Since.After(in.Findings.Started) })
	confirmed := in.NoDefaultRoles || !outdated && !in.Findings.DeniedUnconfirmed
	return in.Rolled(tenant.APIServer) && len(in.deniedComponents()) > 0 && confirmed
}

func (in Input) restartCause() string {
	return keyring.Digest(fmt.Append(nil, in.deniedComponents(), in.Tenant.Annotations[tenant.RequestedAtAnnotation]))
}

// restartDidNotHelp reports whether the same permissions have stayed missing since a restart within rolesRetry.
func (in Input) restartDidNotHelp() bool {
	last, c := in.Findings.LastRestart, tenant.FindCondition(in.Tenant.Status.Conditions, v1alpha1.PermissionsIntactCondition)
	return last.Cause == in.restartCause() && in.Now.Sub(last.At) < rolesRetry &&
		c != nil && c.Status == metav1.ConditionFalse && !c.LastTransitionTime.After(last.At)
}

// Fault returns the first finding that only a user can resolve.
func (in Input) Fault() tenant.Fault {
	found := in.Findings
	falsePastGrace := func(conditionType string) bool {
		c := tenant.FindCondition(in.Tenant.Status.Conditions, conditionType)
		return c != nil && c.Status == metav1.ConditionFalse && in.Now.Sub(c.LastTransitionTime.Time) >= webhookGrace
	}
	switch {
	case in.ShouldSleep(): // A hibernating tenant is not stalled by findings.
	case in.lacksPermissions() && in.restartDidNotHelp():
		return tenant.Stall(v1alpha1.PermissionsLostReason, "new API servers have not restored the default permissions of "+
			strings.Join(in.deniedComponents(), ", ")+"; in the tenant, remove the annotation "+
			"rbac.authorization.kubernetes.io/autoupdate=false from their roles and bindings, and exempt those from admission "+
			"policies; then set the TenantCluster's annotation "+tenant.RequestedAtAnnotation+" to retry")
	case found.LeasesBlocked != "" && cmp.Or(in.ControllerFault, in.SchedulerFault) != "" &&
		falsePastGrace(v1alpha1.ControlPlaneComponentsHealthyCondition):
		return tenant.Stall(v1alpha1.LeasesBlockedReason, in.describeBlockedLeases())
	case falsePastGrace(v1alpha1.PodsAdmittedCondition) && tenant.IsFalse(in.inspectedConditions(), v1alpha1.PodsAdmittedCondition):
		return tenant.Stall(v1alpha1.WebhookFailingReason,
			tenant.FindCondition(in.inspectedConditions(), v1alpha1.PodsAdmittedCondition).Message)
	}
	return tenant.Fault{}
}

// etcdFeaturesHealthy repeats the failing backups and inspections of the tenant's EtcdClusters.
func (in Input) etcdFeaturesHealthy() metav1.Condition {
	var failing []string
	for _, e := range in.Etcds {
		for _, f := range e.Status().Features {
			if f.State == "Failing" {
				failing = append(failing, f.Message)
			}
		}
	}
	if len(failing) > 0 {
		return tenant.ConditionFalse(v1alpha1.EtcdFeaturesHealthyCondition, "Failing", strings.Join(failing, "; "))
	}
	return tenant.ConditionTrue(v1alpha1.EtcdFeaturesHealthyCondition, "Healthy", "no backup or inspection is failing")
}
