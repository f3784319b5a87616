package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
	"github.com/metapilot/metapilot/recommender/estimator"
)

var errNoTraces = errors.New("-traces names no folder: give one that holds nab/*.csv and crane/*.csv")

// Names of the baselines.
const (
	vpaDefault = "vpa"
	vpaTuned   = "vpa-tuned"
)

// generatedSeries is the size of each generated set.
const generatedSeries = 24

func measure(o options) error {
	traces, err := readTraces(o.traces)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(o.out, 0o755); err != nil {
		return err
	}
	var rows []bench.Row
	candidates := replayCandidates(traces)
	for i, d := range traces {
		rows = append(rows, withOtherAlgorithms(d, autoRows(d, o.each))...)
		rows = append(rows, accuracyRows(d.name+"_held_out", d, heldOut(traces, candidates, i))...)
		if err := drawFrontier(o, d); err != nil {
			return err
		}
	}
	rows = append(rows, autoRows(newDataset("bursty", trace.Bursty(o.seed, generatedSeries)), o.each)...)
	rows = append(rows, autoRows(newDataset("shifts", trace.LevelShifts(o.seed, generatedSeries)), o.each)...)
	rows = append(rows, syntheticRows(o.seed)...)
	fmt.Printf("default settings:       %+v\n", estimator.DefaultSettings())
	fmt.Printf("selected on all traces: %+v\n", selectCandidate(traces, candidates, trace.NoSeries, trace.NoSeries).settings)
	fmt.Printf("seed %d\n", o.seed)
	return bench.Write(os.Stdout, o.out, "recommender", rows)
}

func readTraces(folder string) (sets []*dataset, err error) {
	if folder == "" {
		return nil, errNoTraces
	}
	for _, name := range []string{"nab", "crane"} {
		all, err := trace.Read(filepath.Join(folder, name))
		if err != nil {
			return nil, err
		}
		for _, s := range all {
			if span := s.Span(); span <= warmUp {
				return nil, fmt.Errorf("%s/%s covers %s, which is not longer than the warm-up of %s", name, s.Name, span, warmUp)
			}
		}
		sets = append(sets, newDataset(name, all))
	}
	return sets, nil
}

// autoRows measures the "auto" algorithm with its default settings.
func autoRows(d *dataset, printEach bool) []bench.Row {
	all := d.replay(auto)
	if printEach {
		for i, r := range all {
			fmt.Printf("%-34s slack %5.1f%%  exceed %5.2f%%  changes %5.2f a day\n", d.series[i].Name, r.Slack(), r.Exceed, r.Changes)
		}
	}
	return accuracyRows(d.name, d, all)
}

// accuracyRows compares results with default and tuned VPA. The rows are exceedance, slack, changes and cost.
func accuracyRows(prefix string, d *dataset, all trace.Results) []bench.Row {
	ours, standard := all.Total(), d.vpa.Results(vpa.Default).Total()
	setting, tuned := d.vpa.Tuned(ours.Exceed, trace.NoSeries)
	how := fmt.Sprintf("requested core-hours over those of VPA at %s, its cheapest setting with no more exceedance", setting)
	if tuned.Exceed > ours.Exceed {
		how = fmt.Sprintf("requested core-hours over those of VPA at %s; no setting of it has as little exceedance", setting)
	}
	return []bench.Row{
		bench.AtMost(prefix+"_exceed_percent", "%", ours.Exceed, maxExceedPercent, "samples above the request; mean of the series").
			Beside(vpaDefault, standard.Exceed).Beside(vpaTuned, tuned.Exceed),
		bench.Plain(prefix+"_slack_percent", "%", ours.Slack(), "1 - used core-hours / requested core-hours").
			Beside(vpaDefault, standard.Slack()).Beside(vpaTuned, tuned.Slack()),
		bench.AtMost(prefix+"_changes_per_day", "1/d", ours.Changes, standard.Changes, "applied when above 10 %").
			Beside(vpaDefault, standard.Changes).Beside(vpaTuned, tuned.Changes),
		bench.AtMost(prefix+"_cost_vs_tuned_vpa", "", ours.Requested/tuned.Requested, maxCostRatio, how).
			Beside(vpaDefault, standard.Requested/tuned.Requested).Beside(vpaTuned, 1),
	}
}

// withOtherAlgorithms adds the exceedance, slack and changes of the fixed algorithms to the rows of accuracyRows.
func withOtherAlgorithms(d *dataset, rows []bench.Row) []bench.Row {
	for _, a := range estimator.All {
		r := d.replay(func() recommender { return newMetapilot(a.Name) }).Total()
		for i, value := range []float64{r.Exceed, r.Slack(), r.Changes} {
			rows[i] = rows[i].Beside("our-"+a.Name, value)
		}
	}
	return rows
}
