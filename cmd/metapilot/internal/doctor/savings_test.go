package doctor

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestSavingsWarnsOnceTheCostIsKnown(t *testing.T) {
	node := corev1.Node{Status: corev1.NodeStatus{
		Conditions:  []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}},
		Allocatable: corev1.ResourceList{"cpu": resource.MustParse("4"), "pods": resource.MustParse("110")},
	}}
	for want, least := range map[Status]*resource.Quantity{Skip: nil, Pass: new(resource.MustParse("3900m")), Warn: new(resource.MustParse("1"))} {
		var cs v1alpha1.ClusterScaler
		cs.Status.Components = []v1alpha1.ScaledComponent{{
			Replicas: 5, LeastRequests: v1alpha1.Quantities{CPU: least},
			Size: v1alpha1.Size{Requests: v1alpha1.Quantities{CPU: new(resource.MustParse("4"))}},
		}}
		c := cluster{
			nodes:   func() ([]corev1.Node, error) { return slices.Repeat([]corev1.Node{node}, 5), nil },
			scalers: func() ([]v1alpha1.ClusterScaler, error) { return []v1alpha1.ClusterScaler{cs}, nil },
		}
		if got, err := c.checkSavings(t.Context()); err != nil || got.Status != want || !strings.Contains(got.Message+got.Remedy, "savings.enabled") {
			t.Errorf("got %+v, %v, want %s", got, err, want)
		}
	}
}
