package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/internal/node/nodefit"
)

const (
	// podStartDelay is how long a new pod may be unready without needing attention.
	podStartDelay = 2 * time.Minute
	// recentRestartWindow is how long a restart is reported. It exceeds the longest back-off of a crash loop.
	recentRestartWindow = 10 * time.Minute
)

// eachPod makes a check that returns the finding of the first pod that has one. It skips pods that are going away.
func (e *Explanation) eachPod(check func(*corev1.Pod) *Headline) func() *Headline {
	return func() *Headline {
		for i := range e.Pods {
			pod := &e.Pods[i]
			if pod.DeletionTimestamp != nil || nodefit.IsFinished(pod) {
				continue
			}
			if h := check(pod); h != nil {
				return h
			}
		}
		return nil
	}
}

func (e *Explanation) podNotReady(pod *corev1.Pod) *Headline {
	if nodefit.IsPodReady(pod) || e.podStarting(pod) != nil {
		return nil
	}
	return e.podHeadline("Not ready: pod "+pod.Name, pod)
}

func (e *Explanation) podStarting(pod *corev1.Pod) *Headline {
	if nodefit.IsPodReady(pod) || e.Now.Sub(pod.CreationTimestamp.Time) >= podStartDelay || len(e.recentRestarts(pod)) > 0 {
		return nil
	}
	return &Headline{Summary: "In progress: pod " + pod.Name + " is starting", Reason: formatReadiness(pod)}
}

func (e *Explanation) podRestarted(pod *corev1.Pod) *Headline {
	if len(e.recentRestarts(pod)) == 0 {
		return nil
	}
	return e.podHeadline("Restarted recently: pod "+pod.Name, pod)
}

func (e *Explanation) podHeadline(summary string, pod *corev1.Pod) *Headline {
	return &Headline{
		Summary: summary,
		Reason:  strings.Join(append([]string{formatReadiness(pod)}, e.recentRestarts(pod)...), "; "),
		Remedy:  fmt.Sprintf("run kubectl -n %s describe pod %s", pod.Namespace, pod.Name),
	}
}

func (e *Explanation) recentRestarts(pod *corev1.Pod) (restarts []string) {
	for _, s := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if end := s.LastTerminationState.Terminated; end != nil && e.Now.Sub(end.FinishedAt.Time) < recentRestartWindow {
			restarts = append(restarts, fmt.Sprintf("%s exited %s ago (%s, exit code %d, restart count %d)",
				s.Name, FormatAge(end.FinishedAt.Time, e.Now), end.Reason, end.ExitCode, s.RestartCount))
		}
	}
	return restarts
}

func formatReadiness(pod *corev1.Pod) string {
	ready := 0
	for i := range pod.Status.ContainerStatuses {
		if pod.Status.ContainerStatuses[i].Ready {
			ready++
		}
	}
	return fmt.Sprintf("%d/%d containers are ready", ready, len(pod.Spec.Containers))
}
