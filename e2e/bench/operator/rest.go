package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/internal/sleep"
)

// idleScrapeIntervals is the number of scrape intervals in the idle measurement. Each scrape costs the program CPU,
// so the number matches what Prometheus would do.
const idleScrapeIntervals = 10

type idleResult struct {
	programs          map[string]footprint
	machineMillicores float64
}

// footprint is what an idle program uses. rss and liveHeap are in bytes.
type footprint struct {
	rss, peakMiB, liveHeap, millicores float64
	goroutines, openFiles              float64
	reconcilesPerMinute                map[string]float64 // by controller
}

// measureIdle measures the programs while all tenants are Ready and nothing changes.
func (r *benchRun) measureIdle(ctx context.Context) (idleResult, error) {
	log.Printf("all tenants are Ready; settling for %s, then measuring at rest for %s", r.settle, r.idleWindow)
	measured := idleResult{programs: map[string]footprint{}}
	if err := sleep.For(ctx, r.settle); err != nil {
		return measured, err
	}
	began := time.Now()
	before, beforeErr := machineCPUSeconds()
	footprints := make([]footprint, len(r.programs))
	err := r.eachProgram(func(i int, p *program) (err error) {
		footprints[i], err = observe(ctx, p, r.idleWindow)
		return err
	})
	after, afterErr := machineCPUSeconds()
	if err := errors.Join(err, beforeErr, afterErr); err != nil {
		return measured, err
	}
	measured.machineMillicores = (after - before) / time.Since(began).Seconds() * 1000
	for i, p := range r.programs {
		measured.programs[p.name] = footprints[i]
	}
	log.Printf("at rest: %s", summarize(measured))
	if r.profiles == "" {
		return measured, nil
	}
	log.Printf("writing profiles")
	return measured, r.eachProgram(func(_ int, p *program) error { return p.writeProfiles(ctx, r.profiles, r.tenants) })
}

func (r *benchRun) eachProgram(do func(int, *program) error) error {
	var group errgroup.Group
	for i, p := range r.programs {
		group.Go(func() error { return do(i, p) })
	}
	return group.Wait()
}

func observe(ctx context.Context, p *program, window time.Duration) (footprint, error) {
	var samples []sample
	for i := range idleScrapeIntervals + 1 {
		if err := sleep.For(ctx, time.Duration(min(i, 1))*window/idleScrapeIntervals); err != nil { // no wait at first
			return footprint{}, err
		}
		s, err := p.sample(ctx)
		if err != nil {
			return footprint{}, err
		}
		samples = append(samples, s)
	}
	f := footprintOf(samples)
	var err error
	f.peakMiB, err = p.PeakMiB()
	return f, err
}

func footprintOf(samples []sample) footprint {
	median := func(of func(sample) float64) float64 {
		var values []float64
		for _, s := range samples {
			values = append(values, of(s))
		}
		return bench.Median(values)
	}
	first, last := samples[0], samples[len(samples)-1]
	window := last.at.Sub(first.at)
	f := footprint{
		rss: median(func(s sample) float64 { return s.rss }), liveHeap: median(func(s sample) float64 { return s.liveHeap }),
		goroutines: median(func(s sample) float64 { return s.goroutines }), openFiles: median(func(s sample) float64 { return s.openFiles }),
		millicores: (last.cpuSeconds - first.cpuSeconds) / window.Seconds() * 1000, reconcilesPerMinute: map[string]float64{},
	}
	for controller, total := range last.reconciles {
		f.reconcilesPerMinute[controller] = (total - first.reconciles[controller]) / window.Minutes()
	}
	return f
}

func (f footprint) totalReconcilesPerMinute() (total float64) {
	for _, rate := range f.reconcilesPerMinute {
		total += rate
	}
	return total
}

// summarize formats the main results for the progress log, so that they are not lost if a later step fails.
func summarize(r idleResult) (text string) {
	for _, name := range programNames {
		f := r.programs[name]
		text += fmt.Sprintf("\n  %s: RSS %.0f MiB, live heap %.0f MiB, %.0fm CPU, %.0f reconciles a minute",
			name, f.rss/mib, f.liveHeap/mib, f.millicores, f.totalReconcilesPerMinute())
	}
	return text
}
