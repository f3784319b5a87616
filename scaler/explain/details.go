package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/record"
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
		message := TenantMessage(e.Tenant)
		if message == TenantNotReconciled {
			message = NotReconciledMessage(e.Tenant, e.Now)
		}
		fields = append(fields, field("Tenant", message))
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
	mode := ""
	if own := e.Mode(c.Name); own != e.Scaler.Status.Mode {
		mode = formatMode(own)
	}
	var template string
	if c.Declared != nil {
		template = FormatSize(*c.Declared) + " (set by the workload's owner; only pods are resized)"
	}
	fields := []render.Field{
		field("Size", FormatSize(c.Size)),
		field("Template", template),
		field("Boost", e.formatBoosts(c)),
		field("Mode", mode),
		field("Report only", c.DryRunReason),
		field("Override", FormatOverrideOf(e.Scaler, FindOverride(e.Scaler, c.Name), e.Now)),
		field("HPA", c.Autoscaler),
		e.pendingPodsField(c),
		field("Last change", e.formatLastChange(c)),
		field("Status", e.formatStatus(c)),
		heldField(c),
	}
	for i := range c.Causes {
		name := "Root cause"
		if e.unrelatedToKill(c, &c.Causes[i]) {
			name = "Also found"
		}
		fields = append(fields, e.causeFields(name, &c.Causes[i])...)
	}
	fields = append(fields,
		field("Usage unknown", c.UsageUnknown),
		field("Scale-down", c.WhyNotSmaller),
		field("Oversized", e.formatIdle(c)),
		field("Dry run", e.formatDryRun(c)),
		field("Restart pending", c.RestartDebt),
	)
	for i := range c.Kills {
		fields = append(fields, e.killField(&c.Kills[i]))
	}
	return fields
}

// pendingPodsField shows what the pods wait for. It is labeled as a resize only if the scaler has made one.
func (e *Explanation) pendingPodsField(c *v1alpha1.ScaledComponent) render.Field {
	if e.lastChange(c) == nil {
		return field("Pods", c.Waits)
	}
	return field("Resizing", c.Waits)
}

func (e *Explanation) formatStatus(c *v1alpha1.ScaledComponent) string {
	const noResize = "no resize is needed"
	switch {
	case c.Held != nil && strings.HasSuffix(c.Says, c.Held.Reason): // heldField shows this blocked change in full.
		return ""
	case record.AwaitsReplacement(c.Waits): // Waits is why the pods do not have the size yet.
		return strings.Replace(c.Says, noResize, "waiting for the pod to be replaced", 1)
	case c.Waits != "" && e.lastChange(c) != nil:
		return strings.Replace(c.Says, noResize, "no further resize is needed", 1)
	}
	return c.Says
}

func (e *Explanation) formatBoosts(c *v1alpha1.ScaledComponent) string {
	var parts []string
	for _, b := range c.Boosts {
		text := fmt.Sprintf("temporary CPU request %s for pod %s%s: %s",
			model.FormatAmount(model.CPU, b.CPU.MilliValue()), b.Pod, formatUntil(&b.EndTime), b.Reason)
		if b.DryRun {
			text = "dry run: " + text
		}
		if e.Now.Before(b.EndTime.Time) {
			parts = append(parts, text)
		}
	}
	return strings.Join(parts, "; ")
}

