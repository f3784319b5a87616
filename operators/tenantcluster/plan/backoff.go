package plan

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// longBackOffRestarts is the number of restarts after which the kubelet waits longer than a new pod needs.
const longBackOffRestarts = 3

// backedOffPods are those that crashed for want of etcd or the API server, which is back. The kubelet would leave them
// stopped for up to five minutes. A pod that lacks memory stays, because the sizer resizes it in place.
func backedOffPods(o Observed) (pods []metav1.Object) {
	for _, component := range append([]string{APIServer}, apiClients(o)...) {
		for _, pod := range activePods(o, component) {
			waitsLong := pod.Waiting == "CrashLoopBackOff" && pod.Restarts >= longBackOffRestarts && !pod.LastExit.StartedAt.IsZero()
			killed := pod.LastExit.Reason == "OOMKilled" || pod.LastExit.Code == podstate.ExitKilled
			if waitsLong && !killed && dependencyReady(o, component, o.Now) && !dependencyReady(o, component, pod.LastExit.StartedAt) {
				pods = append(pods, &corev1.Pod{TypeMeta: tenant.TypeMeta("v1", "Pod"), ObjectMeta: tenant.Meta(o.Tenant, pod.Name, "")})
			}
		}
	}
	return pods
}
