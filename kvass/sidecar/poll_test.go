package sidecar

import (
	"testing"

	"github.com/metapilot/metapilot/kvass/wire"
)

// TestStatusesReportTheSeries: by them a coordinator that has just begun knows a target whose job was edited.
func TestStatusesReportTheSeries(t *testing.T) {
	h := &assignment{Targets: map[wire.Key]*target{7: {Job: "a", Labels: map[string]string{"__address__": "a:80", "__scrape_interval__": "30s"}, Lasting: 9}}}
	want := wire.SeriesOf("a", map[string]string{"__address__": "a:80", "__scrape_interval__": "5s"})
	if got := new(serverSnapshot).statuses(h, nil); len(got) != 1 || got[0].Series != want || got[0].Lasting != 9 || got[0].Job != "a" {
		t.Errorf("got %+v, want job a, the key 9 that it was told, and the series %v", got, want)
	}
}
