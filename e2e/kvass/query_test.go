package kvass

import (
	"fmt"
	"maps"
	"math"
	"net/url"
	"testing"
	"time"

	"github.com/prometheus/common/model"
)

// endpoint is the address of a Prometheus query API.
type endpoint string

// query returns the values of an instant query by series.
func (e endpoint) query(t *testing.T, expr string) (map[string]float64, error) {
	var response struct {
		Data     struct{ Result model.Vector }
		Warnings []string
	}
	if err := get(t, "http://"+string(e)+"/api/v1/query?query="+url.QueryEscape(expr), &response); err != nil {
		return nil, err
	}
	if len(response.Warnings) > 0 {
		return nil, fmt.Errorf("%s: %q", expr, response.Warnings)
	}
	values := map[string]float64{}
	for _, sample := range response.Data.Result {
		values[sample.Metric.String()] = float64(sample.Value)
	}
	return values, nil
}

// history returns the value of an aggregation for each second. It is 0 where there is none.
func (e endpoint) history(t *testing.T, expr string, from, to time.Time) []float64 {
	t.Helper()
	var response struct{ Data struct{ Result model.Matrix } }
	address := fmt.Sprintf("http://%s/api/v1/query_range?step=1&start=%d&end=%d&query=%s", e, from.Unix(), to.Unix(), url.QueryEscape(expr))
	if err := get(t, address, &response); err != nil {
		t.Fatal(err)
	}
	values := make([]float64, to.Unix()-from.Unix()+1)
	for _, stream := range response.Data.Result {
		for _, point := range stream.Values {
			values[point.Timestamp.Unix()-from.Unix()] = float64(point.Value)
		}
	}
	return values
}

// agrees fails unless both endpoints return the same series and values, and at least one.
func (e endpoint) agrees(t *testing.T, reference endpoint, expr string) error {
	want, err := reference.query(t, expr)
	if err != nil {
		return err
	}
	got, err := e.query(t, expr)
	if err == nil && (len(want) == 0 || !maps.Equal(got, want)) {
		err = fmt.Errorf("%s is %v, but %v without shards", expr, got, want)
	}
	return err
}

type activeAlert struct {
	Labels, Annotations map[string]string
	State               string
	ActiveAt            time.Time
}

// alerts returns the firing alerts by their labels and annotations, with the time at which each became active.
func (e endpoint) alerts(t *testing.T) (map[string]int64, error) {
	var response struct {
		Data struct{ Alerts []activeAlert }
	}
	err := get(t, "http://"+string(e)+"/api/v1/alerts", &response)
	firing := map[string]int64{}
	for _, a := range response.Data.Alerts {
		if a.State == "firing" {
			delete(a.Labels, "ruler_replica") // The ruler drops it when it sends the alert.
			firing[fmt.Sprint(a.Labels, a.Annotations)] = a.ActiveAt.UnixMilli()
		}
	}
	return firing, err
}

// deviation summarizes the relative errors of a value that was sampled every second.
type deviation struct {
	lowest, highest float64
	seconds         int // with an error of 0.1% or more
}

func (d *deviation) add(got, want float64) {
	relative := got/want - 1
	d.lowest, d.highest = min(d.lowest, relative), max(d.highest, relative)
	if math.Abs(relative) >= 0.001 {
		d.seconds++
	}
}

func (d *deviation) String() string {
	return fmt.Sprintf("%+.1f%% to %+.1f%%, for %d s", 100*d.lowest, 100*d.highest, d.seconds)
}
