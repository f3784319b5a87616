package discovery

import (
	"slices"
	"testing"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/discovery/targetgroup"

	"github.com/metapilot/metapilot/kvass/wire"
)

// TestSeriesStayWhenTheJobIsEdited, and targets that differ in their own path, scheme or params alone are never taken for one another.
func TestSeriesStayWhenTheJobIsEdited(t *testing.T) {
	group := &targetgroup.Group{Labels: model.LabelSet{"__address__": "10.0.0.1:80"}, Targets: []model.LabelSet{
		{}, {"__metrics_path__": "/own"}, {"__scheme__": "https"}, {"__param_target": "a"}, {"__param_target": "b"}, {"__param_module": "icmp"},
	}}
	read := func(edit func(*config.ScrapeConfig)) (keys, series []wire.Key) {
		job := &config.ScrapeConfig{
			JobName: "a", MetricsPath: "/metrics", Scheme: "http", ScrapeInterval: 10e9, ScrapeTimeout: 10e9, Params: map[string][]string{"module": {"http"}},
		}
		edit(job)
		targets, errs := newRelabeler().relabel(job, group)
		if len(errs) > 0 {
			t.Fatal(errs)
		}
		for i := range targets {
			keys, series = append(keys, targets[i].Key), append(series, targets[i].Series)
		}
		return keys, series
	}
	keys, series := read(func(*config.ScrapeConfig) {})
	if different := slices.Compact(slices.Sorted(slices.Values(series))); len(different) != len(group.Targets) {
		t.Errorf("%d targets have %d different series", len(group.Targets), len(different))
	}
	for name, edit := range map[string]func(*config.ScrapeConfig){
		"interval":       func(c *config.ScrapeConfig) { c.ScrapeInterval = 30e9 },
		"path":           func(c *config.ScrapeConfig) { c.MetricsPath = "/other" },
		"scheme":         func(c *config.ScrapeConfig) { c.Scheme = "ftp" },
		"param":          func(c *config.ScrapeConfig) { c.Params = map[string][]string{"module": {"tcp"}} },
		"one more param": func(c *config.ScrapeConfig) { c.Params = map[string][]string{"module": {"http"}, "debug": {"true"}} },
		"no params":      func(c *config.ScrapeConfig) { c.Params = nil },
	} {
		if k, s := read(edit); k[0] == keys[0] || !slices.Equal(s, series) {
			t.Errorf("%s: the key was %v and is %v, the series were %v and are %v", name, keys[0], k[0], series, s)
		}
	}
}
