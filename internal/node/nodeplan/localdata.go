package nodeplan

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/internal/node/nodefit"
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
		if volume := p.volumes[claim.Spec.VolumeName]; nodefit.IsLocalVolume(volume) {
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
