package scaler_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlconfig "sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler"
)

// standby is a manager whose readiness the test asks for.
type standby struct {
	ctrl.Manager
	ready healthz.Checker
}

func (s *standby) AddReadyzCheck(_ string, check healthz.Checker) error {
	s.ready = check
	return nil
}

// Of a manager that does not lead, the cache runs and no controller.
func TestStandbyIsReadyOnceItsCacheHasSynced(t *testing.T) {
	t.Parallel()
	env := startAPIServer(t, "scalingpolicies", "workloadprofiles")
	scheme, cached := runtime.NewScheme(), scaler.Cached()
	must(t, clientgoscheme.AddToScheme(scheme))
	must(t, v1alpha1.AddToScheme(scheme))
	cached.ReaderFailOnMissingInformer = true
	m, err := ctrl.NewManager(env.Config, ctrl.Options{
		Scheme: scheme, Cache: cached, Metrics: metricsserver.Options{BindAddress: "0"}, Controller: ctrlconfig.Controller{SkipNameValidation: new(true)},
	})
	must(t, err)
	s, probe := &standby{Manager: m}, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/readyz", nil)
	must(t, (&scaler.Reconciler{Client: m.GetClient(), Clock: clock.RealClock{}}).SetupWithManager(s))
	if s.ready(probe) == nil {
		t.Error("it is ready before it has read anything")
	}
	go func() { _ = m.GetCache().Start(t.Context()) }() // one that fails is never ready
	for deadline := time.Now().Add(time.Minute); s.ready(probe) != nil; {
		if time.Now().After(deadline) {
			t.Fatal("it does not become ready")
		}
	}
	for _, list := range []client.ObjectList{
		&corev1.NodeList{}, &corev1.PodList{}, &appsv1.DeploymentList{}, &appsv1.StatefulSetList{}, &v1alpha1.WorkloadProfileList{},
		&v1alpha1.TenantClusterList{}, &v1alpha1.ClusterScalerList{}, &v1alpha1.ScalingRecordList{}, &v1alpha1.ScalingPolicyList{},
		&corev1.ResourceQuotaList{}, &corev1.LimitRangeList{}, &autoscalingv2.HorizontalPodAutoscalerList{},
	} {
		must(t, m.GetCache().List(t.Context(), list))
	}
}
