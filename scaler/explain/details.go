package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/scaler/model"
)

// Write prints the headline, then the details of the ClusterScaler and of each component.
func (e *Explanation) Write(out *render.Text) {
	h := e.Headline()
	out.Linef("%s", h.Summary)
	out.Fields("  ", field("Reason", h.Reason), field("Change", h.Change), field("Remedy", h.Remedy))
	if e.Scaler == nil {
		return
	}
	out.Blank()
	out.Fields("", e.scalerFields()...)
	gateway := e.gatewayFields()
	for i := range e.Scaler.Status.Components {
		c := &e.Scaler.Status.Components[i]
		out.Blank()
		out.Linef("%s", c.Name)
		fields := e.ComponentFields(c)
		if c.Name == v1alpha1.APIGatewayComponent {
			fields, gateway = append(fields, gateway...), nil
		}
		out.Fields("  ", fields...)
	}
	if gateway != nil {
		out.Blank()
		out.Linef("%s", v1alpha1.APIGatewayComponent)
		out.Fields("  ", gateway...)
	}
}

func (e *Explanation) scalerFields() []render.Field {
	cs := e.Scaler
	fields := []render.Field{
		field("Name", cs.Namespace+"/"+TargetName(cs)),
		field("Mode", formatMode(cs.Status.Mode)),
		field("Pause", e.formatPause()),
		field("Probe", e.formatProbe()),
	}
	if len(cs.Status.Policy) > 0 {
		fields = append(fields, field("Policy", fmt.Sprintf("customized; see metapilot -n %s explain policy %s", cs.Namespace, cs.Name)))
	}
	if e.Tenant != nil {
		fields = append(fields, field("Tenant", TenantMessage(e.Tenant)))
	}
	for _, c := range AbnormalConditions(cs.Status.Conditions) {
		fields = append(fields, field("Condition", fmt.Sprintf("%s=%s, %s", c.Type, c.Status, FormatCondition(&c))))
	}
	if cs.Status.ObservedGeneration != cs.Generation {
		fields = append(fields, field("Warning", "the status does not reflect the latest spec yet"))
	}
	for _, warning := range e.Warnings {
		fields = append(fields, field("Warning", warning))
	}
	return fields
}

// ComponentFields describes one component. Fields that do not apply have no value.
func (e *Explanation) ComponentFields(c *v1alpha1.ScaledComponent) []render.Field {
	mode, status := "", c.Says
	if own := e.Mode(c.Name); own != e.Scaler.Status.Mode {
		mode = formatMode(own)
	}
	if c.Held != nil && strings.HasSuffix(status, c.Held.Reason) { // Shown in full as Blocked.
		status = ""
	}
	fields := []render.Field{
		field("Size", FormatSize(c.Size)),
		field("Boost", formatBoost(c)),
		field("Mode", mode),
		field("Override", FormatOverride(FindOverride(e.Scaler, c.Name), e.Now)),
		field("HPA", c.Autoscaler),
		field("Resizing", c.Waits),
		field("Last change", e.formatLastChange(c)),
		field("Status", status),
		field("Blocked", formatBlocked(c)),
	}
	for i := range c.Causes {
		fields = append(fields, field("Root cause", formatCause(&c.Causes[i])))
	}
	fields = append(fields,
		field("Usage unknown", c.UsageUnknown),
		field("Scale-down", c.WhyNotSmaller),
		field("Oversized", e.formatIdle(c.Idle)),
		field("Dry run", e.formatDryRun(c)),
		field("Restart pending", c.RestartDebt),
	)
	for i := range c.Kills {
		fields = append(fields, e.killField(&c.Kills[i]))
	}
	return fields
}

func formatBoost(c *v1alpha1.ScaledComponent) string {
	if c.BoostedFrom == nil {
		return ""
	}
	return fmt.Sprintf("the CPU request is boosted from %s, and returns to that in steps when the need is over",
		model.Short(model.CPU, c.BoostedFrom.MilliValue()))
}

// Mode returns the effective mode of a component.
func (e *Explanation) Mode(component string) v1alpha1.ScalingMode {
	mode := e.Scaler.Status.Mode
	for _, v := range e.Scaler.Status.Policy {
		switch {
		case v.Component != component:
		case v.Field == "mode.up":
			mode.Up = v1alpha1.ModeType(v.Value)
		case v.Field == "mode.down":
			mode.Down = v1alpha1.ModeType(v.Value)
		}
	}
	return mode
}

func formatMode(m v1alpha1.ScalingMode) string {
	return fmt.Sprintf("up %s, down %s", render.OrDash(string(m.Up)), render.OrDash(string(m.Down)))
}

func (e *Explanation) formatPause() string {
	switch p := e.Scaler.Spec.Pause; {
	case p == nil:
		return ""
	case p.Until != nil && !e.Now.Before(p.Until.Time):
		return "expired at " + FormatTime(p.Until.Time)
	default:
		return "active" + formatUntil(p.Until) + ": " + p.Reason
	}
}

