package etcdclusters

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func TestGatewayUseIsFoundBehindAnInjectedProxy(t *testing.T) {
	pod := corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{
		{Name: "proxy"}, {Name: plan.APIServer, Args: []string{"--etcd-servers=https://gateway"}},
	}},
		Labels: map[string]string{v1alpha1.ComponentLabel: plan.APIServer}}
	if seen := etcdGatewayUse("https://gateway", corev1.PodSpec{}, []corev1.Pod{pod}); len(seen.Pods) != 1 {
		t.Errorf("the pod does not count as using the gateway: %+v", seen)
	}
}
