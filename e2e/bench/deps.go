//go:build deps

package bench

// Pins the library that the benchmarks' charts are moving to.
import (
	_ "gonum.org/v1/plot/plotter"
	_ "gonum.org/v1/plot/plotutil"
	_ "gonum.org/v1/plot/vg/vgsvg"
)
