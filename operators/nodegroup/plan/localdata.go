package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/internal/format/units"
)

// dataLostWith describes the data that removing a node would destroy, or returns "".
func (d *decision) dataLostWith(node string) string {
	if d.localClaims == nil {
		d.localClaims = d.drainPlanner().LocalClaims()
	}
	claims := d.localClaims[node]
	if len(claims) == 0 {
		return ""
	}
	return fmt.Sprintf("the local data of PersistentVolumeClaim %s would be lost; move the data, and delete the claim", units.Abridge(claims, 3, ", "))
}
