package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// said is what one layer says of a component.
type said struct {
	mode *v1alpha1.ComponentMode // nil for nothing
	*v1alpha1.ComponentPolicy
}

// field is one value of a policy, by its name in the API.
type field struct {
	name string
	take func(*model.Policy, *said) bool // puts what is said into the policy, and tells whether anything is
	show func(*model.Policy) string
}

// fields are all that layers can say of a component, in the order of the API. A test compares them with it.
var fields = []field{
	mode("mode.up", func(m *v1alpha1.ComponentMode) v1alpha1.ModeType { return m.Up }, func(p *model.Policy) *model.Mode { return &p.Up }),
	mode("mode.down", func(m *v1alpha1.ComponentMode) v1alpha1.ModeType { return m.Down }, func(p *model.Policy) *model.Mode { return &p.Down }),

	flag("sources.oom.enabled", func(s *said) *bool { return s.Sources.OOM.Enabled }, func(p *model.Policy) *bool { return &p.OOM }),
	flag("sources.cpu.enabled", func(s *said) *bool { return s.Sources.CPU.Enabled }, func(p *model.Policy) *bool { return &p.CPU.Enabled }),
	percent(cpuAbove, func(s *said) *v1alpha1.Percent { return s.Sources.CPU.AbovePercent }, func(p *model.Policy) *int64 { return &p.CPU.Above }),
	span("sources.cpu.for", func(s *said) *metav1.Duration { return s.Sources.CPU.For }, func(p *model.Policy) *time.Duration { return &p.CPU.For }),
	flag("sources.memory.enabled", func(s *said) *bool { return s.Sources.Memory.Enabled }, func(p *model.Policy) *bool { return &p.Memory.Enabled }),
	percent(memoryAbove, func(s *said) *v1alpha1.Percent { return s.Sources.Memory.AbovePercent }, func(p *model.Policy) *int64 { return &p.Memory.Above }),
	span("sources.memory.for", func(s *said) *metav1.Duration { return s.Sources.Memory.For }, func(p *model.Policy) *time.Duration { return &p.Memory.For }),
	span("sources.memory.projection", func(s *said) *metav1.Duration { return s.Sources.Memory.Projection }, func(p *model.Policy) *time.Duration { return &p.Memory.Projection }),
	flag("sources.throttling.enabled", func(s *said) *bool { return s.Sources.Throttling.Enabled }, func(p *model.Policy) *bool { return &p.Throttling.Enabled }),
	percent("sources.throttling.abovePercent", func(s *said) *v1alpha1.Percent { return s.Sources.Throttling.AbovePercent }, func(p *model.Policy) *int64 { return &p.Throttling.Above }),
	span("sources.throttling.for", func(s *said) *metav1.Duration { return s.Sources.Throttling.For }, func(p *model.Policy) *time.Duration { return &p.Throttling.For }),
	flag("sources.probe.enabled", func(s *said) *bool { return s.Sources.Probe.Enabled }, func(p *model.Policy) *bool { return &p.Probe }),
	flag("sources.pressure.enabled", func(s *said) *bool { return s.Sources.Pressure.Enabled }, func(p *model.Policy) *bool { return &p.Pressure.Enabled }),
	percent("sources.pressure.abovePercent", func(s *said) *v1alpha1.Percent { return s.Sources.Pressure.AbovePercent }, func(p *model.Policy) *int64 { return &p.Pressure.Above }),
	percent("sources.pressure.factorPercent", func(s *said) *v1alpha1.Percent { return s.Sources.Pressure.FactorPercent }, func(p *model.Policy) *int64 { return &p.Pressure.Factor }),

	{"estimators.oom.factorsPercent", takeFactors, func(p *model.Policy) string {
		return strings.Trim(strings.ReplaceAll(fmt.Sprint(p.Factors), " ", ", "), "[]")
	}},
	span("estimators.oom.repeatWithin", func(s *said) *metav1.Duration { return s.Estimators.OOM.RepeatWithin }, func(p *model.Policy) *time.Duration { return &p.RepeatWithin }),
	flag("estimators.utilization.enabled", func(s *said) *bool { return s.Estimators.Utilization.Enabled }, func(p *model.Policy) *bool { return &p.Estimate }),
	percent(cpuTarget, func(s *said) *v1alpha1.Percent { return s.Estimators.Utilization.CPUTargetPercent }, func(p *model.Policy) *int64 { return &p.CPUTarget }),
	percent(memoryTarget, func(s *said) *v1alpha1.Percent { return s.Estimators.Utilization.MemoryTargetPercent }, func(p *model.Policy) *int64 { return &p.MemoryTarget }),
	percent("estimators.utilization.maxStepPercent", func(s *said) *v1alpha1.Percent { return s.Estimators.Utilization.MaxStepPercent }, func(p *model.Policy) *int64 { return &p.MaxStep }),
	flag("estimators.profile.enabled", func(s *said) *bool { return s.Estimators.Profile.Enabled }, func(p *model.Policy) *bool { return &p.Profile }),
	{"estimators.profile.targetExceedance", takeTargetExceedance, func(p *model.Policy) string { return cmp.Or(p.TargetExceedance, unset) }},
	flag("estimators.size.enabled", func(s *said) *bool { return s.Estimators.Size.Enabled }, func(p *model.Policy) *bool { return &p.BySize }),

	bound(minCPU, model.CPU, func(s *said) v1alpha1.Quantities { return v1alpha1.Quantities(s.Bounds.Min) }, func(p *model.Policy) *model.Amounts { return &p.Min }),
	bound(minMemory, model.Memory, func(s *said) v1alpha1.Quantities { return v1alpha1.Quantities(s.Bounds.Min) }, func(p *model.Policy) *model.Amounts { return &p.Min }),
	bound(maxCPU, model.CPU, func(s *said) v1alpha1.Quantities { return v1alpha1.Quantities(s.Bounds.Max) }, func(p *model.Policy) *model.Amounts { return &p.Max }),
	bound(maxMemory, model.Memory, func(s *said) v1alpha1.Quantities { return v1alpha1.Quantities(s.Bounds.Max) }, func(p *model.Policy) *model.Amounts { return &p.Max }),

	{"replicas", takeReplicas, func(p *model.Policy) string {
		if p.Replicas == (model.Count{}) {
			return "not autoscaled"
		}
		return fmt.Sprintf("%d to %d", p.Replicas.Min, p.Replicas.Max)
	}},
	span("cooldown.up", func(s *said) *metav1.Duration { return s.Cooldown.Up }, func(p *model.Policy) *time.Duration { return &p.UpCooldown }),
	span("cooldown.down", func(s *said) *metav1.Duration { return s.Cooldown.Down }, func(p *model.Policy) *time.Duration { return &p.DownCooldown }),
	span("cooldown.boost", func(s *said) *metav1.Duration { return s.Cooldown.Boost }, func(p *model.Policy) *time.Duration { return &p.BoostCooldown }),
	percent(below, func(s *said) *v1alpha1.Percent { return s.ScaleDown.BelowPercent }, func(p *model.Policy) *int64 { return &p.Below }),
	{"scaleDown.window", takeWindow, showWindow},
	percent(downStep, func(s *said) *v1alpha1.Percent { return s.ScaleDown.MaxStepPercent }, func(p *model.Policy) *int64 { return &p.DownStep }),
	span("scaleDown.history", func(s *said) *metav1.Duration { return s.ScaleDown.History }, func(p *model.Policy) *time.Duration { return &p.History }),
	span("scaleDown.watch", func(s *said) *metav1.Duration { return s.ScaleDown.Watch }, func(p *model.Policy) *time.Duration { return &p.Watch }),
	flag("follow.enabled", func(s *said) *bool { return s.Follow.Enabled }, func(p *model.Policy) *bool { return &p.Follow }),
	percent("follow.belowPercent", func(s *said) *v1alpha1.Percent { return s.Follow.BelowPercent }, func(p *model.Policy) *int64 { return &p.FollowBelow }),
	span("follow.window", func(s *said) *metav1.Duration { return s.Follow.Window }, func(p *model.Policy) *time.Duration { return &p.FollowWindow }),
	percent("follow.listRoomPercent", func(s *said) *v1alpha1.Percent { return s.Follow.ListRoomPercent }, func(p *model.Policy) *int64 { return &p.ListRoom }),
	percent("tolerancePercent", func(s *said) *v1alpha1.Percent { return s.TolerancePercent }, func(p *model.Policy) *int64 { return &p.Tolerance }),
	span("outcome.early", func(s *said) *metav1.Duration { return s.Outcome.Early }, func(p *model.Policy) *time.Duration { return &p.EarlyCheck }),
	span("outcome.late", func(s *said) *metav1.Duration { return s.Outcome.Late }, func(p *model.Policy) *time.Duration { return &p.LateCheck }),
	flag("causes.enabled", func(s *said) *bool { return s.Causes.Enabled }, func(p *model.Policy) *bool { return &p.Causes }),
	{"listStorms.mode", takeListStormsMode, func(p *model.Policy) string { return string(p.ListStorms) }},
	span("listStorms.ruleDuration", ruleDuration, func(p *model.Policy) *time.Duration { return &p.RuleDuration }),
	span("restarts.quietFor", func(s *said) *metav1.Duration { return s.Restarts.QuietFor }, func(p *model.Policy) *time.Duration { return &p.QuietBeforeDebts }),
}