func (e *Explanation) formatProbe() string {
	p := e.Scaler.Status.Probe
	if p == nil {
		return ""
	}
	switch p.State {
	case v1alpha1.ProbeAnswers:
		return "healthy" + e.probeDuration()
	case v1alpha1.ProbeFailing:
		return "failing" + e.probeDuration() + ": " + p.Says
	case v1alpha1.ProbeUnknown:
		return "unknown: " + p.Says
	default:
		return p.Says
	}
}

func (e *Explanation) probeDuration() string {
	if since := e.Scaler.Status.Probe.Since; since != nil {
		return " for " + FormatAge(since.Time, e.Now)
	}
	return ""
}

// recordsOf returns the records of a component's current target, newest first.
func (e *Explanation) recordsOf(c *v1alpha1.ScaledComponent) []v1alpha1.ScalingRecord {
	return slices.DeleteFunc(slices.Clone(e.Records), func(r v1alpha1.ScalingRecord) bool {
		return r.Spec.Component != c.Name || r.Spec.TargetUID != c.TargetUID || r.Spec.Rule != nil
	})
}

// lastChange returns the newest resize that was applied, or nil.
func (e *Explanation) lastChange(c *v1alpha1.ScaledComponent) *v1alpha1.ScalingRecord {
	resizes := []v1alpha1.Decision{v1alpha1.DecisionUp, v1alpha1.DecisionDown, v1alpha1.DecisionFollow, v1alpha1.DecisionRevert}
	for _, r := range e.recordsOf(c) {
		applied := !r.Spec.DryRun && r.Status.Phase != v1alpha1.PhaseFailed && r.Status.Phase != ""
		if applied && slices.Contains(resizes, r.Spec.Decision) {
			return &r
		}
	}
	return nil
}

func (e *Explanation) formatLastChange(c *v1alpha1.ScaledComponent) string {
	r := e.lastChange(c)
	if r == nil {
		return "none recorded"
	}
	return fmt.Sprintf("%s (%s ago; %s: %s; record %s)",
		r.Spec.Reason, FormatAge(r.Spec.DecidedAt.Time, e.Now), r.Status.Phase, r.Status.Message, r.Name)
}

// dryRunValidity is how long a dry run counts as current. The cluster-scaler records it again every hour.
const dryRunValidity = 2 * time.Hour

// formatDryRun describes the newest decision if it is a recent dry run of a scale-down.
func (e *Explanation) formatDryRun(c *v1alpha1.ScaledComponent) string {
	records := e.recordsOf(c)
	if len(records) == 0 {
		return ""
	}
	r := &records[0]
	if !r.Spec.DryRun || r.Spec.Decision != v1alpha1.DecisionDown || e.Now.Sub(r.Spec.DecidedAt.Time) > dryRunValidity {
		return ""
	}
	text := "would scale down to " + FormatSize(r.Spec.To)
	if r.Spec.Saving != nil {
		text += "; saves " + FormatSaving(r.Spec.Saving)
	}
	return fmt.Sprintf("%s (%s ago; record %s)", text, FormatAge(r.Spec.DecidedAt.Time, e.Now), r.Name)
}

// formatBlocked omits the part of the guard's message that repeats a root cause, which has its own line.
func formatBlocked(c *v1alpha1.ScaledComponent) string {
	if c.Held == nil {
		return ""
	}
	reason := c.Held.Reason
	for i := range c.Causes {
		reason, _, _ = strings.Cut(reason, ": "+c.Causes[i].Says)
	}
	return fmt.Sprintf("by guard %s%s: %s (desired: %s)", c.Held.Guard, formatUntil(c.Held.Until), reason, FormatSize(c.Held.Wants))
}

func formatCause(c *v1alpha1.Cause) string {
	text := fmt.Sprintf("%s (%d%% confidence): %s", c.Type, c.ConfidencePercent, c.Says)
	if c.Helps != "" {
		text += ". Remedy: " + c.Helps
	}
	return text
}

// formatIdle describes for how long each resource has been larger than needed.
func (e *Explanation) formatIdle(idle *v1alpha1.Idle) string {
	if idle == nil {
		return ""
	}
	var parts []string
	add := func(resource model.Resource, r *v1alpha1.IdleResource) {
		if r == nil {
			return
		}
		needed := r.Highest.Value()
		if resource == model.CPU {
			needed = r.Highest.MilliValue()
		}
		parts = append(parts, fmt.Sprintf("%s for %s, at most %s needed",
			resource, FormatAge(r.Since.Time, e.Now), model.Short(resource, needed)))
	}
	add(model.Memory, idle.Memory)
	add(model.MemoryRequest, idle.MemoryRequest)
	add(model.CPU, idle.CPU)
	add(model.Replicas, idle.Replicas)
	return strings.Join(parts, "; ")
}

func (e *Explanation) killField(k *v1alpha1.OOMKill) render.Field {
	age := FormatAge(k.Time.Time, e.Now)
	if k.Cause == "" {
		return field("OOM kill", fmt.Sprintf("%s ago, %s at %s", age, k.Pod, model.Short(model.Memory, k.Limit)))
	}
	kill := model.Kill{Limit: k.Limit, Cause: model.KillCause(k.Cause), Used: k.Used}
	return field("Out of memory", fmt.Sprintf("%s ago, %s %s", age, k.Pod, kill.Describe()))
}
