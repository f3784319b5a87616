package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/model"
)

// Chart is an SVG chart of one component's memory, CPU and decisions over time. Positions are in view box units.
type Chart struct {
	ID                               string // HTML ID of the chart's title
	Namespace, Tenant, Scaler, Title string
	Says                             string // alternative text
	Width, Height                    float64
	Left, Right, Top, Bottom         float64
	Panels                           []panel
	Times                            []tick
	Marks                            []mark
}

// panel has the lines of one resource.
type panel struct {
	Name        string
	Top, Bottom float64
	Grid        []tick
	Lines       []curve
	Labels      []label
}

// curve is a line with an optional area below it, or unconnected dots.
type curve struct {
	Class string // usage, request or limit, optionally with "assumed"
	Path  string
	Area  string
	Dots  []dot
}

type dot struct{ X, Y float64 }

// label is the text at the end of a line.
type label struct {
	Class, Text string
	Y           float64
}

// mark is one decision.
type mark struct {
	Class string // the decision, with "hollow" if it was not applied
	X     float64
	Shape string
	Title string
}

// Dimensions of a chart.
const (
	width         = 960.0
	left          = 72.0
	right         = 838.0
	panelHeight   = 110.0
	panelGap      = 34.0
	top           = 30.0
	markRowHeight = 26.0 // height of the row of decision marks below the panels
)

// Upper limits for the points of a line and the marks of a chart. More could not be told apart.
const (
	maxPoints = 320
	maxMarks  = 150
)

// ChartOf draws a history for a period.
func ChartOf(h *History, from, to time.Time) Chart {
	c := Chart{
		Namespace: h.Namespace, Tenant: h.Tenant, Scaler: h.Scaler, Title: h.Component, Width: width, Left: left, Right: right, Top: top,
		Height: top + 2*panelHeight + panelGap + markRowHeight + 24,
	}
	toX := func(t time.Time) float64 {
		return roundToTenth(left + (right-left)*float64(t.Sub(from))/float64(max(to.Sub(from), 1)))
	}
	y := top
	for _, r := range [...]model.Resource{model.Memory, model.CPU} {
		c.Panels = append(c.Panels, panelOf(h, r, y, from, to, toX))
		y += panelHeight + panelGap
	}
	c.Bottom = y - panelGap + markRowHeight
	c.Times = timeTicks(from, to, toX)
	c.Marks = marksOf(h, from, to, toX)
	c.Says = c.altText(h)
	return c
}

func roundToTenth(f float64) float64 { return math.Round(f*10) / 10 }

// plot is a line's data, before it is scaled to the panel.
type plot struct {
	class  string
	name   string
	points []Point
	steps  bool // draw a step line
	dots   bool // the points must not be joined
}

// panelOf draws the usage, request and limit of one resource, in a panel whose top edge is at y.
func panelOf(h *History, r model.Resource, y float64, from, to time.Time, toX func(time.Time) float64) panel {
	all := []plot{h.usagePlot(r), h.sizePlot("request", r, h.Request, from, to), h.sizePlot("limit", r, h.Limit, from, to)}
	highest := int64(1)
	for i := range all {
		all[i].points = within(all[i].points, from, to)
		for _, p := range all[i].points {
			highest = max(highest, p.Value)
		}
	}
	amounts := amountTicks(r, highest)
	scale := amounts[len(amounts)-1]
	p := panel{Name: map[model.Resource]string{model.CPU: "CPU", model.Memory: "memory"}[r], Top: y, Bottom: y + panelHeight}
	toY := func(v int64) float64 { return roundToTenth(p.Bottom - panelHeight*float64(v)/float64(scale)) }
	for _, a := range amounts {
		p.Grid = append(p.Grid, tick{toY(a), formatAmount(r, a)})
	}
	for _, d := range all {
		if len(d.points) == 0 {
			continue
		}
		p.Lines = append(p.Lines, d.curve(toX, toY, p.Bottom))
		last := d.points[len(d.points)-1].Value
		p.Labels = append(p.Labels, label{Class: d.class, Text: d.name + " " + formatAmount(r, last), Y: toY(last)})
	}
	spreadLabels(p.Labels, p.Top, p.Bottom)
	return p
}

// usagePlot returns the usage from Prometheus, or else the samples in the ScalingRecords as unconnected dots.
func (h *History) usagePlot(r model.Resource) plot {
	if measured := h.Usage[r]; len(measured) > 0 {
		return plot{class: "usage", name: "used", points: measured}
	}
	return plot{class: "usage", name: "used", points: h.recordedUsage(r), dots: true}
}

// sizePlot returns a request or a limit. It has no points if that is unset.
func (h *History) sizePlot(class string, r model.Resource, measured map[model.Resource][]Point, from, to time.Time) plot {
	if known := measured[r]; len(known) > 0 {
		return plot{class: class, name: class, points: known, steps: true}
	}
	amountOf := func(s model.Size) int64 { return s.Requests.Of(r) }
	if class == "limit" {
		amountOf = func(s model.Size) int64 { return s.Limits.Of(r) }
	}
	points, known := h.sizeSteps(amountOf, from, to)
	if !known {
		class += " assumed"
	}
	if slices.ContainsFunc(points, func(p Point) bool { return p.Value == 0 }) {
		points = nil
	}
	return plot{class: class, name: strings.Fields(class)[0], points: points, steps: true}
}

func within(all []Point, from, to time.Time) []Point {
	return slices.DeleteFunc(slices.Clone(all), func(p Point) bool { return p.At.Before(from) || p.At.After(to) })
}

