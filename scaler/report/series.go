package report

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// Series is what a chart shows of one resource, for callers that draw it themselves.
type Series struct {
	Usage, Request, Limit []Point
	// Sparse is true if usage is known only at the time of decisions, so that its points must not be joined.
	Sparse bool
}

// Series returns the measured values of a period, or else those that the records hold.
func (h *History) Series(r model.Resource, from, to time.Time) Series {
	usage := h.usagePlot(r)
	return Series{
		Usage: within(usage.points, from, to), Sparse: usage.dots,
		Request: within(h.sizePlot("request", r, h.Request, from, to).points, from, to),
		Limit:   within(h.sizePlot("limit", r, h.Limit, from, to).points, from, to),
	}
}
