package plan

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// status computes the tenant's status. A condition keeps its transition time while its status is unchanged.
func status(o Observed, p Plan, wrong tenant.Fault) v1alpha1.TenantClusterStatus {
	t := o.Tenant
	s := v1alpha1.TenantClusterStatus{
		ObservedGeneration: t.Generation, Namespace: p.Namespace, Version: t.Status.Version,
		Replicas: o.Deployments[APIServer].Total, ReadyReplicas: o.Deployments[APIServer].Ready,
		Selector: metav1.FormatLabelSelector(&metav1.LabelSelector{MatchLabels: tenant.Selector(APIServer)}),
		Etcd:     mainEtcd(o).Summary(), Initialization: t.Status.Initialization, ExternalManagedControlPlane: true,
		KubeconfigSecretRef: t.Status.KubeconfigSecretRef, Sizes: append(sizing.Status(t, ComponentsOf(t)), o.Sizing.Auxiliary...),
		Certificates: credential.CertificateStatus(credentialsOf(o)), APIGateway: apiGatewayStatus(o), Workers: t.Status.Workers,
		Idle:       t.Status.Idle,
		Conditions: slices.Clone(t.Status.Conditions), Identity: identityOf(o),
	}
	if d := o.Deployments[APIServer]; d.rolled() {
		s.Version = d.Version
	}
	if kubeconfigDone(o, p) {
		s.KubeconfigSecretRef = &v1alpha1.SecretRef{Name: KubeconfigSecret(t.Name)}
	}
	desired := withOptionalParts(o, p, &s, conditionsOf(o, p, wrong))
	s.Conditions = slices.DeleteFunc(s.Conditions, func(c metav1.Condition) bool {
		return (c.Type == v1alpha1.StalledCondition || c.Type == v1alpha1.ReconcilingCondition) && !tenant.IsTrue(desired, c.Type)
	})
	for _, c := range desired {
		c.ObservedGeneration, c.LastTransitionTime = t.Generation, tenant.TimeOf(o.Now)
		apimeta.SetStatusCondition(&s.Conditions, c)
	}
	s.Initialization.ControlPlaneInitialized = s.Initialization.ControlPlaneInitialized || Serving(desired)
	return s
}

