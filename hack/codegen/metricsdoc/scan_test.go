package main

import (
	"strings"
	"testing"
	"testing/fstest"
)

func scanSource(source string) (string, error) {
	metrics, err := scan(fstest.MapFS{"p/p.go": {Data: []byte("package p\n" + source)}}, "p")
	var rows strings.Builder
	for _, m := range metrics {
		rows.WriteString(m.row())
	}
	return rows.String(), err
}

func TestEveryFormOfDefinitionIsRead(t *testing.T) {
	got, err := scanSource(`
var a = prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "a", Help: "x" + "|y"}, shared)
var shared = []string{"l", "m"}
var b = prometheus.NewDesc("b", "B.", nil, nil)
func collect() { prometheus.MustNewConstMetric(b, prometheus.CounterValue, 1) }
func build() {
	gauge := func(name, help string, labels ...string) any {
		return prometheus.NewGaugeVec(prometheus.GaugeOpts{Namespace: "n", Name: name, Help: help}, labels)
	}
	register(gauge("d", "D."), gauge("c", "C.", "l"))
}`)
	want := "| `a` | histogram | `l`, `m` | x\\|y |\n| `b` | counter |  | B. |\n" +
		"| `n_c` | gauge | `l` | C. |\n| `n_d` | gauge |  | D. |\n"
	if err != nil || got != want {
		t.Errorf("got\n%swant\n%serror: %v", got, want, err)
	}
}

func TestDescPassedToAHelperHasTheTypeOfItsFile(t *testing.T) {
	got, err := scanSource(`var a = prometheus.NewDesc("a", "A.", nil, nil)
func emit(d any) { prometheus.MustNewConstMetric(d, prometheus.GaugeValue, 1) }`)
	if want := "| `a` | gauge |  | A. |\n"; err != nil || got != want {
		t.Errorf("got %q, want %q; error: %v", got, want, err)
	}
}

func TestUnreadableDefinitionsAreErrors(t *testing.T) {
	for _, source := range []string{
		`var a = prometheus.NewGauge(prometheus.GaugeOpts{Namespace: "n", Name: name(), Help: "A."})`,
		`var a = prometheus.NewGauge(opts)`,
		`var a = prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "a", Help: "A."}, labels)`,
		`var a = prometheus.NewDesc("a", "A.", nil, nil)`,
		`var a = prometheus.NewDesc("a", "A.", nil, nil)
		func f(d any) {
			prometheus.MustNewConstMetric(d, prometheus.GaugeValue, 1)
			prometheus.MustNewConstMetric(d, prometheus.CounterValue, 1)
		}`,
	} {
		if _, err := scanSource(source); err == nil || !strings.Contains(err.Error(), "p/p.go") {
			t.Errorf("%s: got error %v, want one that names the file", source, err)
		}
	}
}
