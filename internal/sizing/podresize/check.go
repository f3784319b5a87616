package podresize

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// admissionResult is the outcome of a dry-run creation of a pod.
type admissionResult struct {
	refusal    string
	overridden bool        // admission would accept the pod, but change its size to one that does not help
	admitted   *corev1.Pod // as the API server would store it; nil if the dry run did not get that far
}

// CheckSize returns why admission would reject replacing pods with the given number of new ones, or "" if it would not.
func CheckSize(ctx context.Context, c client.Client, pods []*corev1.Pod, replicas int, r Replacement) (refusal string, err error) {
	result, err := check(ctx, c, pods, replicas, r)
	return result.refusal, err
}

// AdmittedSize returns the size that admission would give the container of one more pod; nil if it would be refused.
func AdmittedSize(ctx context.Context, c client.Client, r Replacement) (*corev1.ResourceRequirements, error) {
	pod, err := r.newPod()
	if err != nil {
		return nil, err
	}
	result, err := dryRun(ctx, c, pod)
	return result.sizeOf(r.Container), err
}

// isFinal reports a refusal that does not end when the old pods are gone.
func (result admissionResult) isFinal() bool {
	return result.refusal != "" && !exceedsQuota(result.refusal)
}

func (result admissionResult) sizeOf(container string) *corev1.ResourceRequirements {
	if result.admitted == nil || Container(result.admitted, container) == nil {
		return nil
	}
	return &Container(result.admitted, container).Resources
}

// checkReplacement finds out whether the pod's replacement would be rejected, or would be no better than the pod. After
// an error the answer is unknown, and the pod must not be deleted.
//
// It needs RBAC to get and create pods and to list ResourceQuotas. It changes nothing.
func checkReplacement(ctx context.Context, c client.Client, pod *corev1.Pod, r Replacement) (admissionResult, error) {
	result, err := check(ctx, c, []*corev1.Pod{pod}, 1, r)
	if size := result.sizeOf(r.Container); size != nil && !justifiesReplacement(*size, pod, r) {
		result.refusal, result.overridden = "admission would give a new pod "+Describe(*size), true
	}
	return result, err
}

func justifiesReplacement(admitted corev1.ResourceRequirements, pod *corev1.Pod, r Replacement) bool {
	memory := admitted.Limits.Memory().Value()
	if Matches(admitted, r.Size) || memory > actualLimit(pod, r.Container) {
		return true
	}
	old := Container(pod, r.Container)
	return memory >= r.Size.Limits.Memory().Value() && (old == nil || !equalRequirements(admitted, old.Resources))
}

// check creates one pod as a dry run. Quota admission counts it on top of the old pods, but runs last. So if only quota
// rejects it, all other checks have passed, and the quotas are evaluated here without the old pods.
func check(ctx context.Context, c client.Client, old []*corev1.Pod, replicas int, r Replacement) (admissionResult, error) {
	pod, err := r.newPod()
	if err != nil {
		return admissionResult{}, err
	}
	result, err := dryRunInPlaceOf(ctx, c, pod, old)
	if err != nil || result.isFinal() || result.refusal == "" && replicas <= 1 && r.Companion == nil {
		return result, err
	}
	d := demand{pod: result.admitted, replicas: replicas, quotaMessage: result.refusal}
	if r.Companion != nil {
		d.companion = pod.DeepCopy()
		d.companion.Spec.Containers = r.Companion
		second, err := dryRun(ctx, c, d.companion)
		if err != nil || second.isFinal() {
			return second, err
		}
		d.companion = cmp.Or(second.admitted, d.companion)
	}
	d.old, err = livePods(ctx, c, old)
	if err != nil {
		return admissionResult{}, err
	}
	if d.pod == nil {
		d.pod = r.estimate(pod, d.old)
	}
	result.refusal, err = checkQuotas(ctx, c, d)
	return result, err
}

// dryRunInPlaceOf gives a StatefulSet's pod the labels that the controller has added to the first old pod, and also tries
// its name, because a policy may match those. The name takes a request of its own, which at best fails because it is taken.
func dryRunInPlaceOf(ctx context.Context, c client.Client, pod *corev1.Pod, old []*corev1.Pod) (admissionResult, error) {
	if len(old) == 0 || old[0].Labels[appsv1.StatefulSetPodNameLabel] == "" {
		return dryRun(ctx, c, pod)
	}
	for _, key := range []string{appsv1.StatefulSetPodNameLabel, appsv1.PodIndexLabel, appsv1.ControllerRevisionHashLabelKey} {
		metav1.SetMetaDataLabel(&pod.ObjectMeta, key, old[0].Labels[key])
	}
	named := pod.DeepCopy()
	named.Name = old[0].Name
	if result, err := dryRun(ctx, c, named); client.IgnoreAlreadyExists(err) != nil || result.isFinal() {
		return result, err
	}
	return dryRun(ctx, c, pod)
}

