package tenantworkers

import (
	"errors"
	"fmt"
	"strconv"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/tenantworkers/plan"
)

func testPruneBehindKeptObjects(t *testing.T, f *fixture) {
	create := func(name string, unmanaged bool) client.Object {
		object := &corev1.ConfigMap{
			Namespace: "default", Name: name, Labels: map[string]string{plan.AddonLabel: "removed"},
			Annotations: map[string]string{plan.UnmanagedAnnotation: strconv.FormatBool(unmanaged)}}
		must(t, f.Create(t.Context(), object, client.FieldOwner(fieldManager)))
		return object
	}
	for i := range maxPruned {
		create(fmt.Sprint("kept-", i), true)
	}
	last := create("obsolete", false)
	eventually(t, func() error {
		f.reconcile(t, repairPeriod)
		if err := f.Get(t.Context(), client.ObjectKeyFromObject(last), last); err != nil {
			return client.IgnoreNotFound(err)
		}
		return errors.New("the obsolete ConfigMap still exists")
	})
	f.wantExists(t, "default", "kept-0", &corev1.ConfigMap{}, true)
}
