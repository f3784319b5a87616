package plan

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// claim adds a claim that no pod uses, and whose volume only the node can reach, by a label with the given key.
func (w *world) claim(node, key string) *corev1.PersistentVolumeClaim {
	w.node(node).Labels[key] = node
	volume := &corev1.PersistentVolume{Name: "pv-" + node}
	volume.Spec.NodeAffinity = &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{
		NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{
			{Key: key, Operator: corev1.NodeSelectorOpIn, Values: []string{node}},
		}}},
	}}
	claim := &corev1.PersistentVolumeClaim{Namespace: "fleet", Name: "backups"}
	claim.Spec.VolumeName = volume.Name
	w.Cluster.Volumes, w.Cluster.Claims = append(w.Cluster.Volumes, volume), append(w.Cluster.Claims, claim)
	return claim
}

func TestScaleInKeepsANodeWithAnUnusedLocalVolume(t *testing.T) {
	w, _ := underused(t)
	claim := w.claim("a-2", corev1.LabelHostname)
	w.step(0)
	w.step(time.Hour)
	claim.OwnerReferences = []metav1.OwnerReference{{Kind: "Pod", Controller: new(true)}} // An ephemeral volume.
	w.step(0)
	w.step(time.Hour, "a.scale-in a-2")
}

func TestUpgradeSkipsLocalVolumesButNotZonalOnes(t *testing.T) {
	w := newWorld(t)
	g := w.machines("a", 3, "")
	w.claim("a-1", corev1.LabelHostname)
	w.claim("a-2", "topology.ebs.csi.aws.com/zone").Name = "zonal"
	g.Deployment.Machines[0].Outdated, g.Deployment.Machines[1].Outdated = true, true
	w.step(0, "a.upgrade a-2")
	w.expect(g, stalled, ReasonDrainBlocked, "cannot upgrade node a-1: the local data of PersistentVolumeClaim fleet/backups")
}

func TestRepairKeepsAFailedNodeWithALocalVolume(t *testing.T) {
	w := newWorld(t)
	g := w.machines("a", 5, "")
	w.claim("a-1", corev1.LabelHostname)
	w.setReady("a-1", corev1.ConditionUnknown)
	w.step(time.Hour)
	w.expect(g, stalled, ReasonDrainBlocked, "fleet/backups")
	w.Cluster.Claims = nil
	w.step(0, "a.repair a-1")
}

func TestAnEtcdMembersVolumeIsLeftToTheDrain(t *testing.T) {
	w := newWorld(t)
	w.machines("a", 5, "")
	claim := w.claim("a-1", corev1.LabelHostname)
	claim.Name, claim.Labels = "data-etcd-0", map[string]string{v1alpha1.TenantLabel: "x", v1alpha1.ComponentLabel: "etcd"}
	w.setReady("a-1", corev1.ConditionUnknown)
	w.step(time.Hour, "a.repair a-1")
}

func TestADrainedNodeWithALocalVolumeIsNotRemoved(t *testing.T) {
	w, g := underused(t)
	w.step(0, "a.scale-in a-2")
	w.drain("a-1")
	w.claim("a-2", corev1.LabelHostname)
	w.step(0)
	w.step(0, "drop a.scale-in")
	w.expect(g, stalled, ReasonDrainBlocked, "fleet/backups")
}
