package idle

import (
	"context"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func TestIdleFindingEndsWhenTheTenantWakesForAnyReason(t *testing.T) {
	invalid := []v1alpha1.MaintenanceWindow{{Schedule: "0 22 * * *", Duration: metav1.Duration{Duration: time.Hour}, TimeZone: "Europe/Berln"}}
	for name, c := range map[string]struct {
		phase      v1alpha1.HibernationPhase
		windows    []v1alpha1.MaintenanceWindow
		hibernates bool
	}{
		"asleep":           {phase: v1alpha1.PhaseHibernated, hibernates: true},
		"waking":           {phase: v1alpha1.PhaseWaking},
		"invalid schedule": {phase: v1alpha1.PhaseHibernated, windows: invalid},
	} {
		tc := &v1alpha1.TenantCluster{}
		tc.Spec.HibernationSchedule = &v1alpha1.HibernationSchedule{IdleAfter: &metav1.Duration{Duration: time.Hour}, Windows: c.windows}
		tc.Status.Hibernation, tc.Status.Idle = &v1alpha1.HibernationStatus{Phase: c.phase}, &v1alpha1.IdleStatus{HibernationTime: new(metav1.Now())}
		if got := (&Reconciler{Clock: clock.RealClock{}}).observeIdle(t.Context(), tc); got.Hibernates(tc.Spec.HibernationSchedule) != c.hibernates {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestOnlyLiveAPIServersHaveToBeReady(t *testing.T) {
	tc := &v1alpha1.TenantCluster{Namespace: "fleet", Name: "shop"}
	tc.Status.Namespace = "fleet-shop"
	labels := map[string]string{v1alpha1.TenantLabel: tc.Name, v1alpha1.FleetLabel: tc.Namespace, v1alpha1.ComponentLabel: plan.APIServer}
	meta := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: tc.Status.Namespace, Name: name, Labels: labels}
	}
	ca, err := pki.NewAuthority("test", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	data := map[string][]byte{"tls.crt": ca.Cert, "tls.key": ca.Key, "ca.crt": ca.Cert}
	for phase, blocks := range map[corev1.PodPhase]bool{corev1.PodFailed: false, corev1.PodSucceeded: false, corev1.PodRunning: true} {
		r := &Reconciler{Client: fake.NewClientBuilder().WithObjects(
			&corev1.Namespace{Name: tc.Status.Namespace, Labels: labels},
			&corev1.Secret{ObjectMeta: meta(plan.CA), Data: data}, &corev1.Secret{ObjectMeta: meta(plan.APIServer), Data: data},
			&corev1.Pod{ObjectMeta: meta("serving")}, &corev1.Pod{ObjectMeta: meta("unready"), Status: corev1.PodStatus{Phase: phase}},
		).Build()}
		err := r.withAPIServers(t.Context(), tc, func(context.Context, []kubernetes.Interface) error { return nil })
		if (err != nil) != blocks {
			t.Errorf("with a pod in phase %s: got %v", phase, err)
		}
	}
}
