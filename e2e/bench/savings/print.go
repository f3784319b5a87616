package main

import (
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/metapilot/metapilot/e2e/bench/savings/internal/placement"
	"github.com/metapilot/metapilot/e2e/bench/trace"
)

func newTable(out io.Writer) *tabwriter.Writer { return tabwriter.NewWriter(out, 0, 4, 2, ' ', 0) }

// printSeries prints Metapilot's result on each series of a set.
func printSeries(out io.Writer, m *measurement) {
	table := newTable(out)
	fmt.Fprintln(table, "SERIES\tAPPLIED/RECOMMENDED\tEXCEED %\tRECOMMENDED EXCEED %\tCHANGES/d\tRECOMMENDED CHANGES/d\t"+
		"MEMORY ABOVE %\tKILLS (SCALE-DOWN)\tRESTARTS (SCALE-DOWN)")
	for i, w := range m.workloads {
		ours, recommended, d := m.ours.cpu[i], m.recommended[i], m.disruptions[i]
		fmt.Fprintf(table, "%s\t%.3f\t%.3f\t%.3f\t%.2f\t%.2f\t%.3f\t%d (%d)\t%d (%d)\n",
			w.name, ours.Requested/recommended.Requested, ours.Exceed, recommended.Exceed, ours.Changes, recommended.Changes,
			m.ours.memory[i].Exceed, d.kills, d.scaleDownKills, d.restarts, d.scaleDownRestarts)
	}
	fmt.Fprintln(table)
	table.Flush()
}

// printSummary prints every autoscaler's totals on a set.
func printSummary(out io.Writer, m *measurement) {
	table, recommended := newTable(out), m.recommended.Total()
	fmt.Fprintf(table, "%s, %d series\tCORE-HOURS\t/ RECOMMENDED\tEXCEED %%\tCHANGES/d\tGiB-HOURS\tMEMORY ABOVE %%\n", m.name, len(m.workloads))
	line := func(name string, cpu trace.Result, memory trace.Results) {
		memoryCells := "-\t-"
		if total := memory.Total(); m.hasMemory && memory != nil {
			memoryCells = fmt.Sprintf("%.0f\t%.3f", total.Requested/(1<<30), total.Exceed)
		}
		fmt.Fprintf(table, "%s\t%.0f\t%.3f\t%.3f\t%.2f\t%s\n",
			name, cpu.Requested/1000, cpu.Requested/recommended.Requested, cpu.Exceed, cpu.Changes, memoryCells)
	}
	line("applied", m.ours.cpu.Total(), m.ours.memory)
	line("recommended", recommended, nil)
	if r := m.rivals; r != nil {
		line(defaultVPA, r.standard.cpu.Total(), r.standard.memory)
		line(gardenerVPA, r.gardener.cpu.Total(), r.gardener.memory)
		line(fmt.Sprintf("%s (%s)", tunedVPA, r.tunedSettings), r.tuned, nil)
	}
	fmt.Fprintln(table)
	table.Flush()
}

// printFleet prints every autoscaler's result on a fleet.
func printFleet(out io.Writer, f *fleetResults) {
	table := newTable(out)
	fmt.Fprintf(table, "%s, %d series, %d pods\tNODES\tOVERLOAD %% (WITH BURST)\tOUT OF MEMORY %%\tPENDING %%\t"+
		"MOVES/WEEK (RESIZE, RELIEF, SCALE-IN)\tBOUND BY (CPU, MEMORY, PODS, VOLUMES %%)\n", f.name, f.series, f.pods)
	line := func(name string, r *placement.Result) {
		fmt.Fprintf(table, "%s\t%.2f\t%.3f (%.3f)\t%.4f\t%.3f\t%.2f (%.2f, %.2f, %.2f)\t%s (%.0f, %.0f, %.0f, %.0f)\n",
			name, r.Nodes, r.OverloadPercent, r.OverloadWithBurstPercent, r.ExhaustedPercent, r.PendingPercent,
			r.Moves.Total(), r.Moves.Resize, r.Moves.Relief, r.Moves.ScaleIn, r.Bound(), 100*r.Requested[placement.CPU],
			100*r.Requested[placement.Memory], 100*r.Requested[placement.Pods], 100*r.Requested[placement.Volumes])
	}
	for e := range autoscalerCount {
		line(e.String(), &f.results[e])
	}
	if f.tuned != nil {
		line("VPA at "+f.tunedSettings.String(), f.tuned)
	}
	fmt.Fprintln(table)
	table.Flush()
}
