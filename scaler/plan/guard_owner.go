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
		return hold(d.o.Foreign + " writes this component's sizing, which belongs to the ClusterScaler: remove it there (kubectl patch --type=json " +
			"with op remove gives it back), and leave it out of what " + d.o.Foreign + " applies; to set a size by hand, use metapilot override")
	}
	return passed
}
