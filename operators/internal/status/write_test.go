package status

import (
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

func TestWriteConflictsOnlyWithEditsThatADecisionDependsOn(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../../charts/metapilot-crds/templates"}})
	must := func(t *testing.T, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	scheme := runtime.NewScheme()
	must(t, v1alpha1.AddToScheme(scheme))
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	must(t, err)
	for _, test := range []struct {
		name, edit string
		conflicts  bool
	}{
		{"label", `{"metadata":{"labels":{"team":"a"}}}`, false},
		{"annotation", `{"metadata":{"annotations":{"example.com/synced":"1"}}}`, false},
		{"request", `{"metadata":{"annotations":{"reconcile.fluxcd.io/requestedAt":"2"}}}`, false},
		{"own-label", `{"metadata":{"labels":{"metapilot.io/shard":"b"}}}`, true},
		{"drain", `{"metadata":{"annotations":{"metapilot.io/move-member":"a"}}}`, true},
		{"withdrawal", `{"metadata":{"annotations":{"metapilot.io/accept-data-loss":null}}}`, true},
		{"finalizer", `{"metadata":{"finalizers":["example.com/keep"]}}`, true},
		{"spec", `{"spec":{"imported":{"allowMaintenance":true}}}`, true},
		{"status", `{"status":{"rollingOut":true}}`, true},
		{"recreation", "", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			fresh := &v1alpha1.EtcdCluster{
				Namespace: "default", Name: test.name, Annotations: map[string]string{
					"reconcile.fluxcd.io/requestedAt": "1", v1alpha1.AcceptDataLossAnnotation: "token",
				},
				Spec: v1alpha1.EtcdClusterSpec{Imported: &v1alpha1.ImportedEtcd{Endpoints: []string{"http://127.0.0.1:2379"}}},
			}
			before := fresh.DeepCopy()
			must(t, c.Create(t.Context(), before))
			edited, patch := before.DeepCopy(), client.RawPatch(types.MergePatchType, []byte(test.edit))
			switch test.name {
			case "recreation":
				must(t, c.Delete(t.Context(), edited))
				edited = fresh
				must(t, c.Create(t.Context(), edited))
			case "status":
				must(t, c.Status().Patch(t.Context(), edited, patch))
			default:
				must(t, c.Patch(t.Context(), edited, patch))
			}

			after := before.DeepCopy()
			MarkRequestHandled(after, &after.Status.LastHandledReconcileAt)
			written, err := Write(t.Context(), c, before, after)
			if written == test.conflicts || apierrors.IsConflict(err) != test.conflicts {
				t.Fatalf("written = %t with the error %v", written, err)
			}
			stored := &v1alpha1.EtcdCluster{}
			must(t, c.Get(t.Context(), client.ObjectKeyFromObject(before), stored))
			if got := stored.Status.LastHandledReconcileAt; (got == "1") == test.conflicts || got == "2" {
				t.Errorf("the handled request is %q", got)
			}
			if len(stored.Labels) != len(edited.Labels) || len(stored.Annotations) != len(edited.Annotations) {
				t.Errorf("the edit was undone: %v, %v", stored.Labels, stored.Annotations)
			}
		})
	}
}