// withOptionalParts fills in their fields, and adds to the desired conditions.
func withOptionalParts(o Observed, p Plan, s *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition {
	s.DedicatedEtcds = slices.Clone(o.Tenant.Status.DedicatedEtcds)
	for i, e := range plannedEtcds(o, p)[1:] {
		s.DedicatedEtcds[i].EtcdStatus = e.Summary()
	}
	s.DedicatedEtcds = append(s.DedicatedEtcds, p.Split.records...)
	desired = configurationStatus(o, desired)
	desired = rotation.Status(rotationsOf(o), s, desired)
	desired = append(expose.WithExposed(exposureOf(o), desired), datastore.GatewayConditions(allEtcds(o))...)
	// Each of the following replaces the message of Reconciling, so the last one that applies is reported.
	if p.Split.wait != "" && tenant.IsTrue(desired, v1alpha1.ReadyCondition) {
		desired = reconciling(desired, "SplitWaiting", "the split is "+p.Split.wait)
	}
	desired = upgradeStatus(o, p, s, desired)
	return startQueueStatus(o, hibernationStatus(o, p, s, desired))
}

// plannedEtcds leaves out the dedicated etcds of a tenant whose namespace was not observed. Their records stay.
func plannedEtcds(o Observed, p Plan) []datastore.Etcd {
	if p.etcds == nil {
		return []datastore.Etcd{mainEtcd(o)}
	}
	return allEtcds(o)
}

// etcdConditions returns EtcdClusterHealthy and Available for the first etcd that makes them false.
func etcdConditions(o Observed, all []datastore.Etcd) (healthy, usable metav1.Condition) {
	blamesEtcd := func(c metav1.Condition) bool {
		return slices.Contains([]string{
			v1alpha1.EtcdRestoringReason, v1alpha1.DataLostReason, v1alpha1.WaitingForRestoreReason, etcdNotReadyReason,
		}, c.Reason)
	}
	healthy, usable = etcdHealthy(o, all[0]), available(o, all[0])
	for _, e := range all[1:] {
		if c := etcdHealthy(o, e); c.Status != metav1.ConditionTrue && healthy.Status == metav1.ConditionTrue {
			healthy = tenant.ConditionFalse(c.Type, c.Reason, e.Named(c.Message))
		}
		if c := available(o, e); e.Routed() && blamesEtcd(c) && !blamesEtcd(usable) {
			usable = tenant.ConditionFalse(c.Type, c.Reason, e.Named(c.Message))
		}
	}
	return healthy, usable
}

// conditionsOf returns all conditions of a tenant. wrong is what stalls it, if anything.
func conditionsOf(o Observed, p Plan, wrong tenant.Fault) []metav1.Condition {
	healthy, usable := etcdConditions(o, plannedEtcds(o, p))
	parts := []metav1.Condition{
		certificates(o, p), healthy, usable, componentsHealthy(o), kubeconfigReady(o, p), sizeApplied(o), rollingOut(o, p),
	}
	parts = slices.Concat(parts, proberAdmitted(o), findingConditions(o), etcdFeaturesHealthy(o), extraConditions(o))
	return append(parts, summarize(o, parts, wrong)...)
}

func certificates(o Observed, p Plan) metav1.Condition {
	var lacking, renewed []string
	for _, r := range p.Issue {
		if r.Renewal {
			renewed = append(renewed, r.Name)
		} else {
			lacking = append(lacking, r.Name)
		}
	}
	switch lost := credential.Lost(credentialsOf(o)); {
	case len(lost) > 0:
		return tenant.ConditionFalse(v1alpha1.CertificatesAvailableCondition, v1alpha1.CredentialsLostReason,
			"missing CAs and keys: "+strings.Join(lost, ", "))
	case len(lacking) > 0:
		return tenant.ConditionFalse(v1alpha1.CertificatesAvailableCondition, "Issuing", "issuing certificates: "+strings.Join(lacking, ", "))
	case len(renewed) > 0:
		return tenant.ConditionTrue(v1alpha1.CertificatesAvailableCondition, "Renewing", "renewing certificates: "+strings.Join(renewed, ", "))
	}
	return tenant.ConditionTrue(v1alpha1.CertificatesAvailableCondition, "Issued", "all certificates are valid")
}

func etcdHealthy(o Observed, e datastore.Etcd) metav1.Condition {
	return e.Healthy(notReady(o, e.Name()))
}

const etcdNotReadyReason = "EtcdNotReady"

// available is the condition Available, as far as it depends on the API servers and on one etcd.
func available(o Observed, e datastore.Etcd) metav1.Condition {
	failing := !o.Function.Asked || o.Function.Fault != ""
	lock, lost := e.Serving().Lock, e.DataLoss()
	switch {
	case lock != nil:
		return tenant.ConditionFalse(v1alpha1.AvailableCondition, v1alpha1.EtcdRestoringReason,
			fmt.Sprintf("%s %s is replacing the data", lock.Kind, lock.Name))
	case lost.Reason != "": // An empty etcd passes the canary.
		return tenant.ConditionFalse(v1alpha1.AvailableCondition, lost.Reason, lost.Message)
	case failing && e.MovedTo() == "" && readyPods(o, e.Name()) < e.Quorum(): // API servers cannot work without it
		return tenant.ConditionFalse(v1alpha1.AvailableCondition, etcdNotReadyReason, notReady(o, e.Name()))
	case !failing && e.AwaitsVerification() && tenant.IsFalse(o.Tenant.Status.Conditions, v1alpha1.AvailableCondition):
		return tenant.ConditionFalse(v1alpha1.AvailableCondition, etcdNotReadyReason,
			"waiting for EtcdCluster "+e.ClusterName()+" to confirm that the members have their data")
	}
	return apiAvailable(o)
}

func apiAvailable(o Observed) metav1.Condition {
	switch {
	case !o.Function.Asked:
		return tenant.ConditionFalse(v1alpha1.AvailableCondition, "APIServerNotReady", notReady(o, APIServer))
	case o.Function.Fault != "":
		return tenant.ConditionFalse(v1alpha1.AvailableCondition, "CanaryFailed", o.Function.Fault)
	case o.Function.Findings.CanaryRefused != "":
		return tenant.ConditionTrue(v1alpha1.AvailableCondition, "CanaryRefused", "the API serves requests; see the condition "+
			v1alpha1.CanaryAdmittedCondition)
	}
	return tenant.ConditionTrue(v1alpha1.AvailableCondition, "CanaryPassed", "the canary write, read and watch succeeded")
}

func componentsHealthy(o Observed) metav1.Condition {
	faults := map[string]string{ControllerManager: o.Function.Controller, Scheduler: o.Function.Scheduler}
	maps.DeleteFunc(faults, func(_, why string) bool { return why == "" })
	switch {
	case !o.Function.Asked:
		return tenant.ConditionFalse(v1alpha1.ControlPlaneComponentsHealthyCondition, "NotAsked",
			"cannot check the leader Leases because the tenant's API server is not ready")
	case len(faults) > 0 && o.Function.Findings.LeasesBlocked != "":
		return tenant.ConditionFalse(v1alpha1.ControlPlaneComponentsHealthyCondition, v1alpha1.LeasesBlockedReason, describeBlockedLeases(o))
	case len(faults) > 0:
		var all []string
		for _, component := range tenant.SortedKeys(faults) {
			all = append(all, component+": "+faults[component])
			if readyPods(o, component) == 0 {
				all = append(all, notReady(o, component))
			}
		}
		return tenant.ConditionFalse(v1alpha1.ControlPlaneComponentsHealthyCondition, "LeaseNotFresh", strings.Join(all, "; "))
	}
	return tenant.ConditionTrue(v1alpha1.ControlPlaneComponentsHealthyCondition, "LeasesFresh",
		"kube-controller-manager and kube-scheduler have leader Leases that have not expired")
}

// proberAdmitted is set once granting the prober access has failed. It is not updated while the API cannot be probed.
func proberAdmitted(o Observed) []metav1.Condition {
	switch {
	case o.Function.Prober != "":
		return []metav1.Condition{tenant.ConditionFalse(v1alpha1.ProberAdmittedCondition, "NotAdmitted", o.Function.Prober)}
	case o.Function.Asked && o.Function.Fault == "" && apimeta.FindStatusCondition(o.Tenant.Status.Conditions, v1alpha1.ProberAdmittedCondition) != nil:
		return []metav1.Condition{tenant.ConditionTrue(v1alpha1.ProberAdmittedCondition, "Admitted",
			"the cluster-scaler's probe has access to the tenant")}
	}
	return nil
}

func kubeconfigDone(o Observed, p Plan) bool {
	_, issued := o.Credentials[Admin]
	return issued && p.Endpoint != nil
}

func kubeconfigReady(o Observed, p Plan) metav1.Condition {
	if kubeconfigDone(o, p) {
		return tenant.ConditionTrue(v1alpha1.KubeconfigReadyCondition, "Written",
			"the admin kubeconfig is in Secret "+KubeconfigSecret(o.Tenant.Name))
	}
	return tenant.ConditionFalse(v1alpha1.KubeconfigReadyCondition, "NoEndpoint", "waiting for the API server endpoint")
}

// sizeApplied reports whether the pods have their desired size, or what a resize is waiting for.
func sizeApplied(o Observed) metav1.Condition {
	if f := sizing.Refusal(o.Sizing); f.Reason != "" {
		return tenant.ConditionFalse(v1alpha1.SizeAppliedCondition, f.Reason, f.Message)
	}
	missing := slices.Clone(o.Sizing.Resizing)
	for _, pod := range o.Pods {
		if pod.Unsized != "" {
			missing = append(missing, pod.Name+": "+pod.Unsized)
		}
	}
	if absent := absentPods(o); len(absent) > 0 {
		slices.Sort(missing)
		return tenant.ConditionFalse(v1alpha1.SizeAppliedCondition, "PodMissing", strings.Join(append(absent, missing...), "; "))
	}
	if len(missing) == 0 {
		return tenant.ConditionTrue(v1alpha1.SizeAppliedCondition, "Applied", "all pods have the desired size")
	}
	slices.Sort(missing)
	return tenant.ConditionFalse(v1alpha1.SizeAppliedCondition, "Resizing", strings.Join(missing, "; ")+etcdWait(o, disruption.Resize))
}

// absentPods describes the components that have fewer pods than they should.
func absentPods(o Observed) (all []string) {
	components := slices.Clone(Components)
	for _, e := range allEtcds(o)[1:] {
		components = append(components, e.Name())
	}
	for _, component := range components {
		if have, want := len(activePods(o, component)), int(PodCount(o.Tenant, component)); have < want {
			text := fmt.Sprintf("%s has %d of %d pods: %s", component, have, want, createFailure(o, component).Message)
			all = append(all, strings.TrimSuffix(text, ": "))
		}
	}
	return all
}

// rollingOut lists the components that have pods of an older template.
func rollingOut(o Observed, p Plan) metav1.Condition {
	var rolling []string
	for _, e := range plannedEtcds(o, p) {
		if !e.RolledOut() || e.Scaling() || e.TemplatePending(p.etcds[e.Resource]) {
			rolling = append(rolling, e.Name())
		}
	}
	for _, component := range append([]string{APIServer}, apiClients(o)...) {
		if !o.Deployments[component].rolled() || templatePending(o, p, component) {
			rolling = append(rolling, component)
		}
	}
	if len(rolling) == 0 {
		return tenant.ConditionFalse(v1alpha1.RollingOutCondition, "Done", "all pods are up to date")
	}
	return tenant.ConditionTrue(v1alpha1.RollingOutCondition, "RollingOut",
		"rolling out "+strings.Join(rolling, ", ")+etcdWait(o, disruption.Rollout)+pendingCrashLoop(o, rolling))
}

// etcdWait names what keeps an operation from restarting members that need it, as the end of a message.
func etcdWait(o Observed, op disruption.Operation) string {
	for _, e := range allEtcds(o) {
		needed := slices.ContainsFunc(activePods(o, e.Name()), func(p Pod) bool {
			return op == disruption.Rollout && p.Hash != e.Deployed.Hash || op == disruption.Resize && p.Unsized != ""
		})
		if wait := disruption.Of(o.Tenant, e.Own()).Wait(op); needed && wait != "" {
			return "; " + wait
		}
	}
	return ""
}

// templatePending reports whether the plan changes the pod template of a component's Deployment. Until that change has
// been applied and observed, the workload's own status describes the previous template.
func templatePending(o Observed, p Plan, component string) bool {
	for _, object := range p.Objects {
		if w, isDeployment := object.(*appsv1.Deployment); isDeployment && w.Name == component {
			d := o.Deployments[component]
			return d.Hash != "" && d.Hash != w.Spec.Template.Annotations[HashAnnotation] || d.Replicas != *w.Spec.Replicas
		}
	}
	return false
}
