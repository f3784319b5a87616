package plan

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// Defaults returns the built-in policy, which docs/reference/defaults.md explains. Package policy merges the users'
// settings over it. Plain numbers are percentages, except FleetMoves. The comments name the sections of the API.
func Defaults() model.Policy {
	return model.Policy{
		Up: model.Auto, Down: model.DryRun, // mode
		OOM: true, Probe: true, // sources, as are the four scale-up thresholds below
		CPU:        model.Utilization{Enabled: true, For: time.Minute},
		Memory:     model.Utilization{Enabled: true, Above: 85, For: time.Minute, Projection: 15 * time.Minute},
		Throttling: model.Utilization{Enabled: true, Above: 10, For: time.Minute},
		Pressure:   model.PressurePolicy{Enabled: true, Above: 90, Factor: 200},

		Factors: []int64{150, 300, 400}, RepeatWithin: 30 * time.Minute, // estimators.oom: growth after repeated kills
		Estimate: true, CPUTarget: 60, MemoryTarget: 70, MaxStep: 200, // estimators.utilization
		Profile: true, BySize: true, // estimators.profile and estimators.size
		DownWindow: 12 * time.Hour, CPUWindow: 2 * time.Hour, // scaleDown: stabilization windows
		History: 24 * time.Hour, DownStep: 25, Watch: time.Hour, // scaleDown: required history, step, rollback period
		FollowBelow: 85, FollowWindow: 5 * time.Minute, ListRoom: 400, // follow; ListRoom is memory headroom for LISTs
		UpCooldown: time.Minute, DownCooldown: 6 * time.Hour, BoostCooldown: time.Minute,
		EarlyCheck: 15 * time.Minute, LateCheck: 24 * time.Hour, // outcome: when the effect of a change is checked
		Tolerance: 10, Causes: true, // tolerancePercent, and causes: root-cause diagnosis
		ListStorms: model.DryRun, RuleDuration: 30 * time.Minute, // listStorms: gateway rules against floods of LISTs
		FleetMoves: 5, FleetWithin: 10 * time.Minute, // fleet.moves: the budget of changes that replace pods
		QuietBeforeDebts: 15 * time.Minute, // restarts.quietFor: the cooldown before a restart that updates GOMEMLIMIT
	}
}