// Fields that contradictions are looked for in.
const (
	cpuAbove, memoryAbove   = "sources.cpu.abovePercent", "sources.memory.abovePercent"
	cpuTarget, memoryTarget = "estimators.utilization.cpuTargetPercent", "estimators.utilization.memoryTargetPercent"
	minCPU, minMemory       = "bounds.min.cpu", "bounds.min.memory"
	maxCPU, maxMemory       = "bounds.max.cpu", "bounds.max.memory"
	below, downStep         = "scaleDown.belowPercent", "scaleDown.maxStepPercent"
)

// unset is shown for a field whose default is not a single value.
const unset = "unset"

// indexOf a field by its name.
func indexOf(name string) int {
	return slices.IndexFunc(fields, func(f field) bool { return f.name == name })
}

func mode(name string, from func(*v1alpha1.ComponentMode) v1alpha1.ModeType, into func(*model.Policy) *model.Mode) field {
	return field{name, func(p *model.Policy, s *said) bool {
		if s.mode == nil || from(s.mode) == "" {
			return false
		}
		*into(p) = model.Mode(from(s.mode))
		return true
	}, func(p *model.Policy) string { return string(*into(p)) }}
}

func flag(name string, from func(*said) *bool, into func(*model.Policy) *bool) field {
	return field{name, func(p *model.Policy, s *said) bool {
		v := from(s)
		if v != nil {
			*into(p) = *v
		}
		return v != nil
	}, func(p *model.Policy) string { return fmt.Sprint(*into(p)) }}
}

