package podresize

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// stuckAfter is how long an unready pod waits for a larger memory limit. A kubelet normally needs about a second, but
// applies no resize while it is stopping a container that failed its liveness probe.
const stuckAfter = 10 * time.Second

// Progress is the next step of a pod's resize, and when to check it again.
type Progress struct {
	Step   Step
	Reason string
	// Stuck is set with Recreate if the pod is not Ready and the kubelet does not apply its larger memory limit.
	Stuck        bool
	RequeueAfter time.Duration // when to come back even if the pod does not change; zero for never
	Generation   int64         // the pod's generation after Advance has resized it
	Refusal      string        // why admission has rejected the size, or empty
}

// Assess is like Next, but also considers time: it retries expired refusals, and recreates a pod whose resize is stuck.
func Assess(pod *corev1.Pod, container string, want corev1.ResourceRequirements, now time.Time) Progress {
	var p Progress
	p.Step, p.Reason = next(pod, container, want)
	if wait, undersized := timeUntilStuck(pod, container, want, now); undersized {
		p = p.recreateIfStuck(pod, wait)
	}
	r := refusalOf(pod, container, want)
	if r == nil {
		return p
	}
	p.Refusal = r.reported()
	if wait := r.retryIn(now); wait > 0 && r.blocks(p.Step) {
		p.Step, p.Reason, p.Stuck, p.RequeueAfter = Held, r.reason(), false, wait
	}
	return p
}

// recreateIfStuck changes the step of an unready, undersized pod to Recreate once wait is over.
func (p Progress) recreateIfStuck(pod *corev1.Pod, wait time.Duration) Progress {
	switch {
	case !pod.DeletionTimestamp.IsZero():
		if canShortenGrace(pod) {
			p.RequeueAfter = max(wait, stuckAfter/2) // The caller may then shorten the grace period with Expedite.
		}
	case p.Step == InPlace, p.Step == Held, p.Step == Settle: // not requested yet, deferred or already applied
	case wait > 0:
		p.RequeueAfter = wait
	default:
		p.Step, p.Stuck = Recreate, true
		p.Reason = fmt.Sprintf("it is not ready, and the kubelet has not applied its larger memory limit in %s", stuckAfter)
	}
	return p
}

// timeUntilStuck reports whether the pod is not Ready and runs below the wanted memory limit, and how much longer the
// kubelet may take to raise it.
func timeUntilStuck(
	pod *corev1.Pod, container string, want corev1.ResourceRequirements, now time.Time,
) (wait time.Duration, undersized bool) {
	since, unready := unreadySince(pod)
	status := Status(pod, container)
	if !unready || nodefit.IsFinished(pod) || status == nil || status.State.Running == nil {
		return 0, false
	}
	if limit := actualLimit(pod, container); limit == 0 || limit >= want.Limits.Memory().Value() {
		return 0, false
	}
	if last := lastResize(pod, container); last != nil {
		since = timeutil.Later(since, last.At)
	}
	return since.Add(stuckAfter).Sub(now), true
}

func unreadySince(pod *corev1.Pod) (since time.Time, unready bool) {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodReady {
			return c.LastTransitionTime.Time, c.Status == corev1.ConditionFalse
		}
	}
	return time.Time{}, false
}

// Advance takes the pod's next step unless that is Recreate, which is left to the caller (see Replace). It returns the
// progress from before the step.
func Advance(
	ctx context.Context, c client.Client, pod *corev1.Pod, container string, want corev1.ResourceRequirements, now time.Time,
) (Progress, error) {
	p := Assess(pod, container, want, now)
	var err error
	switch p.Step {
	case InPlace:
		var r *Refusal
		p.Generation, r, err = Resize(ctx, c, pod, container, want, now)
		if err == nil {
			p.Refusal = r.reported()
		}
		if r != nil {
			p.RequeueAfter = RetryRefusedAfter
		}
	case Settle:
		err = MarkSettled(ctx, c, pod, container, now)
	case Done:
		err = dropRefusal(ctx, c, pod, container, &p, now)
	case Held, Recreate:
	}
	return p, client.IgnoreNotFound(err)
}

// dropRefusal removes an expired refusal from a pod that has its size, so that the refused size can be tried again. It
// waits half a retry period longer, so that a caller can renew the refusal first.
func dropRefusal(ctx context.Context, c client.Client, pod *corev1.Pod, container string, p *Progress, now time.Time) error {
	r := recordedRefusal(pod, container)
	if r == nil || !pod.DeletionTimestamp.IsZero() {
		return nil
	}
	if wait := r.retryIn(now) + RetryRefusedAfter/2; wait > 0 {
		p.RequeueAfter = Sooner(p.RequeueAfter, wait)
		return nil
	}
	return recordRefusal(ctx, c, pod, container, nil)
}

// Sooner returns the shorter of two RequeueAfter values, where zero means never.
func Sooner(a, b time.Duration) time.Duration {
	if a <= 0 || b > 0 && b < a {
		return max(b, 0)
	}
	return a
}
