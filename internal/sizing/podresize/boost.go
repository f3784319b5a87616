package podresize

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// boostPrefix plus a container's name is the annotation that records a temporary CPU boost. It is set before the
// request rises and removed after it falls, so that a boosted request is never mistaken for the container's size.
const boostPrefix = "metapilot.io/resize-boost."

// boostRecord holds the CPU request without and with the boost, in millicores.
type boostRecord struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

func boostOf(pod *corev1.Pod, container string) (record boostRecord, found bool) {
	raw, found := pod.Annotations[containerKey(boostPrefix, container)]
	return record, found && json.Unmarshal([]byte(raw), &record) == nil
}

// BoostedFrom returns a container's CPU request without its boost, in millicores; zero if it has no boost.
func BoostedFrom(pod *corev1.Pod, container string) int64 {
	record, _ := boostOf(pod, container)
	return record.From
}

// Boosts returns the millicores that boosts add to a pod's requests, by container.
func Boosts(pod *corev1.Pod) map[string]int64 {
	added := map[string]int64{}
	for _, name := range resizableContainers(pod) {
		if from := BoostedFrom(pod, name); from > 0 {
			added[name] = max(0, cpuRequest(pod, name)-from)
		}
	}
	return added
}

func cpuRequest(pod *corev1.Pod, container string) int64 {
	return Container(pod, container).Resources.Requests.Cpu().MilliValue()
}

// Boost raises a container's CPU request to the boost that applies to its pod, or returns it to that of the size if
// none does. It returns the time until the boost expires, or zero.
//
// A boost is best effort. It is tried once, and withdrawn if the kubelet defers it, because a pending resize would also
// delay a larger memory limit. No pod is replaced for it.
func Boost(
	ctx context.Context, c client.Client, pod *corev1.Pod, container string, size corev1.ResourceRequirements,
	boosts []v1alpha1.Boost, now time.Time,
) (expiresIn time.Duration, err error) {
	want := boostRecord{From: size.Requests.Cpu().MilliValue()}
	if want.From == 0 || Container(pod, container) == nil || !pod.DeletionTimestamp.IsZero() {
		return 0, nil
	}
	if i := slices.IndexFunc(boosts, func(b v1alpha1.Boost) bool { return b.AppliesTo(pod.UID, now) }); i >= 0 {
		want.To, expiresIn = boosts[i].CPU.MilliValue(), boosts[i].EndTime.Sub(now)
	}
	hasSize := runsWithSize(Status(pod, container), Complete(size, pod, container))
	return expiresIn, client.IgnoreNotFound(advanceBoost(ctx, c, pod, container, want, hasSize))
}

// EndBoost returns a boosted container to the CPU request that it had before.
func EndBoost(ctx context.Context, c client.Client, pod *corev1.Pod, container string) error {
	return client.IgnoreNotFound(endBoost(ctx, c, pod, container, BoostedFrom(pod, container)))
}

// advanceBoost starts, withdraws or ends a boost. It raises the request only if hasSize says that no resize is pending.
func advanceBoost(ctx context.Context, c client.Client, pod *corev1.Pod, container string, want boostRecord, hasSize bool) error {
	last, boosted := boostOf(pod, container)
	switch wanted, current := want.To > want.From, cpuRequest(pod, container); {
	case boosted && !wanted:
		return endBoost(ctx, c, pod, container, want.From)
	case boosted && pendingReason(pod) != "" && current > want.From: // Keep the record, so that it is not tried again.
		return setCPURequest(ctx, c, pod, container, want.From)
	case boosted && current > want.To, wanted && last != want && hasSize: // Lower a boost, or start one not tried yet.
		return startBoost(ctx, c, pod, container, want)
	}
	return nil
}

func startBoost(ctx context.Context, c client.Client, pod *corev1.Pod, container string, record boostRecord) error {
	raw, err := json.Marshal(record)
	if err != nil {
		return err
	}
	if err := annotate(ctx, c, pod, containerKey(boostPrefix, container), string(raw)); err != nil {
		return err
	}
	err = setCPURequest(ctx, c, pod, container, record.To)
	if message := refusalMessage(err); message != "" {
		log.FromContext(ctx).Info("Admission rejected a CPU boost", "pod", client.ObjectKeyFromObject(pod), "reason", message)
		return nil
	}
	return err
}

// endBoost always sets the request, because the cached pod may not show the boost yet.
func endBoost(ctx context.Context, c client.Client, pod *corev1.Pod, container string, request int64) error {
	err := setCPURequest(ctx, c, pod, container, request)
	if neverRaised := refusalMessage(err) != "" && cpuRequest(pod, container) <= request; err != nil && !neverRaised {
		return err
	}
	return annotate(ctx, c, pod, containerKey(boostPrefix, container), nil)
}

func setCPURequest(ctx context.Context, c client.Client, pod *corev1.Pod, container string, millicores int64) error {
	request := corev1.ResourceList{corev1.ResourceCPU: *resource.NewMilliQuantity(millicores, resource.DecimalSI)}
	if _, err := patchResize(ctx, c, pod, container, corev1.ResourceRequirements{Requests: request}); err != nil {
		return fmt.Errorf("setting the CPU request of pod %s: %w", client.ObjectKeyFromObject(pod), err)
	}
	return nil
}
