package scaler_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
)

// awaitConditions waits until the true ones of Stalled, Reconciling and Ready are as given, in the form
// "Type/Reason". It then runs Flux's status checker.
func (w *world) awaitConditions(t *testing.T, o conditions.Object, want string) {
	t.Helper()
	kstatus := []string{v1alpha1.StalledCondition, v1alpha1.ReconcilingCondition, v1alpha1.ReadyCondition}
	eventually(t, func() string {
		reflect.ValueOf(o).Elem().FieldByName("Status").SetZero() // decoding merges into what is there
		w.get(t, o)
		var got []string
		for _, c := range o.GetConditions() {
			if slices.Contains(kstatus, c.Type) && c.Status == metav1.ConditionTrue && c.ObservedGeneration == o.GetGeneration() {
				got = append(got, c.Type+"/"+c.Reason)
			}
		}
		// Flux's patch helper writes the conditions before the rest of the status.
		observed := reflect.ValueOf(o).Elem().FieldByName("Status").FieldByName("ObservedGeneration").Int()
		if strings.Join(got, " ") != want || observed != o.GetGeneration() {
			return fmt.Sprintf("the conditions are %+v, want only %s to be true", o.GetConditions(), want)
		}
		return ""
	})
	conditionstest.Check(t, o)
}

func (w *world) mergePatch(t *testing.T, o client.Object, data string) {
	t.Helper()
	must(t, w.Patch(t.Context(), o, client.RawPatch(types.MergePatchType, []byte(data))))
}

func scalerFollowsFluxConventions(t *testing.T, w *world) {
	cs := w.scalerOf(t, "kstatus", "{}")
	w.awaitConditions(t, cs, "Stalled/TargetNotFound")
	tc := w.tenantOf(t, "kstatus")
	w.awaitConditions(t, cs, "Ready/Watching")

	w.kill(t, tc.etcd)
	w.awaitConditions(t, cs, "Reconciling/Resizing")
	w.mergePatch(t, cs, `{"spec":{"components":[{"name":"etcdd"}]}}`)
	w.awaitConditions(t, cs, "Stalled/UnknownComponent")
	w.mergePatch(t, cs, `{"spec":{"components":null}}`)
	w.awaitConditions(t, cs, "Reconciling/Resizing")
	w.carriesOut(t, tc, tc.etcd)
	w.awaitConditions(t, cs, "Ready/Watching")

	w.mergePatch(t, tc.TenantCluster, `{"spec":{"sizing":{"apiServer":{"resources":{"requests":{"cpu":"200m"}}}}}}`)
	w.awaitConditions(t, cs, "Stalled/ForeignWriter")
}

// selectsNothing keeps a policy from affecting the other tests.
const selectsNothing = "selector: {matchLabels: {example.com/never: set}}"

func policyFollowsFluxConventions(t *testing.T, w *world) {
	p := w.policyOf(t, "default", "kstatus", "{"+selectsNothing+", defaults: {tolerancePercent: 20}}")
	w.awaitConditions(t, p, "Ready/Heard")
	w.mergePatch(t, p, `{"spec":{"selector":{"matchExpressions":[{"key":"a","operator":"In"}]}}}`)
	w.awaitConditions(t, p, "Stalled/BadSelector")
	w.mergePatch(t, p, `{"spec":{"selector":{"matchExpressions":null}}}`)
	w.awaitConditions(t, p, "Ready/Heard")
}

func reconcilesOnRequest(t *testing.T, w *world) {
	type requestable interface {
		conditions.Object
		GetLastHandledReconcileRequest() string
	}
	for want, o := range map[string]requestable{
		"Stalled/TargetNotFound": w.scalerOf(t, "requested", "{}"),
		"Ready/Heard":            w.policyOf(t, "default", "requested", "{"+selectsNothing+", defaults: {tolerancePercent: 20}}"),
	} {
		w.awaitConditions(t, o, want)
		for _, token := range []string{"first", "second"} {
			w.mergePatch(t, o, fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, fluxmeta.ReconcileRequestAnnotation, token))
			eventually(t, func() string {
				if w.get(t, o); o.GetLastHandledReconcileRequest() != token {
					return fmt.Sprintf("%T has handled %q, want %q", o, o.GetLastHandledReconcileRequest(), token)
				}
				return ""
			})
		}
	}
}
