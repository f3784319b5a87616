package dedupe

import (
	"math/rand"
	"reflect"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/apitesting/fuzzer"
	metafuzzer "k8s.io/apimachinery/pkg/apis/meta/fuzzer"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilrand "k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

func transformed(t *testing.T, o client.Object) client.Object {
	t.Helper()
	result, err := Transform(o)
	if err != nil {
		t.Fatal(err)
	}
	return result.(client.Object)
}

func TestObjectsStayEqual(t *testing.T) {
	random := fuzzer.FuzzerFor(metafuzzer.Funcs, rand.NewSource(int64(testseed.Get(t))), scheme.Codecs).NumElements(0, 2)
	var results, wanted []client.Object
	for range 200 {
		for _, o := range []client.Object{
			&corev1.Pod{}, &corev1.Secret{}, &appsv1.StatefulSet{}, &v1alpha1.EtcdCluster{}, &metav1.PartialObjectMetadata{},
		} {
			random.Fill(o)
			before := o.DeepCopyObject().(client.Object)
			results = append(results, transformed(t, transformed(t, o)))
			if !reflect.DeepEqual(o, before) {
				t.Fatalf("the argument was changed: %+v", o)
			}
			before.SetManagedFields(nil)
			wanted = append(wanted, before)
		}
	}
	for i := range results { // Later objects have not changed earlier ones either.
		if !reflect.DeepEqual(results[i], wanted[i]) {
			t.Fatalf("got %+v\nwant %+v", results[i], wanted[i])
		}
	}
}

func TestEqualPartsAreShared(t *testing.T) {
	args := func(name string) []string {
		pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: name, Args: append(make([]string, 0, 4), "--flag")}}}}
		return transformed(t, pod).(*corev1.Pod).Spec.Containers[0].Args
	}
	for range 10 { // Two values may happen to compete for a slot.
		if a, b := args(utilrand.String(8)), args(utilrand.String(8)); &a[0] == &b[0] && cap(a) == 1 {
			return
		}
	}
	t.Error("two pods do not share their arguments")
}
