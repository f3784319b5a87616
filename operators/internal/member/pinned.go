package member

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// IsPinned reports whether no new pod could use a member's volume, because it is local to a node that takes no new pods.
// A tool that takes the node for empty deletes the volume with it. With restart, the new pod is the member's own, which a
// NodeOperation can let pass a cordon.
func IsPinned(ctx context.Context, apiReader client.Reader, pod *corev1.Pod, restart bool) (bool, error) {
	if pod.Spec.NodeName == "" {
		return false, nil
	}
	node, claim, volume := &corev1.Node{}, &corev1.PersistentVolumeClaim{}, &corev1.PersistentVolume{}
	err := apiReader.Get(ctx, client.ObjectKey{Name: pod.Spec.NodeName}, node)
	passesCordon := restart && pod.Annotations[drainapi.RestartAnnotation] != "" || nodefit.ReplacementToleratesCordon(pod)
	if nodefit.HasDrainTaint(node) || node.Spec.Unschedulable && !passesCordon {
		err = apiReader.Get(ctx, claimKey(pod), claim)
	}
	if claim.Spec.VolumeName != "" {
		err = apiReader.Get(ctx, client.ObjectKey{Name: claim.Spec.VolumeName}, volume)
	}
	return nodefit.IsLocalVolume(volume), client.IgnoreNotFound(err)
}

// claimKey names the PVC with a pod's data.
func claimKey(pod *corev1.Pod) client.ObjectKey {
	key := client.ObjectKey{Namespace: pod.Namespace, Name: etcdnames.DataVolume + "-" + pod.Name}
	for _, volume := range pod.Spec.Volumes {
		if volume.Name == etcdnames.DataVolume && volume.PersistentVolumeClaim != nil {
			key.Name = volume.PersistentVolumeClaim.ClaimName // That of a learner is not from a claim template.
		}
	}
	return key
}
