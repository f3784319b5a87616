package podresize

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
)

func unreadyAt(at time.Time) change {
	return func(p *corev1.Pod) {
		p.Status.Conditions = append(p.Status.Conditions,
			corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionFalse, LastTransitionTime: metav1.NewTime(at)})
	}
}

func refusedAt(at time.Time, kind refusalKind, size corev1.ResourceRequirements, message string) change {
	return func(p *corev1.Pod) {
		raw, _ := json.Marshal(newRefusal(kind, size, message, at))
		p.Annotations[refusalKey("etcd")] = string(raw)
	}
}

func TestAssess(t *testing.T) {
	small, large := size("50m", "96Mi", "", "512Mi"), size("50m", "96Mi", "", "768Mi")
	ago := func(seconds time.Duration) time.Time { return noon.Add(-seconds * time.Second) }
	backsOff := state(waits("CrashLoopBackOff"), killed("a", ago(60)))
	for name, tc := range map[string]struct {
		pod  *corev1.Pod
		size corev1.ResourceRequirements
		want Progress
	}{
		"unready, resized just now": {
			running(runsWith(small), resized(ago(4), large), unreadyAt(ago(60))), large, Progress{RequeueAfter: 6 * time.Second},
		},
		"resized long ago, unready just now": {
			running(runsWith(small), resized(ago(60), large), unreadyAt(ago(1))), large, Progress{RequeueAfter: 9 * time.Second},
		},
		"stuck": {
			running(runsWith(small), resized(ago(10), large), unreadyAt(ago(60))), large, Progress{Step: Recreate, Stuck: true},
		},
		"a pod that is not known to be unready is never stuck": {running(runsWith(small), resized(ago(600), large)), large, Progress{}},
		"a lower limit is never stuck": {
			running(has(large), runsWith(large), resized(ago(600), small), unreadyAt(ago(60))), small, Progress{},
		},
		"a full node is not a stuck kubelet": {
			running(runsWith(small), resized(ago(60), large), unreadyAt(ago(60)), waitsFor("Deferred", "full")), large, Progress{Step: Held},
		},
		"unready and not resized yet": {running(runsWith(small), unreadyAt(ago(60))), large, Progress{Step: InPlace}},
		"stuck, but its replacement is refused": {
			running(runsWith(small), resized(ago(60), large), unreadyAt(ago(60)), refusedAt(ago(5), replacementRefused, large, "no")),
			large, Progress{Step: Held, RequeueAfter: 25 * time.Second, Refusal: "no"},
		},
		"a recent refusal holds": {
			running(refusedAt(ago(10), resizeRefused, large, "no")), large, Progress{Step: Held, RequeueAfter: 20 * time.Second, Refusal: "no"},
		},
		"an old refusal is retried": {running(refusedAt(ago(30), resizeRefused, large, "no")), large, Progress{Step: InPlace, Refusal: "no"}},
		"a refusal of another size": {running(refusedAt(ago(1), resizeRefused, small, "no")), large, Progress{Step: InPlace}},
		"a refused resize does not rule out a replacement": {
			running(backsOff, refusedAt(ago(1), resizeRefused, large, "no")), large, Progress{Step: Recreate, Refusal: "no"},
		},
		"unless the node is too small": {
			running(backsOff, refusedAt(ago(1), resizeRefused, large, "not enough allocatable resources")),
			large, Progress{Step: Held, RequeueAfter: 29 * time.Second, Refusal: "not enough allocatable resources"},
		},
		"a pod that cannot be resized is no reason to revert": {
			running(refusedAt(ago(1), notResizable, large, "no")), large, Progress{Step: Held, RequeueAfter: 29 * time.Second},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := Assess(tc.pod, "etcd", tc.size, noon)
			if got.Reason = ""; got != tc.want {
				t.Errorf("got %+v, want %+v", got, tc.want)
			}
		})
	}
}

// Refusals are produced by a real API server in TestAdmission; these errors are hard to provoke there.
func TestTransientErrorsAreNoRefusals(t *testing.T) {
	pods := corev1.Resource("pods")
	for _, err := range []error{
		nil,
		errors.New("connection refused"),
		apierrors.NewForbidden(pods, "a", errors.New("not yet ready to handle request")),
		apierrors.NewForbidden(pods, "a", errors.New(`error looking up service account a/default: serviceaccount "default" not found`)),
		apierrors.NewConflict(corev1.Resource("resourcequotas"), "q", errors.New("the object has been modified")),
		apierrors.NewInternalError(errors.New(`failed calling webhook "a.example.org": context deadline exceeded`)),
		apierrors.NewBadRequest(`admission webhook "a.example.org" does not support dry run`),
	} {
		if message := refusalMessage(err); message != "" {
			t.Errorf("%v is taken for a refusal", err)
		}
	}
	denial := apierrors.NewBadRequest(`admission webhook "a.example.org" denied the request: too large`)
	if message := refusalMessage(fmt.Errorf("wrapped: %w", denial)); message != denial.Error() {
		t.Errorf("a webhook's denial gives %q", message)
	}
}

func TestRefusalKeyIsValidForLongNames(t *testing.T) {
	if problems := validation.IsQualifiedName(refusalKey(strings.Repeat("a-", 31) + "a")); len(problems) > 0 {
		t.Error(problems)
	}
}

func TestNativeSidecar(t *testing.T) {
	pod := running(state(waits("CrashLoopBackOff"), killed("a", noon)))
	pod.Spec.InitContainers, pod.Spec.Containers = pod.Spec.Containers[1:], pod.Spec.Containers[:1]
	pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses = pod.Status.ContainerStatuses[1:], pod.Status.ContainerStatuses[:1]
	if Container(pod, "etcd") != nil || Status(pod, "etcd") != nil {
		t.Error("an ordinary init container is taken for a sidecar")
	}
	pod.Spec.InitContainers[0].RestartPolicy = new(corev1.ContainerRestartPolicyAlways)
	if kills := Kills(pod, "etcd"); len(kills) != 1 || kills[0].Limit != 512*mi {
		t.Errorf("kills are %+v, want one at 512Mi", kills)
	}
	if step, _ := Next(pod, "etcd", size("50m", "96Mi", "", "768Mi")); step != Recreate {
		t.Errorf("the next step is %q", step)
	}
}
