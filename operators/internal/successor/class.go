package successor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/component-helpers/storage/volume"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// ErrNoClass means that a claim passes admission, but would stay pending.
var ErrNoClass = errors.New("a new PersistentVolumeClaim would get no volume")

// CheckClass returns ErrNoClass if the claim's StorageClass does not exist. Volumes that an administrator makes need none,
// so any of those with the class's name passes. So does a failed read, which must not keep a cluster from being restored.
// If the claim names a volume, only that one is read, since a fleet has thousands.
func CheckClass(ctx context.Context, reader client.Reader, claim *corev1.PersistentVolumeClaim) error {
	name := volume.GetPersistentVolumeClaimClass(claim)
	provisions := func(class storagev1.StorageClass) bool {
		return class.Name == name || name == "" && (class.Annotations["storageclass.kubernetes.io/is-default-class"] == "true" ||
			class.Annotations["storageclass.beta.kubernetes.io/is-default-class"] == "true")
	}
	mayBind := func(v corev1.PersistentVolume) bool {
		return volume.GetPersistentVolumeClass(&v) == name &&
			(v.Annotations[volume.AnnDynamicallyProvisioned] == "" || v.Status.Phase == corev1.VolumeAvailable)
	}
	var classes storagev1.StorageClassList
	var volumes corev1.PersistentVolumeList
	var only client.ListOptions
	if claim.Spec.VolumeName != "" {
		only.FieldSelector = fields.OneTermEqualSelector("metadata.name", claim.Spec.VolumeName)
	}
	switch {
	case reader.List(ctx, &classes) != nil || slices.ContainsFunc(classes.Items, provisions):
		return nil
	case reader.List(ctx, &volumes, &only) != nil || slices.ContainsFunc(volumes.Items, mayBind):
		return nil
	case name == "":
		return fmt.Errorf("%w, because storage.class is not set and no StorageClass is the default", ErrNoClass)
	}
	return fmt.Errorf("%w, because StorageClass %s does not exist", ErrNoClass, name)
}
