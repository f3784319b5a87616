package policy

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// field connects one setting of the API with its place in a model.Policy.
type field struct {
	name string
	from any // the layer's value; nil or empty if it sets none
	to   any // a pointer into the policy; its type selects how the value is converted and formatted
}

// Types of field.to that need special treatment.
type (
	cpuBound    int64
	memoryBound int64
	downWindow  model.Policy // scaleDown.window, which also replaces the shorter default window for CPU
)

// fieldsOf lists all settings of a component in the order of the API. A test checks that none is missing.
func fieldsOf(s *settings, p *model.Policy) []field {
	mode := cmp.Or(s.mode, &v1alpha1.ComponentMode{})
	return []field{
		{"mode.up", model.Mode(mode.Up), &p.Up},
		{"mode.down", model.Mode(mode.Down), &p.Down},
		{"sources.oom.enabled", s.Sources.OOM.Enabled, &p.OOM},
		{"sources.cpu.enabled", s.Sources.CPU.Enabled, &p.CPU.Enabled},
		{cpuAbove, s.Sources.CPU.AbovePercent, &p.CPU.Above},
		{"sources.cpu.for", s.Sources.CPU.For, &p.CPU.For},
		{"sources.memory.enabled", s.Sources.Memory.Enabled, &p.Memory.Enabled},
		{memoryAbove, s.Sources.Memory.AbovePercent, &p.Memory.Above},
		{"sources.memory.for", s.Sources.Memory.For, &p.Memory.For},
		{"sources.memory.projection", s.Sources.Memory.Projection, &p.Memory.Projection},
		{"sources.throttling.enabled", s.Sources.Throttling.Enabled, &p.Throttling.Enabled},
		{"sources.throttling.abovePercent", s.Sources.Throttling.AbovePercent, &p.Throttling.Above},
		{"sources.throttling.for", s.Sources.Throttling.For, &p.Throttling.For},
		{"sources.probe.enabled", s.Sources.Probe.Enabled, &p.Probe},
		{"sources.pressure.enabled", s.Sources.Pressure.Enabled, &p.Pressure.Enabled},
		{"sources.pressure.abovePercent", s.Sources.Pressure.AbovePercent, &p.Pressure.Above},
		{"sources.pressure.factorPercent", s.Sources.Pressure.FactorPercent, &p.Pressure.Factor},
		{"estimators.oom.factorsPercent", s.Estimators.OOM.FactorsPercent, &p.Factors},
		{"estimators.oom.repeatWithin", s.Estimators.OOM.RepeatWithin, &p.RepeatWithin},
		{"estimators.utilization.enabled", s.Estimators.Utilization.Enabled, &p.Estimate},
		{cpuTarget, s.Estimators.Utilization.CPUTargetPercent, &p.CPUTarget},
		{memoryTarget, s.Estimators.Utilization.MemoryTargetPercent, &p.MemoryTarget},
		{"estimators.utilization.maxStepPercent", s.Estimators.Utilization.MaxStepPercent, &p.MaxStep},
		{"estimators.profile.enabled", s.Estimators.Profile.Enabled, &p.Profile},
		{"estimators.profile.targetExceedance", s.Estimators.Profile.TargetExceedance, &p.TargetExceedance},
		{"estimators.size.enabled", s.Estimators.Size.Enabled, &p.BySize},
		{minCPU, s.Bounds.Min.CPU, (*cpuBound)(&p.Min.CPU)},
		{minMemory, s.Bounds.Min.Memory, (*memoryBound)(&p.Min.Memory)},
		{maxCPU, s.Bounds.Max.CPU, (*cpuBound)(&p.Max.CPU)},
		{maxMemory, s.Bounds.Max.Memory, (*memoryBound)(&p.Max.Memory)},
		{"replicas", s.Replicas, &p.Replicas},
		{"cooldown.up", s.Cooldown.Up, &p.UpCooldown},
		{"cooldown.down", s.Cooldown.Down, &p.DownCooldown},
		{"cooldown.boost", s.Cooldown.Boost, &p.BoostCooldown},
		{below, s.ScaleDown.BelowPercent, &p.Below},
		{"scaleDown.window", s.ScaleDown.Window, (*downWindow)(p)},
		{downStep, s.ScaleDown.MaxStepPercent, &p.DownStep},
		{"scaleDown.history", s.ScaleDown.History, &p.History},
		{"scaleDown.watch", s.ScaleDown.Watch, &p.Watch},
		{"follow.enabled", s.Follow.Enabled, &p.Follow},
		{"follow.belowPercent", s.Follow.BelowPercent, &p.FollowBelow},
		{"follow.window", s.Follow.Window, &p.FollowWindow},
		{"follow.listRoomPercent", s.Follow.ListRoomPercent, &p.ListRoom},
		{"tolerancePercent", s.TolerancePercent, &p.Tolerance},
		{"outcome.early", s.Outcome.Early, &p.EarlyCheck},
		{"outcome.late", s.Outcome.Late, &p.LateCheck},
		{"causes.enabled", s.Causes.Enabled, &p.Causes},
		{"listStorms.mode", model.Mode(s.ListStorms.Mode), &p.ListStorms},
		{"listStorms.ruleDuration", s.ListStorms.RuleDuration, &p.RuleDuration},
		{"restarts.quietFor", s.Restarts.QuietFor, &p.QuietBeforeDebts},
	}
}

