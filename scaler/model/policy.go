package model

import "time"

// Mode selects whether decisions are made and applied.
type Mode string

// Modes.
const (
	Off    Mode = "Off"
	DryRun Mode = "DryRun"
	Auto   Mode = "Auto"
)

// Policy is the effective configuration of one component. The comments name the API fields, which
// docs/reference/defaults.md explains.
type Policy struct {
	Up, Down    Mode
	Paused      string // pause.reason; empty if there is no pause
	PausedUntil time.Time

	OOM, Probe              bool // sources.oom.enabled, sources.probe.enabled
	CPU, Memory, Throttling Utilization
	Pressure                PressurePolicy

	Factors                 []int64       // estimators.oom.factorsPercent
	RepeatWithin            time.Duration // estimators.oom.repeatWithin
	Estimate                bool          // estimators.utilization.enabled
	CPUTarget, MemoryTarget int64         // estimators.utilization.cpuTargetPercent and memoryTargetPercent
	MaxStep                 int64         // estimators.utilization.maxStepPercent
	Profile                 bool          // estimators.profile.enabled
	TargetExceedance        string        // estimators.profile.targetExceedance, such as 0.25%; may be empty
	BySize                  bool          // estimators.size.enabled

	Below      int64         // scaleDown.belowPercent; if zero, estimator.ScaleDownRuleFor chooses it
	DownWindow time.Duration // scaleDown.window
	CPUWindow  time.Duration // shorter default window for a CPU request that changes in place; may be zero
	History    time.Duration // scaleDown.history
	DownStep   int64         // scaleDown.maxStepPercent
	Watch      time.Duration // scaleDown.watch: how long a scale-down can be rolled back

	Follow       bool          // follow.enabled: requests track the daily load
	FollowBelow  int64         // follow.belowPercent
	FollowWindow time.Duration // follow.window
	ListRoom     int64         // follow.listRoomPercent: memory headroom for LIST requests

	UpCooldown, DownCooldown, BoostCooldown time.Duration

	Min, Max              Amounts // bounds
	Replicas              ReplicaRange
	Tolerance             int64         // tolerancePercent
	EarlyCheck, LateCheck time.Duration // outcome.early, outcome.late
	QuietBeforeDebts      time.Duration // restarts.quietFor: the cooldown before a restart
	Causes                bool          // causes.enabled
	ListStorms            Mode          // listStorms.mode
	RuleDuration          time.Duration // listStorms.ruleDuration

	FleetMoves, GroupMoves   int           // disruption budgets of the fleet and of the component's group
	FleetWithin, GroupWithin time.Duration // their windows; GroupWithin is zero if there are no groups
}

// IsPaused reports whether a pause is in effect.
func (p *Policy) IsPaused(now time.Time) bool {
	return p.Paused != "" && (p.PausedUntil.IsZero() || now.Before(p.PausedUntil))
}

// ReplicaRange is the range of an autoscaled replica count. The zero value disables replica autoscaling.
type ReplicaRange struct{ Min, Max int64 }

// Utilization is a threshold that triggers a scale-up.
type Utilization struct {
	Enabled    bool
	Above      int64         // percent; zero for CPU makes it depend on evidence of contention
	For        time.Duration // how long it must be exceeded
	Projection time.Duration // growth that would reach the limit within this time also triggers; zero disables that
}