func percent(name string, from func(*said) *v1alpha1.Percent, into func(*model.Policy) *int64) field {
	return field{name, func(p *model.Policy, s *said) bool {
		v := from(s)
		if v != nil {
			*into(p) = int64(*v)
		}
		return v != nil
	}, func(p *model.Policy) string {
		if *into(p) == 0 {
			return unset
		}
		return fmt.Sprint(*into(p))
	}}
}

func span(name string, from func(*said) *metav1.Duration, into func(*model.Policy) *time.Duration) field {
	return field{name, func(p *model.Policy, s *said) bool {
		v := from(s)
		if v != nil {
			*into(p) = v.Duration
		}
		return v != nil
	}, func(p *model.Policy) string { return Short(*into(p)) }}
}

func bound(name string, r model.Resource, from func(*said) v1alpha1.Quantities, into func(*model.Policy) *model.Amounts) field {
	return field{name, func(p *model.Policy, s *said) bool {
		v := from(s)
		switch {
		case r == model.CPU && v.CPU != nil:
			into(p).CPU = v.CPU.MilliValue()
		case r == model.Memory && v.Memory != nil:
			into(p).Memory = v.Memory.Value()
		default:
			return false
		}
		return true
	}, func(p *model.Policy) string {
		if into(p).Of(r) == 0 {
			return "none"
		}
		return model.Short(r, into(p).Of(r))
	}}
}

func takeFactors(p *model.Policy, s *said) bool {
	all := s.Estimators.OOM.FactorsPercent
	if len(all) == 0 {
		return false
	}
	p.Factors = make([]int64, len(all))
	for i, f := range all {
		p.Factors[i] = int64(f)
	}
	return true
}

func takeTargetExceedance(p *model.Policy, s *said) bool {
	p.TargetExceedance = cmp.Or(s.Estimators.Profile.TargetExceedance, p.TargetExceedance)
	return s.Estimators.Profile.TargetExceedance != ""
}

// takeWindow applies a window to all resources, also to the one with a shorter default.
func takeWindow(p *model.Policy, s *said) bool {
	if s.ScaleDown.Window == nil {
		return false
	}
	p.DownWindow, p.CPUWindow = s.ScaleDown.Window.Duration, 0
	return true
}

func showWindow(p *model.Policy) string {
	if p.CPUWindow == 0 || p.Below > 0 {
		return Short(p.DownWindow)
	}
	return Short(p.DownWindow) + " (CPU: " + Short(p.CPUWindow) + ")"
}

func takeReplicas(p *model.Policy, s *said) bool {
	if s.Replicas == nil {
		return false
	}
	p.Replicas = model.Count{Min: int64(s.Replicas.Min), Max: int64(s.Replicas.Max)}
	return true
}

func takeListStormsMode(p *model.Policy, s *said) bool {
	p.ListStorms = cmp.Or(model.Mode(s.ListStorms.Mode), p.ListStorms)
	return s.ListStorms.Mode != ""
}

func ruleDuration(s *said) *metav1.Duration { return s.ListStorms.RuleDuration }

// Short is a duration as people write it: 12h and not 12h0m0s.
func Short(d time.Duration) string {
	return model.ShortDuration(d)
}