var (
	noSettings = &settings{ComponentPolicy: &v1alpha1.ComponentPolicy{}}
	allFields  = fieldsOf(noSettings, &model.Policy{}) // only the names are used
)

// Names of the fields that can conflict with each other.
const (
	cpuAbove, memoryAbove   = "sources.cpu.abovePercent", "sources.memory.abovePercent"
	cpuTarget, memoryTarget = "estimators.utilization.cpuTargetPercent", "estimators.utilization.memoryTargetPercent"
	minCPU, minMemory       = "bounds.min.cpu", "bounds.min.memory"
	maxCPU, maxMemory       = "bounds.max.cpu", "bounds.max.memory"
	below, downStep         = "scaleDown.belowPercent", "scaleDown.maxStepPercent"
)

// unset is shown for a field whose default is not a single value.
const unset = "unset"

func indexOf(name string) int {
	return slices.IndexFunc(allFields, func(f field) bool { return f.name == name })
}

func (f field) isSet() bool {
	v := reflect.ValueOf(f.from)
	return !v.IsZero() && (v.Kind() != reflect.Slice || v.Len() > 0)
}

// apply copies the layer's value, which must be set, into the policy.
func (f field) apply() {
	switch to := f.to.(type) {
	case *bool:
		*to = *f.from.(*bool)
	case *int64:
		*to = int64(*f.from.(*v1alpha1.Percent))
	case *time.Duration:
		*to = f.from.(*metav1.Duration).Duration
	case *cpuBound:
		*to = cpuBound(f.from.(*resource.Quantity).MilliValue())
	case *memoryBound:
		*to = memoryBound(f.from.(*resource.Quantity).Value())
	case *downWindow:
		to.DownWindow, to.CPUWindow = f.from.(*metav1.Duration).Duration, 0
	case *model.ReplicaRange:
		replicas := f.from.(*v1alpha1.ReplicasPolicy)
		*to = model.ReplicaRange{Min: int64(replicas.Min), Max: int64(replicas.Max)}
	case *[]int64:
		*to = nil
		for _, percent := range f.from.([]v1alpha1.Percent) {
			*to = append(*to, int64(percent))
		}
	default:
		reflect.ValueOf(to).Elem().Set(reflect.ValueOf(f.from))
	}
}

// format returns the policy's value as the status shows it.
func (f field) format() string {
	value := reflect.ValueOf(f.to).Elem()
	orIfZero := func(text, zero string) string {
		if value.IsZero() {
			return zero
		}
		return text
	}
	switch to := f.to.(type) {
	case *int64, *string:
		return orIfZero(fmt.Sprint(value), unset)
	case *time.Duration:
		return Short(*to)
	case *cpuBound:
		return orIfZero(model.FormatAmount(model.CPU, int64(*to)), "none")
	case *memoryBound:
		return orIfZero(model.FormatAmount(model.Memory, int64(*to)), "none")
	case *downWindow:
		if to.CPUWindow == 0 || to.Below > 0 {
			return Short(to.DownWindow)
		}
		return Short(to.DownWindow) + " (CPU: " + Short(to.CPUWindow) + ")"
	case *model.ReplicaRange:
		return orIfZero(fmt.Sprintf("%d to %d", to.Min, to.Max), "not autoscaled")
	case *[]int64:
		return strings.Trim(strings.ReplaceAll(fmt.Sprint(*to), " ", ", "), "[]")
	}
	return fmt.Sprint(value)
}

// Short formats a duration like model.ShortDuration.
func Short(d time.Duration) string { return model.ShortDuration(d) }
