package exposition

import (
	"math"
	"reflect"
	"strings"
	"testing"
)

// A line of a series that is known reads as the parser reads it, or fails as it does.
func FuzzCachedSeriesReadAsParsed(f *testing.F) {
	for _, series := range []string{`asked_total`, `asked_total{code="2} 1"}`, `asked_total{code="200",verb="WATCH"}`} {
		for _, rest := range []string{" 2", " 1.5e+06", " -0", " 1 17", "\t3", " 0x1p2", " 1_0", " NaN", " 1e999", " ", "", "4", " 1\r"} {
			f.Add(series + rest)
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		text, _, _ = strings.Cut(text, "\n")
		line := []byte(text + "\n")
		family := Want(*some["asked_total"])[string(nameOf(line))]
		if family == nil {
			return
		}
		r := &aggregator{}
		_, _, _ = r.parseCached(family, 1, []byte(string(seriesOf(line))+" 1\n")) // which may be nonsense
		got, value, err := r.parseCached(family, 1, line)
		want, parsed, problem := parse(family, line)
		if !reflect.DeepEqual(got, want) || math.Float64bits(value) != math.Float64bits(parsed) || (err == nil) != (problem == nil) {
			t.Errorf("%q reads as %v, %g, %v; want %v, %g, %v", line, got, value, err, want, parsed, problem)
		}
	})
}

func TestKnownSeriesAreNotParsedAgain(t *testing.T) {
	r, family, line := &aggregator{}, Want(*some["asked_total"])["asked_total"], []byte(one(1))
	if n := testing.AllocsPerRun(10, func() { _, _, _ = r.parseCached(family, 1, line) }); n > 0 {
		t.Errorf("a known series takes %g allocations", n)
	}
}

func TestSeriesCacheIsBounded(t *testing.T) {
	w := Want(*some["asked_total"])
	cached := func(text string) int {
		if _, err := w.aggregate(strings.NewReader(text)); err != nil {
			t.Fatal(err)
		}
		return len(w["asked_total"].cache.known)
	}
	if cached(`asked_total{code="`+strings.Repeat("x", maxCachedLineBytes)+"\"} 1\n") > 0 {
		t.Error("a long line is kept")
	}
	var many strings.Builder
	for i := range 2 * maxCachedSeries { // all of them would leave it full, also after it has begun anew
		many.WriteString(one(i))
	}
	for answers := 1; answers <= maxCachedSeries/maxCacheAdds+1; answers++ {
		if n := cached(many.String()); n == 0 || n > min(answers*maxCacheAdds, maxCachedSeries) {
			t.Fatalf("after %d answers %d series are kept", answers, n)
		}
	}
}
