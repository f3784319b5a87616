package boost

import "github.com/metapilot/metapilot/scaler/model"

// ReservesMean reports whether a component's CPU request is its mean usage, because its nodes keep room for the peaks.
// Usage above the request is then normal. A CPU limit or a threshold of the user's would turn it into harm or a boost.
func ReservesMean(o *model.Observed, p *model.Policy) bool {
	return o.Packed && p.Profile && !o.Replaced && o.Size.Limits.CPU == 0 && p.CPU.Above == 0 &&
		o.Profile.CPU.Mean > 0 && o.Profile.Doubt(o.Now) == "" && o.Profile.Thin(model.CPU, o.Now, p.History) == ""
}
