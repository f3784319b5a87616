package plan

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// startDigestAnnotation on the preflight pod identifies what it tries.
const startDigestAnnotation = "metapilot.io/start-digest"

// preflight returns why the deployed template has to stay, until a pod has shown that the desired one can start.
func (p *Plan) preflight(o Observed, desired corev1.PodTemplateSpec) problem {
	digest, pod := etcdset.StartDigest(desired.Spec), o.Preflight
	required := o.StatefulSet != nil && o.Cluster.Status.Identity != nil &&
		etcdset.NeedsPreflight(desired, deployedHash(o), etcdset.StartDigest(o.StatefulSet.Spec.Template.Spec), templateHistory(o))
	switch {
	case pod != nil && (!required || wasEvicted(o, pod) || pod.Annotations[startDigestAnnotation] != digest):
		p.Remove = append(p.Remove, pod)
	case pod == nil && required:
		meta := OwnedMeta(o.Cluster, Names(o.Cluster).PreflightPod())
		meta.Labels["app.kubernetes.io/name"], meta.Annotations = "etcd-preflight", map[string]string{startDigestAnnotation: digest}
		p.Apply = append(p.Apply, etcdset.PreflightPod(meta, desired.Spec, selector(o.Cluster)))
	case pod != nil:
		return preflightResult(o, pod)
	}
	if !required {
		return problem{}
	}
	return trying
}

func wasEvicted(o Observed, pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodFailed && o.Now.Sub(pod.CreationTimestamp.Time) >= failureGrace
}

var trying = problem{ProgressingReason, "trying the new image, flags and placement in a preflight pod"}

func preflightResult(o Observed, pod *corev1.Pod) problem {
	state, age := etcdset.ReadPod(pod), o.Now.Sub(pod.CreationTimestamp.Time)
	exited := len(pod.Status.ContainerStatuses) > 0 && pod.Status.ContainerStatuses[0].RestartCount > 0
	switch {
	case pod.Status.Phase == corev1.PodSucceeded:
		return problem{}
	case exited && !state.Running, state.Failing && age >= failureGrace, age >= startTimeout:
		return problem{v1alpha1.PreflightFailedReason, "the members keep their image, flags and placement, because pod " +
			pod.Name + " does not run with the new ones: " + state.Problem + "; correct spec.managed"}
	case pod.Spec.NodeName == "" && len(pod.Status.Conditions) > 0:
		return problem{trying.reason, trying.message + ", which has no node: " + state.Problem}
	}
	return trying
}
