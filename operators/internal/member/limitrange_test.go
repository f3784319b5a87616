package member

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

func TestCheckPodGetsTheLeastThatLimitRangesAllow(t *testing.T) {
	c, err := client.New(testenv.Start(t, testenv.Options{}).Config, client.Options{})
	require.NoError(t, err)
	for namespace, test := range map[string]struct{ limits, want string }{
		"minimum":     {`{type: Container, min: {cpu: 50m, memory: 96Mi}}`, "50m 96Mi/96Mi"},
		"pod-minimum": {`{type: Pod, min: {memory: 48Mi}}`, "5m 48Mi/64Mi"},
		"ratio":       {`{type: Container, default: {cpu: "1"}, maxLimitRequestRatio: {cpu: "3", memory: "2"}}`, "334m 32Mi/64Mi"},
		"both":        {`{type: Container, maxLimitRequestRatio: {memory: "3"}}, {type: Pod, min: {cpu: 20m}}`, "20m 22369622/64Mi"},
	} {
		t.Run(namespace, func(t *testing.T) {
			limits := &corev1.LimitRange{Namespace: namespace, Name: "limits"}
			require.NoError(t, yaml.UnmarshalStrict([]byte("limits: ["+test.limits+"]"), &limits.Spec))
			require.NoError(t, c.Create(t.Context(), &corev1.Namespace{Name: namespace}))
			require.NoError(t, c.Create(t.Context(), limits))
			member := corev1.PodSpec{Containers: []corev1.Container{{Name: "etcd", Image: "etcd"}}}
			pod := etcdset.CompletingPreflightPod(metav1.ObjectMeta{Namespace: namespace, Name: "check"}, member)
			require.Eventually(t, time.Minute, func() string { // Admission learns of the LimitRange from a cache.
				if c.Create(t.Context(), pod.DeepCopy(), client.DryRunAll) == nil {
					return "the pod is admitted with its own size"
				}
				return ""
			})

			require.NoError(t, FitLimitRanges(t.Context(), c, pod))
			require.NoError(t, c.Create(t.Context(), pod))
			size := pod.Spec.InitContainers[0].Resources
			if got := fmt.Sprintf("%s %s/%s", size.Requests.Cpu(), size.Requests.Memory(), size.Limits.Memory()); got != test.want {
				t.Errorf("etcd has the size %s, want %s", got, test.want)
			}
		})
	}
}