// downsample keeps the highest point of each bucket, because sizes are chosen for peaks.
func downsample(all []Point) []Point {
	if len(all) <= maxPoints {
		return all
	}
	var peaks []Point
	for i := range maxPoints {
		bucket := all[i*len(all)/maxPoints : (i+1)*len(all)/maxPoints]
		peaks = append(peaks, slices.MaxFunc(bucket, func(a, b Point) int { return cmp.Compare(a.Value, b.Value) }))
	}
	return peaks
}

// curve converts the points to SVG paths. A usage line is interrupted where samples are missing.
func (d *plot) curve(toX func(time.Time) float64, toY func(int64) float64, bottom float64) curve {
	c := curve{Class: d.class}
	if d.dots {
		for _, p := range downsample(d.points) {
			c.Dots = append(c.Dots, dot{toX(p.At), toY(p.Value)})
		}
		return c
	}
	points := d.points
	if !d.steps {
		points = downsample(points)
	}
	gap := 3 * medianInterval(points)
	var b, area strings.Builder
	for i, p := range points {
		x, y := toX(p.At), toY(p.Value)
		switch {
		case i == 0:
			fmt.Fprintf(&b, "M%.1f %.1f", x, y)
			fmt.Fprintf(&area, "M%.1f %.1fV%.1f", x, bottom, y)
		case d.steps:
			fmt.Fprintf(&b, "H%.1fV%.1f", x, y)
		case p.At.Sub(points[i-1].At) > gap: // A gap in the data.
			fmt.Fprintf(&b, "M%.1f %.1f", x, y)
			fmt.Fprintf(&area, "V%.1fM%.1f %.1fV%.1f", bottom, x, bottom, y)
		default:
			fmt.Fprintf(&b, "L%.1f %.1f", x, y)
			fmt.Fprintf(&area, "L%.1f %.1f", x, y)
		}
	}
	c.Path = b.String()
	if !d.steps {
		c.Area = area.String() + fmt.Sprintf("V%.1fZ", bottom)
	}
	return c
}

func medianInterval(points []Point) time.Duration {
	var all []time.Duration
	for i := 1; i < len(points); i++ {
		all = append(all, points[i].At.Sub(points[i-1].At))
	}
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return all[len(all)/2]
}

// labelSpacing is the minimum distance between the baselines of two labels.
const labelSpacing = 13.0

// spreadLabels separates overlapping labels, keeping them in order and within the panel.
func spreadLabels(labels []label, top, bottom float64) {
	slices.SortStableFunc(labels, func(a, b label) int { return cmp.Compare(a.Y, b.Y) })
	for i := range labels {
		labels[i].Y = max(labels[i].Y, top+4)
		if i > 0 {
			labels[i].Y = max(labels[i].Y, labels[i-1].Y+labelSpacing)
		}
	}
	for i, low := len(labels)-1, bottom; i >= 0; i, low = i-1, labels[i].Y-labelSpacing {
		labels[i].Y = min(labels[i].Y, low)
	}
}

// shapes has the SVG path of each decision's mark, centered on the origin.
var shapes = map[v1alpha1.Decision]string{
	v1alpha1.DecisionUp:      "M0-6L6 5H-6Z",
	v1alpha1.DecisionDown:    "M0 6L6-5H-6Z",
	v1alpha1.DecisionFollow:  "M-6-2L0 4L6-2H4L0 1L-4-2Z",
	v1alpha1.DecisionRevert:  "M0-6L6 0L0 6L-6 0Z",
	v1alpha1.DecisionRestart: "M-5-5H5V5H-5Z",
	v1alpha1.DecisionHold:    "M-5-2H5V2H-5Z",
}

// marksOf returns the marks of the period's latest decisions.
func marksOf(h *History, from, to time.Time, toX func(time.Time) float64) (all []mark) {
	for _, r := range h.sortedRecords() {
		at := r.Spec.DecidedAt.Time
		if at.Before(from) || at.After(to) || shapes[r.Spec.Decision] == "" {
			continue
		}
		class := strings.ToLower(string(r.Spec.Decision))
		if r.Spec.DryRun || r.Spec.Decision == v1alpha1.DecisionHold || r.Status.Phase == v1alpha1.PhaseFailed {
			class += " hollow"
		}
		all = append(all, mark{
			Class: class, X: toX(at), Shape: shapes[r.Spec.Decision],
			Title: fmt.Sprintf("%s UTC: %s, %s: %s", at.UTC().Format(time.DateTime), r.Spec.Decision, cmp.Or(r.Status.Phase, "Unknown"), truncate(r.Spec.Reason)),
		})
	}
	return all[max(0, len(all)-maxMarks):]
}

// altText describes the chart for screen readers.
func (c *Chart) altText(h *History) string {
	var parts []string
	for i := range c.Panels {
		var ends []string
		for _, l := range c.Panels[i].Labels {
			ends = append(ends, l.Text)
		}
		parts = append(parts, c.Panels[i].Name+" at the end: "+strings.Join(ends, ", "))
	}
	measured := "usage is from ScalingRecords only"
	if len(h.Usage) > 0 {
		measured = "usage is from Prometheus, maximum across pods"
	}
	return fmt.Sprintf("%s; %s; %s", strings.Join(parts, "; "), render.Count(len(c.Marks), "decision"), measured)
}

// Lane returns the vertical position of the marks.
func (c Chart) Lane() float64 { return c.Bottom - markRowHeight/2 }
