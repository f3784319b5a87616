package nodeplan

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// LocalClaims returns, by node, the claims whose data is lost with that node's machine, as sorted namespace/name. It
// does not matter whether a pod uses them: a volume of backups is mounted only briefly, and the pods of a failed node are
// gone. The claims of etcd members are left out, because a drain replaces the member or is blocked by it.
func (p *Planner) LocalClaims() map[string][]string {
	byNode := map[string][]string{}
	for key, claim := range p.claims {
		_, isMember := memberOfClaim(claim)
		owner := metav1.GetControllerOfNoCopy(claim)
		if isEphemeral := owner != nil && owner.Kind == "Pod"; isMember || isEphemeral || claim.DeletionTimestamp != nil {
			continue
		}
		if volume := p.volumes[claim.Spec.VolumeName]; isNarrowerThanZone(volume) {
			if node := p.onlyNodeOf(volume); node != "" {
				byNode[node] = append(byNode[node], key.String())
			}
		}
	}
	for _, claims := range byNode {
		slices.Sort(claims)
	}
	return byNode
}

// isNarrowerThanZone distinguishes a local volume from a network disk whose zone happens to have one node. It matches
// key suffixes, because CSI drivers have topology keys of their own, such as topology.ebs.csi.aws.com/zone.
func isNarrowerThanZone(volume *corev1.PersistentVolume) bool {
	if volume == nil || volume.Spec.NodeAffinity == nil || volume.Spec.NodeAffinity.Required == nil {
		return false
	}
	return slices.ContainsFunc(volume.Spec.NodeAffinity.Required.NodeSelectorTerms, func(term corev1.NodeSelectorTerm) bool {
		return len(term.MatchFields) > 0 || slices.ContainsFunc(term.MatchExpressions, func(r corev1.NodeSelectorRequirement) bool {
			return !strings.HasSuffix(r.Key, "zone") && !strings.HasSuffix(r.Key, "region")
		})
	})
}
