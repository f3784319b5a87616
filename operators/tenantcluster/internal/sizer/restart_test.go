package sizer

import (
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// claimReader has the claims data-etcd-0, which is being deleted, and data-etcd-1.
type claimReader struct{ client.Reader }

func (claimReader) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	switch key.Name {
	case "data-etcd-0":
		into.SetDeletionTimestamp(new(metav1.Now()))
	case "data-etcd-1":
	default:
		return apierrors.NewNotFound(corev1.Resource("persistentvolumeclaims"), key.Name)
	}
	return nil
}

func TestPodThatHoldsADeletedClaimIsKept(t *testing.T) {
	sizer := &Sizer{apiReader: claimReader{}}
	for name, want := range map[string]bool{"etcd-0": true, "etcd-1": false, "etcd-2": false} {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name}}
		kept := true
		err := sizer.restart(t.Context(), &sizedComponent{name: plan.Etcd}, pod, func() error { kept = false; return nil })
		if kept != want || err != nil {
			t.Errorf("%s is kept: %t, %v; want %t", name, kept, err, want)
		}
	}
}
