package scaler

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// warm has the cache read all kinds from the start. Else a standby would begin to read some when it leads, which takes minutes in a large fleet, and nodes
// would be read while the first kill waits. The program is ready when it has them, so that a rollout keeps the old leader until then.
func (r *Reconciler) warm(m ctrl.Manager) error {
	kinds := []client.Object{&corev1.Node{}, &appsv1.Deployment{}, &appsv1.StatefulSet{}} // the others have an index, or are in the ledger
	kinds = append(kinds, &corev1.ResourceQuota{}, &corev1.LimitRange{}, &autoscalingv2.HorizontalPodAutoscaler{})
	if r.profiles {
		kinds = append(kinds, &v1alpha1.WorkloadProfile{})
	}
	for _, kind := range kinds {
		if _, err := m.GetCache().GetInformer(context.Background(), kind); err != nil { // waits for nothing before the cache is started
			return fmt.Errorf("watching %T: %w", kind, err)
		}
	}
	return m.AddReadyzCheck("cache", func(request *http.Request) error {
		ctx, cancel := context.WithTimeout(request.Context(), time.Second/2) // a kubelet waits for one
		defer cancel()
		if !m.GetCache().WaitForCacheSync(ctx) {
			return errors.New("the fleet is not read yet; if that lasts, the log names the kind that cannot be listed")
		}
		return nil
	})
}
