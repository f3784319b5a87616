// Package controlplane describes the workloads and pods that a tenant has now: which are ready, which may start, and
// why the others do not.
package controlplane

import (
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// State is the workloads and pods of a tenant.
type State struct {
	Now         time.Time
	Tenant      *v1alpha1.TenantCluster
	Deployments map[string]Deployment // by component
	Etcds       []datastore.Etcd      // the main one first
	Pods        []podstate.Pod
	Sizing      sizing.State
}

// Deployment is the state of a stateless component.
type Deployment struct {
	Version  string // of the template
	Replicas int32  // wanted
	Updated  int32
	Ready    int32
	Total    int32
	Current  bool // its controller has seen the newest spec

	Hash          string // of the template
	CreateFailure CreateFailure
	EtcdServers   int32  // number of members in the template's --etcd-servers
	GatewayImage  string // of the template's API gateway, if it has one
	// LastReady is the template of the ready pods. It is set only if hibernation is requested during a failing rollout.
	LastReady *corev1.PodTemplateSpec
}

// IsRolled reports whether all pods of a Deployment are ready, and of its newest template.
func IsRolled(d Deployment) bool {
	return d.Current && d.Replicas > 0 && d.Updated == d.Replicas && d.Total == d.Replicas && d.Ready == d.Replicas
}

// Rolled is IsRolled for the Deployment of a component.
func (s State) Rolled(component string) bool { return IsRolled(s.Deployments[component]) }

// HasDeployment reports whether a component's Deployment exists.
func (s State) HasDeployment(component string) bool {
	_, deployed := s.Deployments[component]
	return deployed
}

// HasAPIServer reports whether the API servers have a Deployment, or pods that a deleted Deployment left behind.
func (s State) HasAPIServer() bool {
	return s.HasDeployment(tenant.APIServer) ||
		slices.ContainsFunc(s.Pods, func(p podstate.Pod) bool { return p.Component == tenant.APIServer })
}

// MainEtcd is the etcd that every tenant has.
func (s State) MainEtcd() datastore.Etcd { return s.Etcds[0] }

// Restoring reports whether the data of an etcd that the API servers use is being replaced.
func (s State) Restoring() bool {
	return slices.ContainsFunc(s.Etcds, func(e datastore.Etcd) bool { return e.Routed() && e.ServingStatus().Lock != nil })
}

// Etcd returns false for a component that is not one of the tenant's etcds.
func (s State) Etcd(component string) (datastore.Etcd, bool) {
	return tenant.Find(s.Etcds, func(e datastore.Etcd) bool { return e.Name() == component })
}

// DeployedVersion is the version in a workload's template; empty if there is none.
func (s State) DeployedVersion(component string) string {
	if e, isEtcd := s.Etcd(component); isEtcd {
		return e.Version
	}
	return s.Deployments[component].Version
}

// DeployedHash is the hash of the workload's template or, if the workload was deleted, that of a pod it left behind.
func (s State) DeployedHash(component string) string {
	hash := s.Deployments[component].Hash
	if e, isEtcd := s.Etcd(component); isEtcd {
		hash = e.Deployed.Hash
	}
	if pods := s.ActivePods(component); hash == "" && len(pods) > 0 {
		return pods[0].Hash
	}
	return hash
}

// APIClients are the Deployments that start after the API servers, and stop before them.
func (s State) APIClients() []string {
	names := []string{tenant.ControllerManager, tenant.Scheduler}
	for _, spec := range s.Tenant.Spec.ExtraComponents {
		if !spec.Sidecar {
			names = append(names, auxiliary.Extra(spec).Name)
		}
	}
	return names
}

// ActivePods are the pods of a component that run or are meant to, by name.
func (s State) ActivePods(component string) []podstate.Pod {
	pods := slices.DeleteFunc(slices.Clone(s.Pods), func(p podstate.Pod) bool {
		return p.Component != component || p.Terminating || p.Finished
	})
	slices.SortFunc(pods, func(a, b podstate.Pod) int { return strings.Compare(a.Name, b.Name) })
	return pods
}

// ReadyPods counts the ready pods of a component.
func (s State) ReadyPods(component string) (n int32) {
	for _, pod := range s.Pods {
		if pod.Component == component && pod.Ready {
			n++
		}
	}
	return n
}

// RemainingPods names the pods of a component that have not finished.
func (s State) RemainingPods(component string) (names []string) {
	for _, pod := range s.Pods {
		if pod.Component == component && !pod.Finished {
			names = append(names, pod.Name)
		}
	}
	slices.Sort(names)
	return names
}

// IsStopped reports whether a Deployment has no pods left, not even terminating ones, and will get none.
func (s State) IsStopped(component string) bool {
	d, deployed := s.Deployments[component]
	return (!deployed || d.Replicas == 0 && d.Current) && len(s.RemainingPods(component)) == 0
}

// Settled reports whether all pods are ready, and no Deployment of the control plane is rolling out.
func (s State) Settled() bool {
	return !slices.ContainsFunc(s.Pods, func(pod podstate.Pod) bool { return !pod.Finished && (!pod.Ready || pod.Terminating) }) &&
		!slices.ContainsFunc(tenant.Stateless, func(component string) bool { return !s.Rolled(component) })
}

// CanStart reports whether what a stateless component depends on is ready.
func (s State) CanStart(component string) bool {
	if component != tenant.APIServer {
		return s.Deployments[tenant.APIServer].Ready > 0
	}
	return !slices.ContainsFunc(s.Etcds, func(e datastore.Etcd) bool { return e.Routed() && !e.AdmitsClients() })
}

// ShouldSleep reports whether the tenant must hibernate now. A new one serves first, to get its data and kubeconfig.
func (s State) ShouldSleep() bool {
	t := s.Tenant
	api, deployed := s.Deployments[tenant.APIServer]
	adoptedAsleep := deployed && api.Replicas == 0
	return t.Spec.Hibernate && (t.Status.Initialization.ControlPlaneInitialized || t.Status.Hibernation != nil || adoptedAsleep)
}

// IsWaking reports whether a hibernation is no longer wanted, and has not ended yet.
func (s State) IsWaking() bool { return !s.ShouldSleep() && s.Tenant.Status.Hibernation != nil }

// Scale sets scale[component] if the Deployment exists with other replicas, and returns the map. scale may be nil.
func (s State) Scale(scale map[string]int32, component string, replicas int32) map[string]int32 {
	if d, deployed := s.Deployments[component]; !deployed || d.Replicas == replicas {
		return scale
	}
	if scale == nil {
		scale = map[string]int32{}
	}
	scale[component] = replicas
	return scale
}

// Pending is true for each component whose workload a plan changes. Until that change has been applied and observed,
// the workload's own status describes the previous template.
func (s State) Pending(objects []metav1.Object, etcds map[v1alpha1.DedicatedResource]etcdset.Spec) map[string]bool {
	pending := map[string]bool{}
	for _, e := range s.Etcds {
		pending[e.Name()] = e.TemplatePending(etcds[e.Resource])
	}
	for _, object := range objects {
		if w, isDeployment := object.(*appsv1.Deployment); isDeployment {
			d, hash := s.Deployments[w.Name], w.Spec.Template.Annotations[etcdset.HashAnnotation]
			pending[w.Name] = d.Hash != "" && d.Hash != hash || d.Replicas != *w.Spec.Replicas
		}
	}
	return pending
}

// EtcdHealthy returns the condition EtcdClusterHealthy for one etcd.
func (s State) EtcdHealthy(e datastore.Etcd) metav1.Condition { return e.Healthy(s.NotReady(e.Name())) }

// SizeApplied reports whether the pods have their desired size, or what a resize is waiting for.
func (s State) SizeApplied() metav1.Condition {
	if f := sizing.Refusal(s.Sizing); f.Reason != "" {
		return tenant.ConditionFalse(v1alpha1.SizeAppliedCondition, f.Reason, f.Message)
	}
	resizing := slices.Clone(s.Sizing.Resizing)
	for _, pod := range s.Pods {
		if pod.Unsized != "" {
			resizing = append(resizing, pod.Name+": "+pod.Unsized)
		}
	}
	slices.Sort(resizing)
	if absent := s.absentPods(); len(absent) > 0 {
		return tenant.ConditionFalse(v1alpha1.SizeAppliedCondition, "PodMissing", strings.Join(append(absent, resizing...), "; "))
	}
	if len(resizing) == 0 {
		return tenant.ConditionTrue(v1alpha1.SizeAppliedCondition, "Applied", "all pods have the desired size")
	}
	wait := s.etcdWait(func(p podstate.Pod) bool { return p.Unsized != "" })
	return tenant.ConditionFalse(v1alpha1.SizeAppliedCondition, "Resizing", strings.Join(resizing, "; ")+wait)
}

// absentPods describes the components that have fewer pods than they should.
func (s State) absentPods() (all []string) {
	components := slices.Clone(tenant.Components)
	for _, e := range s.Etcds[1:] {
		components = append(components, e.Name())
	}
	for _, component := range components {
		if have, want := len(s.ActivePods(component)), int(tenant.PodCount(s.Tenant, component)); have < want {
			text := fmt.Sprintf("%s has %d of %d pods: %s", component, have, want, s.CreateFailure(component).Message)
			all = append(all, strings.TrimSuffix(text, ": "))
		}
	}
	return all
}

// RollingOut lists the given etcds and the Deployments that have pods of an older template, or a pending change. A
// rollout lasts until all pods are ready, but pods that fail afterwards do not start one.
func (s State) RollingOut(etcds []datastore.Etcd, pending map[string]bool) metav1.Condition {
	var unsettled []string
	last := tenant.FindCondition(s.Tenant.Status.Conditions, v1alpha1.RollingOutCondition)
	changing := last == nil || !slices.Contains([]string{tenant.RolloutDoneReason, tenant.PodsNotReadyReason}, last.Reason)
	add := func(component string, settled, changes bool) {
		changes = changes || pending[component]
		if changes || !settled {
			unsettled, changing = append(unsettled, component), changing || changes
		}
	}
	for _, e := range etcds {
		add(e.Name(), e.RolledOut(), e.HasPendingChange())
	}
	for _, component := range append([]string{tenant.APIServer}, s.APIClients()...) {
		d := s.Deployments[component]
		add(component, IsRolled(d), !d.Current || d.Total > min(d.Updated, d.Replicas))
	}
	switch {
	case len(unsettled) == 0:
		return tenant.ConditionFalse(v1alpha1.RollingOutCondition, tenant.RolloutDoneReason, "all pods are up to date")
	case !changing:
		unsettled = s.withFailedEtcds(etcds, unsettled)
		return tenant.ConditionFalse(v1alpha1.RollingOutCondition, tenant.PodsNotReadyReason,
			"no change is pending; waiting for the pods of "+strings.Join(unsettled, ", ")+" to be ready"+s.pendingCrashLoop(unsettled))
	}
	wait := s.etcdWait(func(p podstate.Pod) bool { return p.Hash != s.DeployedHash(p.Component) })
	return tenant.ConditionTrue(v1alpha1.RollingOutCondition, "RollingOut",
		"rolling out "+strings.Join(unsettled, ", ")+wait+s.pendingCrashLoop(unsettled))
}

// withFailedEtcds puts the etcds without quorum before the components, because they are the likely cause.
func (s State) withFailedEtcds(etcds []datastore.Etcd, components []string) []string {
	for _, e := range etcds {
		if s.ReadyPods(e.Name()) < e.Quorum() && !slices.Contains(components, e.Name()) {
			components = slices.Insert(components, 0, e.Name())
		}
	}
	return components
}

// etcdWait returns a message suffix with the reason why outdated etcd members cannot be restarted yet, or "".
func (s State) etcdWait(isOutdated func(podstate.Pod) bool) string {
	for _, e := range s.Etcds {
		wait := disruption.Of(s.Tenant, e.Own()).WaitMessage(disruption.Rollout)
		if wait != "" && slices.ContainsFunc(s.ActivePods(e.Name()), isOutdated) {
			return "; " + wait
		}
	}
	return ""
}
