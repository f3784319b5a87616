// Package source is what sees that a component may need another size: one folder for each source.
//
// It owns the contract between sources and the controller. A source tells what it has seen and never proposes anything.
//
// How to add a source:
//
//  1. a file, <name>/<name>.go, with a type that has the two methods of Source; oom/oom.go is a whole one. It gives no old reading, and nothing unknown as
//     zero. Files in <name>/testdata/scenarios show that;
//  2. a line in the registry of cmd/cluster-scaler/sources.go, by which it runs and is held to the contract. One that asks those in trouble more often comes
//     after those that say who is.
//
// Some bring more with them:
//
//   - a kind of fact that no source has told so far: a field of model.Observed or model.Pod, whose zero value, or a negative number, says that nothing is known;
//   - a new reason for another size: a switch in api/v1alpha1 SourcesPolicy, model.Policy and plan.Defaults, and a file and a line in scaler/estimator;
//   - questions to strangers: package exposition, or bounds like its own on bytes, time and how many at a time; what came of questions is counted there;
//   - rights, and none more than it needs, in charts/metapilot/templates/cluster-scaler.yaml.
//
// Users read of it in docs/reference/sources.md and docs/reference/sources.md.
package source

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/internal/podresize"
	"github.com/metapilot/metapilot/scaler/model"
)

// Source sees something that decisions rest on.
type Source interface {
	// Start watches until the context ends, and calls wake when decisions should be looked at anew. What is seen in pods needs no wake: every
	// change of a pod is a reason to decide.
	Start(ctx context.Context, wake func()) error
	// Look adds what is known about a component; observed.Pods has the same order as pods. It never waits.
	Look(component Component, observed *model.Observed)
}

// Alarm is a source that sees between two looks at a component that the next one should not wait for its turn.
type Alarm interface {
	// Pressing are pods that use more than they were said to bear (Component.Bears), and TenantClusters of which something new is known.
	Pressing() (pods, tenants []types.NamespacedName)
}

// Component is a component as sources see it.
type Component struct {
	Name      string               // etcd, kube-apiserver, ..., or the workload's
	Tenant    types.NamespacedName // the TenantCluster that it belongs to; empty for a plain workload
	Home      string               // namespace of its pods
	Container string               // its name in the pods
	Pods      []*corev1.Pod
	Bears     model.Amounts // what a pod may use until it has to be looked at again at once
	Follows   bool          // its CPU request follows what is used, so using all of it is normal

	Selector         labels.Selector // of its pods, including those that have ended; nil selects none
	NearLimitPercent int64           // of the memory limit, from which memory pressure counts; zero if that is disabled
}

// Started is when the running container was started, or else when its pod was created. Earlier samples are not about it.
func Started(pod *corev1.Pod, container string) time.Time {
	if status := podresize.Status(pod, container); status != nil && status.State.Running != nil {
		return status.State.Running.StartedAt.Time
	}
	return pod.CreationTimestamp.Time
}

// OOMKill describes the end of a container for lack of memory.
func OOMKill(pod *corev1.Pod, container string, k podresize.Kill) model.Kill {
	kill := model.Kill{Pod: pod.Name, Container: k.Container, At: k.At, Limit: k.Limit}
	if c := podresize.Container(pod, container); c != nil && k.Limit == 0 {
		kill.Request = c.Resources.Requests.Memory().Value()
	}
	return kill
}
