package discovery

import (
	"fmt"
	"testing"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/discovery/targetgroup"
)

// BenchmarkSentAgain: a file of 100,000 targets is sent again because another one in its folder has changed.
func BenchmarkSentAgain(b *testing.B) {
	sent := func() []*targetgroup.Group {
		groups := make([]*targetgroup.Group, 10_000)
		for i := range groups {
			groups[i] = &targetgroup.Group{Source: fmt.Sprint(i), Labels: model.LabelSet{"tenant": model.LabelValue(fmt.Sprint(i)), "container": "main"}}
			for n := range 10 {
				groups[i].Targets = append(groups[i].Targets, model.LabelSet{"__address__": model.LabelValue(fmt.Sprintf("10.%d.%d.%d:80", i/250, i%250, n))})
			}
		}
		return groups
	}
	w := newWorld(0)
	w.job.update(w.reader, sent())
	for b.Loop() {
		b.StopTimer()
		again := sent()
		b.StartTimer()
		w.job.update(w.reader, again)
	}
}
