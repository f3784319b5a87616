package scaling

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// readWorkloadPods returns the pods of a ClusterScaler's plain workloads, because no status field reports their health.
func readWorkloadPods(ctx context.Context, c client.Reader, cs *v1alpha1.ClusterScaler) (pods []corev1.Pod, err error) {
	for _, ref := range cs.Spec.Workloads {
		podSelector, err := readPodSelector(ctx, c, ref.Kind, client.ObjectKey{Namespace: cs.Namespace, Name: ref.Name})
		if err != nil {
			return nil, err
		}
		selector, err := metav1.LabelSelectorAsSelector(podSelector)
		if err != nil {
			return nil, err
		}
		var list corev1.PodList
		if err := c.List(ctx, &list, client.InNamespace(cs.Namespace), client.MatchingLabelsSelector{Selector: selector}); err != nil {
			return nil, err
		}
		pods = append(pods, list.Items...)
	}
	return pods, nil
}

func readPodSelector(ctx context.Context, c client.Reader, kind string, key client.ObjectKey) (*metav1.LabelSelector, error) {
	if kind == "StatefulSet" {
		var set appsv1.StatefulSet
		err := c.Get(ctx, key, &set)
		return set.Spec.Selector, err
	}
	var deployment appsv1.Deployment
	err := c.Get(ctx, key, &deployment)
	return deployment.Spec.Selector, err
}
