package actuator

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Deprecated: use Resize.
func (a Workload) Settle(ctx context.Context, workload client.Object, container string, pods []*corev1.Pod, size v1alpha1.Resources) error {
	_, err := a.Resize(ctx, workload, container, pods, size, time.Time{})
	return err
}

// Deprecated: use OtherManager.
func Foreign(tc metav1.Object, component string) string { return OtherManager(tc, component) }
