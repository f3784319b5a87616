package plan

import "github.com/metapilot/metapilot/scaler/model"

// guardOwner: where somebody else writes the size, writing against them would only go to and fro; and what is being removed needs none.
func guardOwner(d *draft) model.Verdict {
	switch {
	case d.o.Stuck != "":
		return hold(d.o.Stuck)
	case d.o.Foreign != "" && !d.o.Yields.IsZero():
		return d.yield()
	case d.o.Foreign != "":
		return hold(d.o.Foreign + " manages this component's spec.sizing, which disables its autoscaling, " +
			"including OOM recovery; remove the field from the manifest and from the TenantCluster " +
			"(kubectl patch --type=json, op remove), and use metapilot override to set a size manually")
	}
	return passed
}
