package nodegroup

import (
	"context"
	"errors"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	metricsfake "k8s.io/metrics/pkg/client/clientset/versioned/fake"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// A sample drops the history of all nodes that the snapshot lacks.
func TestUsageIsNotSampledWithoutNodes(t *testing.T) {
	unavailable := errors.New("unavailable")
	c := interceptor.NewClient(nil, interceptor.Funcs{
		List: func(_ context.Context, _ client.WithWatch, list client.ObjectList, _ ...client.ListOption) error {
			if _, isNodes := list.(*corev1.NodeList); isNodes {
				return unavailable
			}
			return nil
		},
	})
	r := &Reconciler{Client: c, Direct: c, Cluster: c, Clock: clock.RealClock{}}
	r.usage.api = metricsfake.NewSimpleClientset().MetricsV1beta1().PodMetricses("")
	var group v1alpha1.NodeGroup
	group.Spec.Packing = &v1alpha1.NodeGroupPacking{Mode: v1alpha1.ModeAuto, Window: &metav1.Duration{Duration: time.Minute}}
	if _, err := r.observe(t.Context(), []v1alpha1.NodeGroup{group}); !errors.Is(err, unavailable) || !r.usage.readAt.IsZero() {
		t.Errorf("got %v, and a sample at %s", err, r.usage.readAt)
	}
}
