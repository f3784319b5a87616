package plan

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// Defaults returns the built-in policy, which docs/reference/defaults.md explains. Package policy merges the users'
// settings over it.
func Defaults() model.Policy {
	return model.Policy{
		Up: model.Auto, Down: model.DryRun, OOM: true, Probe: true, Estimate: true,
		CPU:         model.Utilization{Enabled: true, For: time.Minute},
		Memory:      model.Utilization{Enabled: true, Above: 85, For: time.Minute, Projection: 15 * time.Minute},
		Throttling:  model.Utilization{Enabled: true, Above: 10, For: time.Minute},
		Pressure:    model.PressurePolicy{Enabled: true, Above: 90, Factor: 200},
		FollowBelow: 85, FollowWindow: 5 * time.Minute, ListRoom: 400,
		BySize: true, Profile: true, DownWindow: 12 * time.Hour, CPUWindow: 2 * time.Hour,
		History: 24 * time.Hour, DownStep: 25, Watch: time.Hour,
		Factors: []int64{150, 300, 400}, RepeatWithin: 30 * time.Minute,
		CPUTarget: 60, MemoryTarget: 70, MaxStep: 200, Tolerance: 10,
		UpCooldown: time.Minute, DownCooldown: 6 * time.Hour, BoostCooldown: time.Minute,
		EarlyCheck: 15 * time.Minute, LateCheck: 24 * time.Hour, QuietBeforeDebts: 15 * time.Minute,
		ListStorms: model.DryRun, RuleDuration: 30 * time.Minute,
		Causes: true, FleetMoves: 5, FleetWithin: 10 * time.Minute,
	}
}
