// Package chart draws the benchmarks' charts with gonum/plot, as a grid of panels in one SVG image.
package chart

import (
	"image/color"
	"math"
	"strconv"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

// Color is the color of a series.
type Color = color.RGBA

// Colors that the charts share: green for Metapilot, red for its main baseline or a limit, gray for a reference.
var (
	Green  = Color{R: 0x0a, G: 0x7d, B: 0x4f, A: 0xff}
	Red    = Color{R: 0xc0, G: 0x39, B: 0x2b, A: 0xff}
	Blue   = Color{R: 0x2c, G: 0x6f, B: 0xbb, A: 0xff}
	Orange = Color{R: 0xd9, G: 0x82, B: 0x00, A: 0xff}
	Gray   = Color{R: 0x88, G: 0x88, B: 0x88, A: 0xff}
)

// Style is how a series is drawn.
type Style int

// Styles of a series.
const (
	Line Style = iota
	LinePoints
	Dashed
)

// Point is a data point with an optional label.
type Point struct {
	X, Y  float64
	Label string
}

// Series is a set of points. It is in the legend if it has a name.
type Series struct {
	Name   string
	Color  Color
	Style  Style
	Points []Point
}

// Axis describes one axis of a panel. A linear axis always includes zero.
type Axis struct {
	Label string
	Log   bool
}

// Panel is one plot. Points that its axes cannot show (NaN, infinite, or not positive on a log axis) are left out.
type Panel struct {
	Title  string
	X, Y   Axis
	Series []Series
}

const (
	panelWidth, panelHeight = 420, 260 // in points
	padding                 = 12
)

// SVG draws the panels row by row, in the given number of columns.
func SVG(columns int, panels ...Panel) string {
	rows := (len(panels) + columns - 1) / columns
	canvas := vgsvg.New(vg.Length(columns*panelWidth), vg.Length(rows*panelHeight))
	page := draw.New(canvas)
	page.SetColor(color.White)
	page.Fill(page.Rectangle.Path())
	tiles := draw.Tiles{
		Rows: rows, Cols: columns, PadX: 2 * padding, PadY: 2 * padding,
		PadTop: padding, PadBottom: padding, PadLeft: padding, PadRight: padding,
	}
	for i := range panels {
		panels[i].draw(tiles.At(page, i%columns, i/columns))
	}
	var out strings.Builder
	_, _ = canvas.WriteTo(&out) // A strings.Builder never fails.
	return out.String()
}

func (panel *Panel) draw(canvas draw.Canvas) {
	p := plot.New()
	p.Title.Text, p.Title.TextStyle.Font, p.Title.Padding = panel.Title, sans(12), padding/2
	p.Legend.TextStyle.Font, p.Legend.Top, p.Legend.Left, p.Legend.Padding = sans(10), true, true, 3
	grid := plotter.NewGrid()
	grid.Vertical.Color, grid.Horizontal.Color = color.Gray{Y: 0xe4}, color.Gray{Y: 0xe4}
	p.Add(grid)
	labels := &labels{}
	for _, series := range panel.Series {
		var xys plotter.XYs
		for _, point := range series.Points {
			x, validX := panel.X.position(point.X)
			y, validY := panel.Y.position(point.Y)
			if validX && validY {
				xys = append(xys, plotter.XY{X: x, Y: y})
				labels.add(Point{X: x, Y: y, Label: point.Label}, series.Color)
			}
		}
		if len(xys) > 0 {
			series.addTo(p, xys)
		}
	}
	p.Add(labels)
	panel.X.apply(&p.X)
	panel.Y.apply(&p.Y)

	// The legend goes to the right of the plot, where it covers no data.
	legend, width := p.Legend, p.Legend.Rectangle(canvas).Size().X
	p.Legend = plot.NewLegend()
	p.Draw(draw.Crop(canvas, 0, -width-padding/2, 0, 0))
	legend.Draw(draw.Crop(canvas, canvas.Size().X-width, 0, 0, -2*padding))
}

func (s *Series) addTo(p *plot.Plot, xys plotter.XYs) {
	line := &plotter.Line{XYs: xys, Color: s.Color, Width: 1}
	if s.Style == Dashed {
		line.Dashes = []vg.Length{4, 3}
	}
	p.Add(line)
	thumbnails := []plot.Thumbnailer{line}
	if s.Style == LinePoints {
		glyph := draw.GlyphStyle{Color: s.Color, Radius: 2.5, Shape: draw.CircleGlyph{}}
		points := &plotter.Scatter{XYs: xys, GlyphStyle: glyph}
		p.Add(points)
		thumbnails = append(thumbnails, points)
	}
	if s.Name != "" {
		p.Legend.Add(s.Name, thumbnails...)
	}
}

// position maps a value to the axis. Log axes are linear axes over the logarithm, because plot.LogScale misplaces the
// axis label and plot.LogTicks can omit the lowest decade.
func (a Axis) position(value float64) (position float64, ok bool) {
	if a.Log {
		value = math.Log10(value)
	}
	return value, !math.IsNaN(value) && !math.IsInf(value, 0)
}

// apply configures an axis whose range already covers the data.
func (a Axis) apply(axis *plot.Axis) {
	axis.Label.Text, axis.Label.TextStyle.Font, axis.Tick.Label.Font = a.Label, sans(10), sans(9)
	if axis.Min > axis.Max { // There is no data.
		axis.Min, axis.Max = 0, 0
	}
	if !a.Log {
		axis.Min, axis.Max = min(axis.Min, 0), max(1.05*axis.Max, 0)
		return
	}
	axis.Min = math.Floor(axis.Min)
	axis.Max = max(math.Ceil(axis.Max), axis.Min+1)
	var ticks plot.ConstantTicks
	for decade := axis.Min; decade <= axis.Max; decade++ {
		ticks = append(ticks, plot.Tick{Value: decade, Label: strconv.FormatFloat(math.Pow10(int(decade)), 'f', -1, 64)})
		for factor := 2.0; factor < 10; factor++ {
			ticks = append(ticks, plot.Tick{Value: decade + math.Log10(factor)})
		}
	}
	axis.Tick.Marker = ticks
}

func sans(size font.Length) font.Font {
	return font.Font{Typeface: "Liberation", Variant: "Sans", Size: size}
}
