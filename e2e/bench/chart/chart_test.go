package chart

import (
	"encoding/xml"
	"errors"
	"io"
	"math"
	"strings"
	"testing"
)

type textElement struct {
	X    float64 `xml:"x,attr"`
	Y    float64 `xml:"y,attr"`
	Text string  `xml:",chardata"`
}

// texts checks that the image is well-formed XML with finite coordinates, and returns its text elements by content.
func texts(t *testing.T, svg string) map[string]textElement {
	t.Helper()
	if strings.Contains(svg, "NaN") || strings.Contains(svg, "Inf") {
		t.Errorf("the image has a coordinate that is not finite:\n%s", svg)
	}
	found := map[string]textElement{}
	for decoder := xml.NewDecoder(strings.NewReader(svg)); ; {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			return found
		}
		if start, ok := token.(xml.StartElement); ok && start.Name.Local == "text" {
			var element textElement
			err = decoder.DecodeElement(&element, &start)
			found[element.Text] = element
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestPanelsAreLaidOutInRowsWithEscapedText(t *testing.T) {
	panel := func(title string) Panel {
		return Panel{Title: title, X: Axis{Label: "tenants", Log: true}, Y: Axis{Label: "MiB"}, Series: []Series{
			{Name: "<ours> & more", Color: Green, Style: LinePoints, Points: []Point{{0.1, 1, "low"}, {1000, 9, "high"}}},
		}}
	}
	got := texts(t, SVG(2, panel("a"), panel("b"), panel("c")))
	for _, want := range []string{"a", "b", "c", "tenants", "MiB", "<ours> & more", "low", "high", "0.1", "1000"} {
		if _, ok := got[want]; !ok {
			t.Fatalf("the image lacks %q", want)
		}
	}
	if a, b, c := got["a"], got["b"], got["c"]; a.Y != b.Y || b.X <= a.X || c.Y <= a.Y {
		t.Errorf("want b to the right of a and c below it, got %v, %v, %v", a, b, c)
	}
	if low, high := got["low"], got["high"]; high.X <= low.X || high.Y >= low.Y {
		t.Errorf("want high to the upper right of low, got %v and %v", high, low)
	}
}

func TestPointsOutsideTheScaleAreLeftOut(t *testing.T) {
	log := Axis{Log: true}
	invalid := []Point{{0, 1, "zero"}, {1, -1, "negative"}, {1, math.NaN(), "undefined"}, {math.Inf(1), 1, "endless"}}
	got := texts(t, SVG(2,
		Panel{X: log, Y: log, Series: []Series{{Color: Red, Points: invalid}}},
		Panel{X: log, Y: log, Series: []Series{{Color: Red, Style: LinePoints, Points: []Point{{1, 1, "single"}}}}},
		Panel{Series: []Series{{Color: Red, Points: []Point{{0, 0, "origin"}}}}},
		Panel{},
	))
	for _, point := range invalid {
		if _, ok := got[point.Label]; ok {
			t.Errorf("point %v is drawn", point)
		}
	}
	for _, want := range []string{"single", "origin"} {
		if _, ok := got[want]; !ok {
			t.Errorf("the image lacks %q", want)
		}
	}
}

func TestLabelsDoNotCoverEachOther(t *testing.T) {
	series := Series{Color: Blue, Style: LinePoints, Points: []Point{{1, 1, "first"}, {1, 1, "second"}, {5, 5, ""}}}
	got := texts(t, SVG(1, Panel{Series: []Series{series}}))
	if distance := math.Abs(got["first"].Y - got["second"].Y); distance < 9 {
		t.Errorf("labels in a 9 pt font are %.1f pt apart", distance)
	}
}
