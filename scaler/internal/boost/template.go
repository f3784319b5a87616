package boost

import "github.com/metapilot/metapilot/scaler/model"

// A plain workload's size is in its pod template, and each change of the template replaces the pods. A boost is
// therefore kept out of the template: it is stored in its ScalingRecord, and applied to the running pods in place.

// InPlace reports whether a component can get a boost, and give it back, without having its pods replaced. A CPU limit
// grows with the request, and belongs in the template because each new pod needs it.
func InPlace(o *model.Observed) bool {
	return !o.Replaced || o.Resizable && o.Size.Limits.CPU == 0
}

// Lasting returns a size without its boost. The base is zero if there is no boost.
func Lasting(size model.Size, base int64) model.Size {
	if base > 0 {
		size.Requests.CPU = min(size.Requests.CPU, base)
	}
	return size
}

// ChangesTemplate reports whether a new size, boosted from base, replaces the component's pods.
func ChangesTemplate(o *model.Observed, size model.Size, base int64) bool {
	if !o.Replaced {
		return false
	}
	return base == 0 || !InPlace(o) || Lasting(size, base) != Lasting(o.Size, Base(o))
}
