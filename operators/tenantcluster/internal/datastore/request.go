package datastore

import (
	"cmp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Spec returns the workload settings for this etcd's EtcdCluster. The caller adds the pod template.
func (e Etcd) Spec() etcdset.Spec {
	t, name := e.Tenant, e.Name()
	// To drain its node, a single-member etcd is temporarily scaled up to GrownMembers.
	usesAllMembers := e.Clients.Settled && e.membersInTemplate() >= drainapi.GrownMembers
	s := etcdset.Spec{
		Meta: tenant.Meta(t, name, name), Selector: tenant.Selector(name), Ports: []string{"client", "peer"},
		Members: t.Spec.Etcd.Members, Storage: t.Spec.Etcd.Storage, Field: "spec.etcd",
		RetryToken: t.Annotations[tenant.RequestedAtAnnotation], AwaitsRestore: tenant.AwaitsFirstRestore(t),
		SingleEndpoint: t.Spec.Etcd.Members == 1 && e.Routed() && !usesAllMembers,
	}
	if e.Resource == "" { // A dedicated etcd gets a new image or new flags only after the main one.
		s.Preflight = new(tenant.Meta(t, e.Names().PreflightPod(), ""))
		s.Preflight.Labels[etcdset.PreflightLabel] = name
	}
	return s
}

// ClusterToWrite returns the EtcdCluster with spec.tenant.workloadDigest set to digest; nil if no write is needed. A new
// EtcdCluster has no owner reference, or it would be garbage-collected after a restore with new UIDs.
func (e Etcd) ClusterToWrite(digest string) *v1alpha1.EtcdCluster {
	c := e.Own().DeepCopy()
	switch {
	case e.Cluster == nil:
		c = &v1alpha1.EtcdCluster{Spec: v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{Resource: e.Resource}}}
		c.ObjectMeta = metav1.ObjectMeta{
			Namespace: e.Tenant.Namespace, Name: e.ClusterName(), Labels: tenant.Labels(e.Tenant), Annotations: tenant.KeepAnnotations(),
		}
	case c == nil || c.Spec.Tenant.WorkloadDigest == digest:
		return nil
	}
	c.Spec.Tenant.WorkloadDigest = digest
	return c
}

// WorkloadCondition returns the EtcdCluster's condition WorkloadReady, or the zero value.
func (e Etcd) WorkloadCondition() metav1.Condition {
	return *cmp.Or(tenant.FindCondition(e.Status().Conditions, v1alpha1.WorkloadReadyCondition), &metav1.Condition{})
}

// WorkloadConditionFor returns WorkloadReady if it refers to the given Spec, and the zero value if it is outdated.
func (e Etcd) WorkloadConditionFor(s etcdset.Spec) metav1.Condition {
	_, digest := s.ConfigMap()
	if own, c := e.Own(), e.WorkloadCondition(); own != nil && own.Spec.Tenant.WorkloadDigest == digest && c.ObservedGeneration == own.Generation {
		return c
	}
	return metav1.Condition{}
}

// TemplatePending reports whether the Spec has a template that is yet to be deployed.
func (e Etcd) TemplatePending(s etcdset.Spec) bool {
	return s.Template != nil && e.Deployed.Hash != "" && s.Template.Annotations[etcdset.HashAnnotation] != e.Deployed.Hash &&
		e.WorkloadConditionFor(s).Reason != v1alpha1.EtcdRolledBackReason
}

// WorkloadFault returns why the EtcdCluster cannot apply a Spec. Members that do not start are left to
// controlplane.State.StartFault, like the pods of other components.
func (e Etcd) WorkloadFault(s etcdset.Spec, preflights []podstate.Pod, now time.Time) tenant.Fault {
	switch c := e.WorkloadConditionFor(s); c.Reason {
	case v1alpha1.PreflightFailedReason:
		if pod, found := tenant.Find(preflights, func(p podstate.Pod) bool { return p.LastExit.Code == 0 }); found {
			if p, failing := podstate.ProblemOf(pod, tenant.Etcd); failing && p.NeedsUser(now) {
				return tenant.Stall(p.Reason, "etcd keeps its current image and flags, because the preflight check of the new "+
					"ones fails: "+p.Cause+"; "+p.Remedy)
			}
		}
		return tenant.Stall(c.Reason, e.Name()+": "+c.Message)
	case v1alpha1.PreflightRefusedReason, etcdset.ReplacementRefusedReason:
		return tenant.Stall(c.Reason, e.Name()+": "+c.Message+"; "+podstate.AdmissionRemedy(c.Message))
	case v1alpha1.EtcdRolledBackReason, v1alpha1.ObjectRefusedReason:
		return tenant.Stall(c.Reason, e.Name()+": "+c.Message)
	}
	return tenant.Fault{}
}
