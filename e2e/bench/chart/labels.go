package chart

import (
	"image/color"
	"slices"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/text"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// labels draws the labels of points. Unlike plotter.Labels, it moves a label up until it covers no earlier one,
// and connects it to its point.
type labels struct {
	points []Point
	styles []text.Style
}

var labelOffset = vg.Point{X: 4, Y: 3}

func (l *labels) add(point Point, c color.Color) {
	if point.Label != "" {
		l.points = append(l.points, point)
		l.styles = append(l.styles, text.Style{Color: c, Font: sans(9), Handler: plot.DefaultTextHandler})
	}
}

// Plot implements plot.Plotter.
func (l *labels) Plot(canvas draw.Canvas, p *plot.Plot) {
	x, y := p.Transforms(&canvas)
	var placed []vg.Rectangle
	for i, point := range l.points {
		origin := vg.Point{X: x(point.X), Y: y(point.Y)}
		at := origin.Add(labelOffset)
		box := l.styles[i].Rectangle(point.Label)
		for slices.ContainsFunc(placed, func(other vg.Rectangle) bool { return overlap(box.Add(at), other) }) {
			at.Y++
		}
		if at != origin.Add(labelOffset) {
			canvas.StrokeLine2(draw.LineStyle{Color: l.styles[i].Color, Width: 0.3}, origin.X, origin.Y, at.X, at.Y)
		}
		placed = append(placed, box.Add(at))
		canvas.FillText(l.styles[i], at, point.Label)
	}
}

// GlyphBoxes implements plot.GlyphBoxer, so that the plot leaves space for labels at its edges.
func (l *labels) GlyphBoxes(p *plot.Plot) []plot.GlyphBox {
	boxes := make([]plot.GlyphBox, len(l.points))
	for i, point := range l.points {
		box := l.styles[i].Rectangle(point.Label).Add(labelOffset)
		boxes[i] = plot.GlyphBox{X: p.X.Norm(point.X), Y: p.Y.Norm(point.Y), Rectangle: box}
	}
	return boxes
}

func overlap(a, b vg.Rectangle) bool {
	return a.Min.X < b.Max.X && b.Min.X < a.Max.X && a.Min.Y < b.Max.Y && b.Min.Y < a.Max.Y
}
