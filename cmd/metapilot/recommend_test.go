package main

import (
	"slices"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/estimator"
	learned "github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

var monday = time.Date(2026, 11, 30, 0, 0, 0, 0, time.UTC)

func weekHeader() *snapshot.Header {
	return &snapshot.Header{From: monday, To: monday.Add(7 * 24 * time.Hour), StepSeconds: 300, AdviceSeconds: 1800}
}

// A week of one container, as snapshots have it.
func BenchmarkAdvise(b *testing.B) {
	h := weekHeader()
	cpu, memory := make([]int32, h.Steps()), make([]int32, h.Steps())
	for i := range cpu {
		cpu[i], memory[i] = int32(100+i%288), int32(300+i%288)
	}
	for _, name := range estimator.Names() {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				recommender{}.Advise(h, "etcd", &v1alpha1.WorkloadProfileSpec{}, name, cpu, memory)
			}
		})
	}
}

func TestLongStepsKeepShortPeaks(t *testing.T) {
	c := learned.NewContainer()
	for i := range 14 {
		at, used := monday.Add(time.Duration(i)*learned.Slot), 128.0
		if i == 3 {
			used = 1024
		}
		c.Add(at, learned.Memory, learned.Sample{Replica: "x", At: at, Amount: used * mi})
	}
	got := usageOf(&snapshot.Header{From: monday, To: monday.Add(time.Hour), StepSeconds: 1800}, c.Usage(learned.Memory), mi)
	if got[0] < 1024 || slices.Max(got[1:]) > 140 {
		t.Errorf("the half hours used %v MiB, want about 1024 and 128", got)
	}
}
