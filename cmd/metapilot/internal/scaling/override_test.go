package scaling

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

func TestOverrideWarnsAboutAnotherFieldManager(t *testing.T) {
	cs := &v1alpha1.ClusterScaler{}
	cs.Spec.Overrides = []v1alpha1.SizeOverride{{Name: "etcd"}}
	cs.Status.Mode.Up = v1alpha1.ModeAuto
	cs.Status.Components = []v1alpha1.ScaledComponent{{Name: "etcd"}}
	cs.Status.Conditions = []metav1.Condition{{Type: "Stalled", Status: "True", Reason: "ForeignWriter"}}
	if notes := overrideNotes(cs, &cs.Spec.Overrides[0]); !strings.Contains(notes, "another field manager") {
		t.Errorf("notes are %q", notes)
	}
	cs.Status.Conditions = nil
	if notes := overrideNotes(cs, &cs.Spec.Overrides[0]); notes != "" {
		t.Errorf("without another field manager, notes are %q", notes)
	}
}

func TestSizesAreNotCurrentBeforeTheFirstStatus(t *testing.T) {
	if sizesAreCurrent(&v1alpha1.TenantCluster{Generation: 1}) {
		t.Error("sizes count as current before the master-operator has reported any")
	}
}

func TestDirectOverrideDoesNotUndoAScaleUp(t *testing.T) {
	env, scheme := testenv.Start(t, testenv.Options{CRDs: []string{"../../../../charts/metapilot-crds/templates"}}), runtime.NewScheme()
	require.NoError(t, v1alpha1.AddToScheme(scheme))
	c, err := client.NewWithWatch(env.Config, client.Options{Scheme: scheme})
	require.NoError(t, err)
	meta := metav1.ObjectMeta{Namespace: "default", Name: "demo"}
	tc := &unstructured.Unstructured{}
	require.NoError(t, tc.UnmarshalJSON([]byte(`{"apiVersion": "metapilot.io/v1alpha1", "kind": "TenantCluster",
		"metadata": {"namespace": "default", "name": "demo"}, "spec": {"version": "v1.36.3"}}`)))
	require.NoError(t, c.Create(t.Context(), tc))
	require.NoError(t, c.Status().Patch(t.Context(), tc, client.RawPatch(client.Merge.Type(), []byte(`{"status": {"observedGeneration": 1,
		"sizes": [{"name": "etcd", "replicas": 1, "size": {"requests": {"cpu": "50m", "memory": "96Mi"}, "limits": {"memory": "512Mi"}}}]}}`))))
	override := func(c client.Client, memory string) error {
		o := &v1alpha1.SizeOverride{Name: "etcd", Memory: new(resource.MustParse(memory))}
		return writeDirectly(t.Context(), io.Discard, c, &v1alpha1.ClusterScaler{ObjectMeta: meta}, o)
	}
	scaleUp := sync.OnceValue(func() error { return override(c, "4Gi") })
	racing := interceptor.NewClient(c, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
			return errors.Join(c.Get(ctx, key, o), scaleUp())
		},
	})
	if err := override(racing, "1Gi"); !apierrors.IsConflict(err) {
		t.Errorf("an override of an outdated size returns %v, want a conflict", err)
	}
	require.NoError(t, scaleUp())
}
