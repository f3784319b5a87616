// Package source defines how the cluster-scaler observes components. Sources report facts, and never propose sizes.
//
// To add a source:
//
//  1. Implement Source in a subpackage; oom is a small example. Never report stale data, or unknown values as zero. Scrape
//     tenants with package exposition, which limits the time and memory that they can cost.
//  2. Register it in cmd/cluster-scaler/sources.go, after the sources whose results it reads.
//  3. Add any new fact to model.Observed or model.Pod, and any new RBAC rule to the chart.
//  4. If it is a new reason to resize, add a switch to SourcesPolicy and model.Policy, and a rule to scaler/estimator.
//  5. Document it in docs/reference/sources.md.
package source

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/model"
)

// Source collects one kind of input for scaling decisions.
type Source interface {
	// Start collects data until ctx is canceled, and calls wake to request reconciles. Pod changes trigger their own.
	Start(ctx context.Context, wake func()) error
	// Look adds the source's data to observed, whose Pods are in the order of component.Pods. It must not block.
	Look(component Component, observed *model.Observed)
}

// Alarm is a Source that can request an immediate reconcile of specific components.
type Alarm interface {
	// Pressing returns the pods that are under pressure, and the TenantClusters whose health has changed.
	Pressing() (pods, tenants []types.NamespacedName)
}

// Component identifies the pods and the container to observe.
type Component struct {
	Name      string               // etcd, kube-apiserver, ..., or the name of a plain workload
	Tenant    types.NamespacedName // the TenantCluster that it belongs to; empty for a plain workload
	Home      string               // namespace of its pods
	Container string               // name of the container in those pods
	Pods      []*corev1.Pod
	Bears     model.Amounts // scale-up thresholds; an Alarm reports the pods whose usage is higher
	Follows   bool          // its CPU request tracks usage, so using all of it is normal

	Selector         labels.Selector // selects its pods, including terminated ones; nil selects none
	NearLimitPercent int64           // percent of the memory limit from which pressure counts; zero disables that
}

// Started returns when the running container started, or else when its pod was created. Older samples do not apply.
func Started(pod *corev1.Pod, container string) time.Time {
	if status := podresize.Status(pod, container); status != nil && status.State.Running != nil {
		return status.State.Running.StartedAt.Time
	}
	return pod.CreationTimestamp.Time
}

// OOMKill converts a container's OOM kill to a model.Kill. Without a memory limit, it records the request instead.
func OOMKill(pod *corev1.Pod, container string, k podresize.Kill) model.Kill {
	kill := model.Kill{Pod: pod.Name, Container: k.Container, At: k.At, Limit: k.Limit}
	if c := podresize.Container(pod, container); c != nil && k.Limit == 0 {
		kill.Request = c.Resources.Requests.Memory().Value()
	}
	return kill
}