func dryRun(ctx context.Context, c client.Client, pod *corev1.Pod) (admissionResult, error) {
	admitted := pod.DeepCopy()
	err := c.Create(ctx, admitted, client.DryRunAll)
	if message := refusalMessage(err); message != "" {
		return admissionResult{refusal: message}, nil
	} else if err != nil {
		return admissionResult{}, fmt.Errorf("creating a pod in namespace %s as a dry run to check admission: %w", pod.Namespace, err)
	}
	return admissionResult{admitted: admitted}, nil
}

// newPod builds a pod the way the owner's controller would.
func (r Replacement) newPod() (*corev1.Pod, error) {
	var pod *corev1.Pod
	switch w := r.Owner.(type) {
	case *appsv1.Deployment:
		pod = fromTemplate(w, "ReplicaSet", &w.Spec.Template)
	case *appsv1.StatefulSet:
		pod = fromTemplate(w, "StatefulSet", &w.Spec.Template)
		addClaims(pod, w.Spec.VolumeClaimTemplates)
	default:
		return nil, fmt.Errorf("unsupported pod owner %T", r.Owner)
	}
	if Container(pod, r.Container) == nil {
		return nil, fmt.Errorf("the pod template of %s has no container %q", client.ObjectKeyFromObject(r.Owner), r.Container)
	}
	if !r.SizedByAdmission {
		r.setSize(pod)
	}
	return pod, nil
}

// fromTemplate gives the pod a fixed name, so that refusals read the same each time, and a controller, which some
// policies require.
func fromTemplate(owner client.Object, controller string, template *corev1.PodTemplateSpec) *corev1.Pod {
	t := template.DeepCopy()
	return &corev1.Pod{
		Namespace: owner.GetNamespace(), Name: owner.GetName() + "-dry-run", Labels: t.Labels, Annotations: t.Annotations,
		OwnerReferences: []metav1.OwnerReference{{
			APIVersion: "apps/v1", Kind: controller, Name: owner.GetName(), UID: owner.GetUID(), Controller: new(true),
		}},
		Spec: t.Spec,
	}
}

func addClaims(pod *corev1.Pod, claims []corev1.PersistentVolumeClaim) {
	for i := range claims {
		name := claims[i].Name
		pod.Spec.Volumes = slices.DeleteFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == name })
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: name,
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: name + "-" + pod.Name}})
	}
}

func (r Replacement) setSize(pod *corev1.Pod) {
	have := &Container(pod, r.Container).Resources
	size := overlay(*have, r.Size)
	have.Requests, have.Limits = union(have.Requests, size.Requests), union(have.Limits, size.Limits)
}

// estimate predicts the admitted pod when the dry run did not return it: admission will add to it the defaults,
// sidecars and overhead that it added to the old pod.
func (r Replacement) estimate(pod *corev1.Pod, old []*corev1.Pod) *corev1.Pod {
	pod = pod.DeepCopy()
	r.setSize(pod)
	if len(old) == 0 {
		return pod
	}
	previous := &old[0].Spec
	pod.Spec.Containers = r.inherit(pod.Spec.Containers, previous.Containers)
	pod.Spec.InitContainers = r.inherit(pod.Spec.InitContainers, previous.InitContainers)
	pod.Spec.Overhead = union(previous.Overhead, pod.Spec.Overhead)
	if pod.Spec.PriorityClassName == "" {
		pod.Spec.PriorityClassName = previous.PriorityClassName
	}
	return pod
}

func (r Replacement) inherit(containers, old []corev1.Container) []corev1.Container {
	for _, previous := range old {
		i := slices.IndexFunc(containers, func(c corev1.Container) bool { return c.Name == previous.Name })
		if i >= 0 {
			have := &containers[i].Resources
			have.Requests, have.Limits = union(previous.Resources.Requests, have.Requests), union(previous.Resources.Limits, have.Limits)
		} else if previous.Name != r.Optional {
			containers = append(containers, previous)
		}
	}
	return containers
}

// union returns a new list with the entries of both; those of over win.
func union(base, over corev1.ResourceList) corev1.ResourceList {
	all := corev1.ResourceList{}
	maps.Copy(all, base)
	maps.Copy(all, over)
	return all
}
