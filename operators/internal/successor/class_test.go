package successor

import (
	"context"
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/component-helpers/storage/volume"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

func TestCheckClass(t *testing.T) {
	class := func(name, isDefault string) client.Object {
		return &storagev1.StorageClass{Name: name, Annotations: map[string]string{"storageclass.kubernetes.io/is-default-class": isDefault}}
	}
	pv := func(class, provisioner string, phase corev1.PersistentVolumePhase) client.Object {
		return &corev1.PersistentVolume{
			Name: "pv", Annotations: map[string]string{volume.AnnDynamicallyProvisioned: provisioner},
			Spec: corev1.PersistentVolumeSpec{StorageClassName: class}, Status: corev1.PersistentVolumeStatus{Phase: phase},
		}
	}
	for name, test := range map[string]struct {
		class   string
		exists  client.Object
		refused bool
	}{
		"the class":                   {"fast", class("fast", ""), false},
		"the default":                 {"", class("slow", "true"), false},
		"only another class":          {"fast", class("slow", "true"), true},
		"no default":                  {"", class("slow", "false"), true},
		"a volume of a deleted class": {"fast", pv("fast", "csi", corev1.VolumeBound), true},
		"a spare volume":              {"fast", pv("fast", "csi", corev1.VolumeAvailable), false},
		"volumes made by hand":        {"", pv("", "", corev1.VolumeBound), false},
		"a volume of another class":   {"fast", pv("", "", corev1.VolumeAvailable), true},
	} {
		claim := &corev1.PersistentVolumeClaim{Spec: corev1.PersistentVolumeClaimSpec{StorageClassName: &test.class}}
		c := fake.NewClientBuilder().WithObjects(test.exists).Build()
		if err := CheckClass(t.Context(), c, claim); IsRejection(err) != test.refused {
			t.Errorf("%s: got %v", name, err)
		}
		unreadable := interceptor.NewClient(c, interceptor.Funcs{
			List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
				return errors.New("forbidden")
			},
		})
		if err := CheckClass(t.Context(), unreadable, claim); err != nil {
			t.Errorf("%s, without the permission to list: got %v", name, err)
		}
	}
}
