package podresize

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Propagation is how long after a size was stored a new pod may still be created with the previous one: controllers
// and admission read from caches, and creation times are whole seconds.
const Propagation = 3 * time.Second

// ShortGrace is for a pod that has no requests to finish. It is never 0: a forced deletion would let a second pod
// start on the volume while the first still runs.
const ShortGrace = client.GracePeriodSeconds(1)

// Replacement describes the pods that a workload is going to create.
type Replacement struct {
	Owner     client.Object // a Deployment or StatefulSet
	Container string
	Size      corev1.ResourceRequirements
	// Since is when new pods began to get Size; zero if that is not known.
	Since time.Time
	// SizedByAdmission is set if an admission policy gives pods the size, and the template has another one.
	SizedByAdmission bool
	// KeepGracePeriod forbids shortening the pod's grace period, because nothing is urgent.
	KeepGracePeriod bool
	// Optional names a container that the owner may drop from its template. Any other that only the old pod has is taken
	// for a sidecar that admission injects.
	Optional string
	// Companion are the containers of a second pod that has to be admitted beside the new one, with the same pod settings.
	Companion []corev1.Container
}

// Covers reports whether the pod was created when Size was already in effect, so that its replacement would be no
// different.
func (r Replacement) Covers(pod *corev1.Pod) bool {
	return !r.Since.IsZero() && pod.CreationTimestamp.After(r.Since.Add(Propagation))
}

// Replace deletes a pod so that its owner creates one with the size, if mayReplace allows it. The caller is responsible
// for quorum.
func Replace(
	ctx context.Context, c client.Client, pod *corev1.Pod, r Replacement, now time.Time, opts ...client.DeleteOption,
) (deleted bool, err error) {
	if allowed, err := mayReplace(ctx, c, pod, r, now); !allowed {
		return false, err
	}
	if !r.KeepGracePeriod && Assess(pod, r.Container, r.Size, now).Stuck {
		opts = append(slices.Clip(opts), ShortGrace)
	}
	return remove(ctx, c, pod, opts...)
}

// mayReplace reports whether a pod's replacement is known to be admitted with a better size. It records a refusal on
// the pod.
func mayReplace(ctx context.Context, c client.Client, pod *corev1.Pod, r Replacement, now time.Time) (bool, error) {
	if r.Covers(pod) {
		return false, nil
	}
	result, err := checkReplacement(ctx, c, pod, r)
	switch {
	case err != nil:
		return false, err
	case result.overridden && now.Before(r.Since.Add(Propagation)):
		return false, fmt.Errorf("not replacing pod %s yet: %s", client.ObjectKeyFromObject(pod), result.refusal)
	case result.refusal != "":
		return false, RefuseReplacement(ctx, c, pod, r, result.refusal, now)
	}
	return true, nil
}

// SetRequest adds or removes the annotation key, with which a pod's replacement is requested from another controller.
// It adds it only if mayReplace allows that.
func SetRequest(ctx context.Context, c client.Client, pod *corev1.Pod, key string, wanted bool, r Replacement, now time.Time) error {
	if _, requested := pod.Annotations[key]; requested == wanted || !pod.DeletionTimestamp.IsZero() {
		return nil
	}
	var value any
	if wanted {
		if allowed, err := mayReplace(ctx, c, pod, r, now); !allowed {
			return err
		}
		value = "true"
	}
	return client.IgnoreNotFound(annotate(ctx, c, pod, key, value))
}

// Expedite shortens the grace period of a terminating pod that blocks the creation of its replacement, runs below the
// wanted memory limit, and has been unready for stuckAfter and since before its deletion. A pod that turned unready
// later is left alone, because it is shutting down and may be flushing data.
func Expedite(ctx context.Context, c client.Client, pod *corev1.Pod, r Replacement, now time.Time) error {
	wait, undersized := timeUntilStuck(pod, r.Container, r.Size, now)
	if r.KeepGracePeriod || !canShortenGrace(pod) || !undersized || wait > 0 || !waitsForOldPod(r.Owner) {
		return nil
	}
	_, err := remove(ctx, c, pod, ShortGrace)
	return err
}

func canShortenGrace(pod *corev1.Pod) bool {
	grace := pod.DeletionGracePeriodSeconds
	if pod.DeletionTimestamp.IsZero() || grace == nil || *grace <= int64(ShortGrace) {
		return false
	}
	since, _ := unreadySince(pod)
	return since.Before(pod.DeletionTimestamp.Add(-time.Duration(*grace) * time.Second))
}

// waitsForOldPod reports whether the replacement needs the old pod's name, as in a StatefulSet, or its quota.
func waitsForOldPod(owner client.Object) bool {
	switch w := owner.(type) {
	case *appsv1.StatefulSet:
		return true
	case *appsv1.Deployment:
		return slices.ContainsFunc(w.Status.Conditions, func(c appsv1.DeploymentCondition) bool {
			return c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue &&
				strings.Contains(c.Message, "exceeded quota")
		})
	}
	return false
}

func remove(ctx context.Context, c client.Client, pod *corev1.Pod, opts ...client.DeleteOption) (bool, error) {
	err := c.Delete(ctx, pod.DeepCopy(), append(slices.Clip(opts), client.Preconditions{UID: &pod.UID})...)
	switch {
	case apierrors.IsNotFound(err), apierrors.IsConflict(err): // it is gone, or another pod has its name
		return false, nil
	case err != nil:
		return false, fmt.Errorf("deleting pod %s: %w", client.ObjectKeyFromObject(pod), err)
	}
	return true, nil
}
