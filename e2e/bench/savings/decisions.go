package main

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/replay"
)

// printDecisions replays the named series, with or without the prefix of its set, and prints every decision that would
// get a ScalingRecord.
func printDecisions(out io.Writer, sets []*set, name string) error {
	w := findWorkload(sets, strings.TrimSuffix(name, ".csv"))
	if w == nil {
		return fmt.Errorf("-decisions: the selected sets have no series %q; -v prints the names", name)
	}
	table := newTable(out)
	fmt.Fprintln(table, "TIME\tDAY\tDECISION\tCPU REQUEST\tMEMORY REQUEST\tMEMORY LIMIT\tUSAGE\tRECOMMENDED\tREASON")
	replayOurs(w, v1alpha1.ModeAuto, func(now time.Time, p *model.Plan, need replay.Demand, profile *model.Profile) {
		fmt.Fprintf(table, "%s\t%.2f\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n",
			now.Format(time.DateTime), max(0, now.Sub(w.cpu.Points[0].At).Hours()/24), p.Decision,
			formatChange(model.CPU, p.From.Requests, p.To.Requests),
			formatChange(model.Memory, p.From.Requests, p.To.Requests),
			formatChange(model.Memory, p.From.Limits, p.To.Limits),
			formatAmounts(need.CPU, need.Memory), formatAmounts(profile.CPU.Target, profile.Memory.Target), p.Reason)
	})
	return table.Flush()
}

func findWorkload(sets []*set, name string) *workload {
	for _, s := range sets {
		for i := range s.workloads {
			if w := &s.workloads[i]; w.name == name || w.name == s.name+"/"+name {
				return w
			}
		}
	}
	return nil
}

func formatChange(r model.Resource, from, to model.Amounts) string {
	if from.Of(r) == to.Of(r) {
		return model.FormatAmount(r, to.Of(r))
	}
	return model.FormatAmount(r, from.Of(r)) + " -> " + model.FormatAmount(r, to.Of(r))
}

func formatAmounts(cpu, memory int64) string {
	return model.FormatAmount(model.CPU, cpu) + " " + model.FormatAmount(model.Memory, memory)
}