// Mode returns the effective mode of a component.
func (e *Explanation) Mode(component string) v1alpha1.ScalingMode {
	mode := e.Scaler.Status.Mode
	for _, v := range e.Scaler.Status.Policy {
		switch {
		case v.Component != component: // skip other components
		case v.Field == "mode.up":
			mode.Up = v1alpha1.ModeType(v.Value)
		case v.Field == "mode.down":
			mode.Down = v1alpha1.ModeType(v.Value)
		}
	}
	reportOnly := func(c v1alpha1.ScaledComponent) bool { return c.Name == component && c.DryRunReason != "" }
	if mode.Up == v1alpha1.ModeAuto && slices.ContainsFunc(e.Scaler.Status.Components, reportOnly) {
		mode.Up = v1alpha1.ModeDryRun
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

// lastChange returns the newest resize that was applied, or nil.
func (e *Explanation) lastChange(c *v1alpha1.ScaledComponent) *v1alpha1.ScalingRecord {
	resizes := []v1alpha1.Decision{v1alpha1.DecisionUp, v1alpha1.DecisionDown, v1alpha1.DecisionFollow, v1alpha1.DecisionRevert}
	for _, r := range e.Records {
		own := r.Spec.Component == c.Name && r.Spec.TargetUID == c.TargetUID
		applied := !r.Spec.DryRun && r.Status.Phase != v1alpha1.PhaseFailed && r.Status.Phase != ""
		if own && applied && slices.Contains(resizes, r.Spec.Decision) {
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
	outcome := fmt.Sprintf("%s: %s", r.Status.Phase, r.Status.Message)
	if r.Status.Phase == v1alpha1.PhaseApplied && record.AwaitsReplacement(r.Status.Message) {
		outcome = "applies to new pods only"
	}
	since := SizeChanges(r.Spec.To, c.Size)
	if r.Status.Phase == v1alpha1.PhaseEffective && r.Spec.To != (v1alpha1.Size{}) && len(since) > 0 {
		outcome = "the size has changed since: " + strings.Join(since, ", ")
	}
	return fmt.Sprintf("%s (%s ago; %s; record %s)", r.Spec.Reason, FormatAge(r.Spec.DecidedAt.Time, e.Now), outcome, r.Name)
}

// formatDryRun describes the scale-down (c.Would) that is not applied because a mode is DryRun.
func (e *Explanation) formatDryRun(c *v1alpha1.ScaledComponent) string {
	mode := e.Mode(c.Name)
	dryRun := mode.Down == v1alpha1.ModeDryRun || mode.Up == v1alpha1.ModeDryRun
	if !dryRun || c.Would == nil || c.Would.Decision != v1alpha1.DecisionDown || formatChange(c, c.Would.To) == "" {
		return ""
	}
	return formatChange(c, c.Would.To) + "; scale-downs are applied if mode.up and mode.down are Auto"
}

// heldField describes the change that a guard blocks. It omits any root cause from the message, which has its own line.
func heldField(c *v1alpha1.ScaledComponent) render.Field {
	name := "Waiting"
	if c.Held == nil {
		return field(name, "")
	}
	if Blocked(c) {
		name = "Blocked"
	}
	change, reason := cmp.Or(formatChange(c, c.Held.Wants), "restart"), c.Held.Reason
	for i := range c.Causes {
		reason, _, _ = strings.Cut(reason, ": "+c.Causes[i].Says)
	}
	return field(name, fmt.Sprintf("%s (guard %s%s): %s", change, c.Held.Guard, formatUntil(c.Held.Until), reason))
}

func (e *Explanation) causeFields(name string, c *v1alpha1.Cause) []render.Field {
	evidence := strings.Join(c.Evidence, "; ")
	if c.MeasuredTime != nil {
		evidence += "; measured " + FormatAge(c.MeasuredTime.Time, e.Now) + " ago"
	}
	return []render.Field{
		field(name, fmt.Sprintf("%s (%d%% confidence): %s", c.Type, c.ConfidencePercent, c.Says)),
		field("Evidence", evidence),
		field("Remedy", c.Helps),
	}
}

// minOversized is how long a resource must have been oversized before that is shown.
const minOversized = 15 * time.Minute

// formatIdle describes for how long each resource has been larger than needed.
func (e *Explanation) formatIdle(c *v1alpha1.ScaledComponent) string {
	if c.Idle == nil || c.Hibernated { // Time in hibernation is deducted only when the tenant wakes.
		return ""
	}
	var parts []string
	add := func(name string, resource model.Resource, r *v1alpha1.IdleResource) {
		if r != nil && e.Now.Sub(r.Since.Time) >= minOversized {
			needed := model.FormatAmount(resource, convert.QuantityFromAPI(resource, &r.Highest))
			parts = append(parts, fmt.Sprintf("%s: at most %s needed in the last %s", name, needed, FormatAge(r.Since.Time, e.Now)))
		}
	}
	add("CPU request", model.CPU, c.Idle.CPU)
	add("memory request", model.Memory, c.Idle.MemoryRequest)
	if e.lastKill(c) == nil { // Usage samples miss the peak that caused a recent OOM kill.
		add(scaledMemory(c), model.Memory, c.Idle.Memory)
	}
	add("replicas", model.Replicas, c.Idle.Replicas)
	return strings.Join(parts, "; ")
}

func (e *Explanation) killField(k *v1alpha1.OOMKill) render.Field {
	age := FormatAge(k.Time.Time, e.Now)
	if k.Cause == "" && k.Limit > 0 && !k.Unlabeled {
		return field("OOM kill", fmt.Sprintf("%s ago, %s at %s (its memory limit)", age, k.Pod, model.FormatAmount(model.Memory, k.Limit)))
	}
	kill := convert.KillFromAPI(*k)
	return field("Out of memory", fmt.Sprintf("%s ago, %s %s", age, k.Pod, kill.Describe()))
}
