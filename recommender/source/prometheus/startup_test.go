package prometheus

import (
	"math"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"

	"github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/recommender/source"
	"github.com/metapilot/metapilot/recommender/source/sourcetest"
)

type seriesSet struct {
	storage.SeriesSet
	series []promql.Series
	read   int
}

func (s *seriesSet) Next() bool {
	s.read++
	return s.read <= len(s.series)
}

func (s *seriesSet) At() storage.Series { return promql.NewStorageSeries(s.series[s.read-1]) }

// evaluating runs each query in Prometheus' engine, over the hour after noon. Every selector matches all series.
func evaluating(series []promql.Series) http.HandlerFunc {
	engine := promql.NewEngine(promql.EngineOpts{MaxSamples: 1e6, Timeout: time.Minute})
	stored := &storage.MockQueryable{MockQuerier: &storage.MockQuerier{
		SelectMockFunction: func(bool, *storage.SelectHints, ...*labels.Matcher) storage.SeriesSet {
			return &seriesSet{SeriesSet: storage.EmptySeriesSet(), series: series}
		},
	}}
	return func(w http.ResponseWriter, r *http.Request) {
		query, err := engine.NewRangeQuery(r.Context(), stored, nil, r.FormValue("query"), noon, noon.Add(time.Hour), step)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		success(w, "matrix", query.Exec(r.Context()).Value)
	}
}

// containerRun is the CPU counter of a container that uses a core for its startup, and then 40m until its 30th minute.
func containerRun(id string, started time.Time) promql.Series {
	s := promql.Series{Metric: labels.FromStrings("namespace", "tc-one", "pod", "etcd-0", "container", "etcd", "id", id)}
	for age := 10 * time.Second; age < 30*time.Minute; age += 30 * time.Second {
		used := 0.04*age.Seconds() + 0.96*min(age, model.Startup).Seconds()
		s.Floats = append(s.Floats, promql.FPoint{T: started.Add(age).UnixMilli(), F: used})
	}
	return s
}

func cpuPeak(a source.Result) (peak float64, readings int) {
	for _, r := range a.Readings {
		if r.Resource == model.CPU {
			peak, readings = max(peak, math.Round(r.Amount)), readings+1
		}
	}
	return peak, readings
}

func TestBackfillSkipsStartsAndRestarts(t *testing.T) {
	first, second, both := containerRun("a", noon), containerRun("b", noon.Add(33*time.Minute)), containerRun("a", noon)
	both.Floats = append(both.Floats, second.Floats...)
	for name, series := range map[string][]promql.Series{"a series for each run": {first, second}, "one series": {both}} {
		server := httptest.NewServer(evaluating(series))
		t.Cleanup(server.Close)
		s, end := ask(t, Options{URL: server.URL}), noon.Add(time.Hour)
		if peak, n := cpuPeak(s.HistoryWithoutStartup(t.Context(), "tc-one", noon, end)); peak != 40 || n < 11 {
			t.Errorf("%s: %d readings with a peak of %.0fm, want at least 11 with 40m", name, n, peak)
		}
		if peak, _ := cpuPeak(s.History(t.Context(), "tc-one", noon, end)); peak < 900 {
			t.Errorf("%s: the whole history has a peak of %.0fm, want about 1000m", name, peak)
		}
	}
}

func TestReadingsHaveTheirWindow(t *testing.T) {
	server := httptest.NewServer(serve([]source.Reading{sourcetest.Of("tc-one", "etcd-0", 0, model.CPU, 5)}))
	defer server.Close()
	got := ask(t, Options{URL: server.URL, Window: 3 * time.Minute}).Read(t.Context(), []string{"tc-one"}).Readings
	if len(got) != 1 || got[0].Window != 3*time.Minute {
		t.Errorf("got %+v, want one reading with a window of 3m", got)
	}
}
