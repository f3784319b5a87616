package target

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/policy"
)

// Target is what one ClusterScaler manages.
type Target struct {
	TenantKey  client.ObjectKey        // zero for plain workloads
	Tenant     *v1alpha1.TenantCluster // nil for plain workloads, empty if it does not exist
	Namespace  string                  // of the components; empty for a tenant unless its status.namespace has been verified
	Components []Component

	Fault      Fault  // a mistake in the ClusterScaler; the components that were found are still managed
	Immutable  string // why the target cannot be changed, or ""
	Hibernated bool   // the tenant's pods are stopped on purpose; it has no Components then
	CacheStale bool   // the cache has not seen the scaler's last write; nothing else is valid then

	Layers           *policy.Layers
	Maintenance      model.Maintenance
	MaintenanceError string // why the maintenance windows are invalid, or ""
	Freeze           model.Freeze
}

// Fault is a problem that a user has to fix. The zero value means that there is none.
type Fault struct{ Reason, Message string }

// Reasons of faults. They become reasons of the Stalled condition.
const (
	ReasonTargetNotFound     = "TargetNotFound"
	ReasonTargetTaken        = "TargetTaken"
	ReasonTargetOfTenant     = "TargetOfTenant"
	ReasonContainerNotFound  = "ContainerNotFound"
	ReasonDuplicateComponent = "DuplicateComponent"
	ReasonPolicyNotFound     = "PolicyNotFound"
	ReasonUnknownComponent   = "UnknownComponent"
	ReasonPermissionMissing  = "PermissionMissing"
)

// ComponentNames returns the names of the components that were found.
func (t *Target) ComponentNames() []string {
	names := make([]string, len(t.Components))
	for i := range t.Components {
		names[i] = t.Components[i].Name
	}
	return names
}

// Age returns the age of the newest component. A target without components counts as old.
func (t *Target) Age(now time.Time) time.Duration {
	var created time.Time
	for i := range t.Components {
		created = timeutil.Later(created, t.Components[i].Created)
	}
	return now.Sub(created)
}

// Component is one scaled container, in all pods of a workload.
type Component struct {
	Name         string
	WorkloadName string // several components may share one workload
	Namespace    string
	Kind         string // of its workload
	Container    string
	// UID identifies the TenantCluster, or the workload and container. History under another UID does not apply.
	UID     types.UID
	Created time.Time // of the TenantCluster or workload
	Quorum  bool      // its pods are members of a quorum, as in etcd

	Size     model.Size
	Replicas int           // desired number of pods
	Pods     []*corev1.Pod // without those that have terminated
	Selector labels.Selector

	// These are set only for a component of a tenant.
	Initial        model.Size           // size without spec.sizing; zero until the master-operator reports it
	Auxiliary      *auxiliary.Component // nil for etcd and the kube-* components
	ForeignManager string               // another field manager that owns its spec.sizing
	RestartedAt    time.Time            // when a restart was last requested

	// These are set only for a plain workload.
	Workload     client.Object
	TemplateSize model.Size // as written in the pod template, without defaults
	Resizable    bool       // its container keeps running when its CPU is resized
	DryRunReason string     // why nothing may be changed, whatever the mode; or ""
	// Stored is set if the pod template must not be written, so sizes are stored in namespace annotations instead.
	// Initial is then the template's size.
	Stored *podresize.StoredSizes
}

// SizedInTemplate reports whether the component is a plain workload whose pod template the scaler writes.
func (c *Component) SizedInTemplate() bool { return c.Workload != nil && c.Stored == nil }

// SizedWorkload returns a plain workload whose template has the sizes that new pods get.
func (c *Component) SizedWorkload() client.Object {
	if c.Stored != nil {
		return c.Stored.Applied()
	}
	return c.Workload
}

// restartTimeout is how long a restart may take before another one can be requested.
const restartTimeout = 15 * time.Minute

// Restarting reports whether some pods predate a recently requested restart.
func (c *Component) Restarting(now time.Time) bool {
	mark := c.RestartedAt.UTC().Format(time.RFC3339)
	outdated := func(p *corev1.Pod) bool { return p.Annotations[v1alpha1.RestartedAnnotation] != mark }
	return now.Sub(c.RestartedAt) < restartTimeout && slices.ContainsFunc(c.Pods, outdated)
}

// LastOtherManager returns the field manager, other than the scaler, that wrote a plain workload last.
func (c *Component) LastOtherManager() string {
	name, last := "an unknown field manager", time.Time{}
	for _, entry := range c.Workload.GetManagedFields() {
		if !strings.HasPrefix(entry.Manager, actuator.Owner) && entry.Time != nil && entry.Time.After(last) {
			name, last = entry.Manager, entry.Time.Time
		}
	}
	return name
}
