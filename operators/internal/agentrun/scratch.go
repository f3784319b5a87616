package agentrun

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const (
	// scratchCopies is how many copies of the database are on disk while a snapshot is compared with replayed deltas.
	scratchCopies = 4
	// A pod may use more ephemeral storage than it requests, but not more than its volume has.
	minScratchRequest, minScratchVolume = 256 << 20, 8 << 30
	maxScratch                          = 1 << 40
	// compressionRatio is the assumed ratio of a database's size to that of its stored snapshot.
	compressionRatio = 4
)

// LargestDatabase returns the size in bytes of the largest member's database, or 0 if cluster is nil.
func LargestDatabase(cluster *v1alpha1.EtcdCluster) (size int64) {
	for _, m := range cmp.Or(cluster, &v1alpha1.EtcdCluster{}).Status.Members {
		size = max(size, m.DBSizeBytes)
	}
	return size
}

// ScratchNeed estimates the scratch space for a cluster, or for its backup while the cluster has no data. Either may be
// nil. The result is a power of two, so that a growing database rarely changes a pod template.
func ScratchNeed(cluster *v1alpha1.EtcdCluster, backup *v1alpha1.EtcdBackup) int64 {
	database := LargestDatabase(cluster)
	if database == 0 && backup != nil && backup.Status.LastSnapshot != nil {
		database = compressionRatio * backup.Status.LastSnapshot.SizeBytes
	}
	need := int64(minScratchRequest)
	for need/scratchCopies < database && need < maxScratch {
		need *= 2
	}
	return need
}

// SeedScratchNeed is ScratchNeed for an agent that holds only two copies of the database: its input and its output.
func SeedScratchNeed(cluster *v1alpha1.EtcdCluster) int64 {
	return 2 * ScratchNeed(cluster, nil) / scratchCopies
}

// RequestScratch mounts scratch space that the scheduler accounts for, and returns its directory. spec may be nil.
func (p *Pod) RequestScratch(spec *v1alpha1.AgentScratch, need int64) string {
	spec = cmp.Or(spec, &v1alpha1.AgentScratch{})
	if spec.Class == "" {
		p.Container().Resources.Requests[corev1.ResourceEphemeralStorage] = *cmp.Or(spec.Size, resource.NewQuantity(need, resource.BinarySI))
		return p.MountScratch()
	}
	size := cmp.Or(spec.Size, resource.NewQuantity(max(need, minScratchVolume), resource.BinarySI))
	claim := &corev1.PersistentVolumeClaimTemplate{Spec: corev1.PersistentVolumeClaimSpec{
		AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}, StorageClassName: &spec.Class,
		Resources: corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: *size}},
	}}
	return p.Mount("scratch", scratchDir, false, corev1.VolumeSource{Ephemeral: &corev1.EphemeralVolumeSource{VolumeClaimTemplate: claim}})
}
