package sidecar

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/kvass/wire"
)

// TestLeavingReportsTheSeries: by that a coordinator knows a target again whose job was edited meanwhile.
func TestLeavingReportsTheSeries(t *testing.T) {
	labels := map[string]string{"__address__": "a:1", "__scrape_interval__": "10s"}
	was, at, now := &assignment{Targets: map[wire.Key]*target{1: {Job: "a", Labels: labels, Lasting: 9}}}, targetID{job: "a", address: "a:1"}, time.Now()
	l := leavingTargets{}
	l.recordRemovals(map[targetID]wire.Key{at: 1}, was, &assignment{}, now)
	if told := l.appendTo(nil); len(told) != 1 || !told[0].Leaving || told[0].Key != 1 || told[0].Lasting != 9 || told[0].Series != wire.SeriesOf("a", labels) {
		t.Errorf("a target that was taken away is told as %+v", told)
	}
	if l.prune(map[targetID]activeTarget{at: {}}, now.Add(time.Second)); len(l) != 1 {
		t.Error("it is forgotten while the server shows it")
	}
	if l.prune(nil, now.Add(time.Second)); len(l) != 0 {
		t.Error("it is not forgotten when the server shows it no more")
	}
}
