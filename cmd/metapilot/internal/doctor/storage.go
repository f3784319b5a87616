package doctor

import (
	"cmp"
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// csiDriverFor maps each in-tree provisioner that has been migrated to CSI to the driver that now does its work.
var csiDriverFor = map[string]string{
	"kubernetes.io/aws-ebs":         "ebs.csi.aws.com",
	"kubernetes.io/azure-disk":      "disk.csi.azure.com",
	"kubernetes.io/azure-file":      "file.csi.azure.com",
	"kubernetes.io/cinder":          "cinder.csi.openstack.org",
	"kubernetes.io/gce-pd":          "pd.csi.storage.gke.io",
	"kubernetes.io/portworx-volume": "pxd.portworx.com",
	"kubernetes.io/vsphere-volume":  "csi.vsphere.vmware.com",
}

func (c *cluster) checkStorageClass(ctx context.Context) (Result, error) {
	classes, err := list[storagev1.StorageClass](ctx, c, &storagev1.StorageClassList{})
	if len(classes) == 0 {
		return fail("there is no StorageClass, so tenants' etcd gets no volumes",
			"install a CSI driver and create a default StorageClass"), err
	}
	// Of several default classes, Kubernetes uses the newest.
	slices.SortStableFunc(classes, func(a, b storagev1.StorageClass) int { return b.CreationTimestamp.Compare(a.CreationTimestamp.Time) })
	var names []string
	for i := range classes {
		if isDefaultClass(classes[i].ObjectMeta) {
			return c.checkProvisioner(ctx, &classes[i], "the default StorageClass")
		}
		names = append(names, classes[i].Name)
	}
	if len(classes) == 1 { // Do not recommend a class that cannot work.
		if result, err := c.checkProvisioner(ctx, &classes[0], "the only StorageClass"); result.Status != Pass && result.Status != Skip {
			return result, err
		}
	}
	return warn("no StorageClass is the default (found "+summarize(names, ", ")+")",
		"set spec.etcd.storage.class in every TenantCluster, or run kubectl annotate --overwrite storageclass "+names[0]+
			" storageclass.kubernetes.io/is-default-class=true"), nil
}

func isDefaultClass(class metav1.ObjectMeta) bool {
	return class.Annotations["storageclass.kubernetes.io/is-default-class"] == "true" ||
		class.Annotations["storageclass.beta.kubernetes.io/is-default-class"] == "true"
}

// checkProvisioner checks that a class can provision volumes. role describes the class in messages.
func (c *cluster) checkProvisioner(ctx context.Context, class *storagev1.StorageClass, role string) (Result, error) {
	subject := class.Name + " is " + role
	if class.Provisioner == "kubernetes.io/no-provisioner" {
		return warn(subject+", but it does not provision volumes",
			"create a PersistentVolume for every etcd member, or use a StorageClass with dynamic provisioning"), nil
	}
	driver := csiDriverFor[class.Provisioner]
	switch installed, err := c.hasCSIDriver(ctx, cmp.Or(driver, class.Provisioner)); {
	case installed:
		return pass("%s", subject), nil
	case driver != "":
		return fail(subject+", but its provisioner "+class.Provisioner+" needs the CSI driver "+driver+", which no node runs",
			"install the CSI driver "+driver+", or make a working StorageClass the default"), err
	}
	volumes, _ := list[corev1.PersistentVolume](ctx, c, &corev1.PersistentVolumeList{}) // Without them there is no evidence.
	if slices.ContainsFunc(volumes, func(v corev1.PersistentVolume) bool { return v.Spec.StorageClassName == class.Name }) {
		return pass("%s", subject), nil
	}
	return skip(subject + "; not confirmed, because neither a volume of it nor a CSI driver " + class.Provisioner + " was found"), nil
}

// hasCSIDriver reads CSINodes, because a CSIDriver object is optional and does not show that the driver runs.
func (c *cluster) hasCSIDriver(ctx context.Context, name string) (bool, error) {
	nodes, err := list[storagev1.CSINode](ctx, c, &storagev1.CSINodeList{})
	return slices.ContainsFunc(nodes, func(node storagev1.CSINode) bool {
		return slices.ContainsFunc(node.Spec.Drivers, func(d storagev1.CSINodeDriver) bool { return d.Name == name })
	}), err
}
