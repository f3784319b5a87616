package notify

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/target"
)

// recordEvents returns all CloudEvents for a ScalingRecord. They depend only on the record, so they survive a restart.
func recordEvents(r *v1alpha1.ScalingRecord) (all []Event) {
	s, status := &r.Spec, &r.Status
	if s.DryRun {
		return nil
	}
	add := func(t Type, suffix string, at time.Time, severity Severity, message string) {
		all = append(all, Event{
			ID: r.Namespace + "/" + r.Name + "/" + suffix, Type: t, Subject: r.Namespace + "/" + s.Scaler + "/" + s.Component, Time: at,
			Data: Data{Severity: severity, Says: message, Namespace: r.Namespace,
				Scaler: s.Scaler, Component: s.Component, Decision: decisionOf(r)},
		})
	}
	switch {
	case s.Decision == v1alpha1.DecisionHold:
		add(Held, "held", s.DecidedAt.Time, Warning, s.Reason)
		return all
	case status.Phase == v1alpha1.PhaseFailed:
		add(Failed, "failed", s.DecidedAt.Time, Warning, status.Message)
		return all
	case status.Phase == "", status.Phase == v1alpha1.PhaseDecided, s.Decision == v1alpha1.DecisionFollow:
		return nil // Not applied yet, or a routine adjustment of a request to the daily load.
	}
	done := s.DecidedAt.Time
	if status.AppliedAt != nil {
		done = status.AppliedAt.Time
	}
	add(Done, "done", done, Info, s.Reason)
	for i := range status.Outcomes {
		if o := &status.Outcomes[i]; !o.Good {
			t, suffix := badOutcomeType(s.Decision, o)
			add(t, suffix, o.At.Time, Warning, o.Says)
		}
	}
	return all
}

// badOutcomeType returns the event type and ID suffix for a failed check after a change.
func badOutcomeType(d v1alpha1.Decision, o *v1alpha1.Outcome) (Type, string) {
	switch {
	case o.Check == "watch":
		return RolledBack, "regretted"
	case d == v1alpha1.DecisionUp && o.OOMKills > 0:
		return Escalated, "escalated"
	}
	return Degraded, "degraded-" + o.Check
}

func decisionOf(r *v1alpha1.ScalingRecord) *Decision {
	s := &r.Spec
	d := &Decision{
		Record: r.Name, Decision: s.Decision, Reason: s.Reason, Source: s.Source, From: s.From, To: s.To,
		Pods: s.Pods, SignalAt: s.SignalAt, DecidedAt: s.DecidedAt, Guard: convert.BlockingGuard(s),
	}
	for i := range s.Causes {
		d.Causes = append(d.Causes, s.Causes[i].Type)
	}
	return d
}

// scalerEvents derives events from a ClusterScaler's status: its root causes and its last probe outage.
func scalerEvents(cs *v1alpha1.ClusterScaler) (all []Event) {
	data := Data{Severity: Warning, Namespace: cs.Namespace, Scaler: cs.Name, Tenant: target.TenantOf(cs)}
	for i := range cs.Status.Components {
		c := &cs.Status.Components[i]
		for j := range c.Causes {
			if c.Causes[j].Since != nil {
				all = append(all, causeEvent(data, c.Name, &c.Causes[j]))
			}
		}
	}
	if p := cs.Status.Probe; p != nil && p.Outage != nil {
		all = append(all, outageEvents(data, p)...)
	}
	return all
}

// causeEvent returns the event for a root cause. Its ID changes hourly, so a flapping cause is sent once an hour.
func causeEvent(data Data, component string, c *v1alpha1.Cause) Event {
	data.Component, data.Says = component, c.Says
	data.Cause = &Cause{Type: c.Type, ConfidencePercent: c.ConfidencePercent, Helps: c.Helps}
	if c.Mends { // Scaling resolves this cause.
		data.Severity = Info
	}
	subject := data.Namespace + "/" + data.Scaler + "/" + component
	return Event{
		ID: fmt.Sprintf("%s/%s/%d", subject, c.Type, c.Since.Truncate(time.Hour).Unix()), Type: CauseSeen,
		Subject: subject, Time: c.Since.Time, Data: data,
	}
}

func outageEvents(data Data, p *v1alpha1.ProbeStatus) []Event {
	subject := data.Namespace + "/" + data.Scaler
	id := fmt.Sprintf("%s/probe/%d/", subject, p.Outage.Since.Unix())
	data.Says, data.Outage = "the tenant's API probe is failing", &v1alpha1.Outage{Since: p.Outage.Since}
	if p.State == v1alpha1.ProbeFailing {
		data.Says += ": " + p.Says
	}
	all := []Event{{ID: id + "failing", Type: ProbeFailing, Subject: subject, Time: p.Outage.Since.Time, Data: data}}
	if until := p.Outage.Until; until != nil {
		data.Severity, data.Says, data.Outage = Info, "the tenant's API probe has recovered", p.Outage
		all = append(all, Event{ID: id + "over", Type: ProbeRecovered, Subject: subject, Time: until.Time, Data: data})
	}
	return all
}

// fleetEventTypes maps the reasons of fleet-wide Kubernetes Events to event types.
var fleetEventTypes = map[string]Type{"FleetStopped": FleetStopped, "FleetGoesOn": FleetResumed, "DownsStopped": ScaleDownsStopped}

// fleetSubject is the subject of fleet-wide events.
const fleetSubject = "fleet"

func fleetEvent(reason, note string, now time.Time) (Event, bool) {
	t, known := fleetEventTypes[reason]
	e := Event{
		ID: strings.TrimPrefix(string(t), "io.metapilot.") + "/" + now.UTC().Format(time.RFC3339Nano), Type: t, Subject: fleetSubject, Time: now,
		Data: Data{Severity: Warning, Says: note},
	}
	if t == FleetResumed {
		e.Data.Severity = Info
	}
	return e, known
}

// addedEvents returns the events whose IDs are new.
func addedEvents(before, now []Event) []Event {
	return slices.DeleteFunc(now, func(e Event) bool {
		return slices.ContainsFunc(before, func(b Event) bool { return b.ID == e.ID })
	})
}
