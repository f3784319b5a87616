package main

import (
	"fmt"
	"strings"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/trace"
)

// The aims for the trace sets.
const (
	maxAppliedOverRecommended = 1.15
	exceedPercentBelow        = 0.3
	maxMemoryAbovePercent     = 0.2
	gardenerChangesDivisor    = 4
)

// Names of the baselines.
const (
	defaultVPA  = "default-vpa"
	gardenerVPA = "gardener-vpa"
	tunedVPA    = "tuned-vpa"
)

const noRivals = "VPA is not replayed with -rivals=false"

// allRows returns the CPU rows of each trace set, then the rows across all trace sets, then those of the synthetic set.
// The synthetic rows have no targets, because their values depend on assumed rates of incidents.
func allRows(all []*measurement) (rows []bench.Row) {
	var traces []*measurement
	var generated []bench.Row
	for _, m := range all {
		if m.name == syntheticSet {
			generated = append(cpuRows(m), pooledRows(m.name+"_", []*measurement{m})...)
			continue
		}
		traces, rows = append(traces, m), append(rows, cpuRows(m)...)
	}
	if len(traces) > 0 {
		rows = append(rows, pooledRows("", traces)...)
	}
	for _, row := range generated {
		row.Aim, row.Holds = "-", nil
		rows = append(rows, row)
	}
	return rows
}

// unmeasured returns the rows without values, and with the reason.
func unmeasured(reason string, rows ...bench.Row) []bench.Row {
	for i, row := range rows {
		rows[i] = bench.Row{Metric: row.Metric, Unit: row.Unit, Aim: row.Aim, How: "not measured: " + reason}
	}
	return rows
}

func cpuRows(m *measurement) []bench.Row {
	ours, recommended := m.ours.cpu.Total(), m.recommended.Total()
	ratio := bench.AtMost(m.name+"_applied_over_recommended", "", ours.Requested/recommended.Requested, maxAppliedOverRecommended,
		fmt.Sprintf("requested core-hours over those of the recommendation; %d series", len(m.workloads)))
	exceed := bench.Plain(m.name+"_applied_exceed_percent", "%", ours.Exceed, "samples above the CPU request; mean of the series")
	exceed.Aim, exceed.Holds = fmt.Sprintf("< %g", exceedPercentBelow), new(ours.Exceed < exceedPercentBelow)
	if r := m.rivals; r != nil {
		exceed = exceed.Beside(defaultVPA, r.standard.cpu.Total().Exceed).Beside(gardenerVPA, r.gardener.cpu.Total().Exceed).
			Beside(tunedVPA, r.tuned.Exceed)
	}
	rows := append([]bench.Row{ratio, exceed}, costRows(m, ours)...)
	if m.missing != "" {
		return unmeasured(m.missing, rows...)
	}
	return rows
}

func costRows(m *measurement, ours trace.Result) []bench.Row {
	r := m.rivals
	if r == nil {
		r = &rivals{}
	}
	row := func(rival string, theirs trace.Result, how string) bench.Row {
		metric := m.name + "_cost_vs_" + strings.ReplaceAll(rival, "-", "_")
		return bench.Plain(metric, "", ours.Requested/theirs.Requested, "requested core-hours over those of VPA "+how)
	}
	tunedHow := "its cheapest setting with no more exceedance"
	if r.tuned.Exceed > ours.Exceed {
		tunedHow = "its lowest exceedance, which is above ours"
	}
	rows := []bench.Row{
		row(defaultVPA, r.standard.cpu.Total(), "with its defaults"),
		row(gardenerVPA, r.gardener.cpu.Total(), "with Gardener's settings"),
		row(tunedVPA, r.tuned, fmt.Sprintf("at %s: %s", r.tunedSettings, tunedHow)),
	}
	if m.rivals == nil {
		return unmeasured(noRivals, rows...)
	}
	return rows
}

// pool is the concatenation of the results on several sets. Memory is only included where it is not constant.
type pool struct {
	ours, standard, gardener scores
	disruptions              []disruptions
	sets, memorySets         []string
}

func newPool(all []*measurement) *pool {
	p := &pool{}
	for _, m := range all {
		if m.missing != "" {
			continue
		}
		add := func(to *scores, from scores) {
			to.cpu = append(to.cpu, from.cpu...)
			if m.hasMemory {
				to.memory = append(to.memory, from.memory...)
			}
		}
		add(&p.ours, m.ours)
		if m.rivals != nil {
			add(&p.standard, m.rivals.standard)
			add(&p.gardener, m.rivals.gardener)
		}
		p.disruptions, p.sets = append(p.disruptions, m.disruptions...), append(p.sets, m.name)
		if m.hasMemory {
			p.memorySets = append(p.memorySets, m.name)
		}
	}
	return p
}

func pooledRows(prefix string, all []*measurement) []bench.Row {
	p := newPool(all)
	d, sets := sumDisruptions(p.disruptions), strings.Join(p.sets, ", ")
	const how = "those that do not happen with mode.down: Off, of %d in all; %s"
	rows := append(p.memoryRows(prefix),
		bench.AtMost(prefix+"scale_down_restarts", "", float64(d.scaleDownRestarts), 0, fmt.Sprintf(how, d.restarts, sets)),
		bench.AtMost(prefix+"scale_down_oom_kills", "", float64(d.scaleDownKills), 0, fmt.Sprintf(how, d.kills, sets)),
		p.changesRow(prefix),
	)
	if len(p.sets) == 0 {
		return unmeasured(all[0].missing, rows...)
	}
	return rows
}

func (p *pool) memoryRows(prefix string) []bench.Row {
	row := bench.AtMost(prefix+"memory_above_request_percent", "%", p.ours.memory.Total().Exceed, maxMemoryAbovePercent,
		"samples above the memory request; mean of the series of "+strings.Join(p.memorySets, ", "))
	if len(p.memorySets) == 0 {
		return unmeasured("it needs the set google, with google-cpu/ and google-memory/ in TRACES", row)
	}
	if len(p.gardener.memory) > 0 {
		row = row.Beside(defaultVPA, p.standard.memory.Total().Exceed).Beside(gardenerVPA, p.gardener.memory.Total().Exceed)
	}
	return []bench.Row{row}
}

func (p *pool) changesRow(prefix string) bench.Row {
	ours := p.ours.cpu.Total().Changes
	row := bench.Plain(prefix+"changes_per_day", "1/d", ours, "resizes of any resource; mean of the series of "+strings.Join(p.sets, ", "))
	row.Aim = fmt.Sprintf("<= %s / %d", gardenerVPA, gardenerChangesDivisor)
	if len(p.gardener.cpu) == 0 {
		return row
	}
	theirs := p.gardener.cpu.Total().Changes
	row.Holds = new(ours <= theirs/gardenerChangesDivisor)
	return row.Beside(defaultVPA, p.standard.cpu.Total().Changes).Beside(gardenerVPA, theirs)
}
