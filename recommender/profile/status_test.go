package profile_test

import (
	"context"
	"testing"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// w.profile runs Flux's checker on every profile that it returns.
func testStatusConventions(t *testing.T, w *world) {
	w.deploy("api", true, 1)
	w.start()
	w.profile("api", func(p *v1alpha1.WorkloadProfile) bool {
		return is(p, v1alpha1.ReconcilingCondition, metav1.ConditionTrue, "NothingSeen")
	})
	w.meter.uses("api-7f9-00000", 400, 300*mi)
	w.profile("api", ready)

	// Earlier versions stored Stalled=False.
	w.stop()
	p := w.profile("api", asItIs)
	apimeta.SetStatusCondition(&p.Status.Conditions, metav1.Condition{
		Type: v1alpha1.StalledCondition, Status: metav1.ConditionFalse, Reason: "Works",
	})
	if err := w.Status().Update(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	w.start()
	w.profile("api", func(p *v1alpha1.WorkloadProfile) bool {
		return apimeta.FindStatusCondition(p.Status.Conditions, v1alpha1.StalledCondition) == nil
	})

	// The clock stands still from here on. A pass that was already due could handle one request, but not three.
	for _, request := range []string{"first", "second", "third"} {
		patch := `{"metadata":{"annotations":{"reconcile.fluxcd.io/requestedAt":"` + request + `"}}}`
		if err := w.Patch(t.Context(), p, client.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
			t.Fatal(err)
		}
		err := wait.PollUntilContextTimeout(t.Context(), 20*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
			err := w.Get(ctx, client.ObjectKeyFromObject(p), p)
			return p.Status.LastHandledReconcileAt == request, err
		})
		if err != nil {
			t.Fatalf("waiting for request %q to be handled: %v", request, err)
		}
	}
}
