package notify

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
)

// ofRecord is all that a record tells to have happened, whatever has been told of it before: the same record has the same events after a restart.
func ofRecord(r *v1alpha1.ScalingRecord) (all []Event) {
	s, came := &r.Spec, &r.Status
	if s.DryRun {
		return nil
	}
	say := func(t Type, what string, at time.Time, severity Severity, says string) {
		all = append(all, Event{
			ID: r.Namespace + "/" + r.Name + "/" + what, Type: t, Subject: r.Namespace + "/" + s.Scaler + "/" + s.Component, Time: at,
			Data: Data{Severity: severity, Says: says, Namespace: r.Namespace, Scaler: s.Scaler, Component: s.Component, Decision: decisionOf(r)},
		})
	}
	switch {
	case s.Decision == v1alpha1.DecisionHold:
		say(Held, "held", s.DecidedAt.Time, Warning, s.Reason)
		return all
	case came.Phase == v1alpha1.PhaseFailed:
		say(Failed, "failed", s.DecidedAt.Time, Warning, came.Message)
		return all
	case came.Phase == "", came.Phase == v1alpha1.PhaseDecided, s.Decision == v1alpha1.DecisionFollow: // what follows the day is no news
		return nil
	}
	done := s.DecidedAt.Time
	if came.AppliedAt != nil {
		done = came.AppliedAt.Time
	}
	say(Done, "done", done, Info, s.Reason)
	for i := range came.Outcomes {
		if o := &came.Outcomes[i]; !o.Good {
			t, what := disappointment(s.Decision, o)
			say(t, what, o.At.Time, Warning, o.Says)
		}
	}
	return all
}

// disappointment that a check has found (scaler/record/follow.go).
func disappointment(d v1alpha1.Decision, o *v1alpha1.Outcome) (Type, string) {
	switch {
	case o.Check == "watch":
		return Regretted, "regretted"
	case d == v1alpha1.DecisionUp && o.OOMKills > 0:
		return Escalated, "escalated"
	}
	return Degraded, "degraded-" + o.Check
}

func decisionOf(r *v1alpha1.ScalingRecord) *Decision {
	s := &r.Spec
	d := &Decision{
		Record: r.Name, Decision: s.Decision, Reason: s.Reason, Source: s.Source, From: s.From, To: s.To, Pods: s.Pods, SignalAt: s.SignalAt, DecidedAt: s.DecidedAt,
	}
	if i := slices.IndexFunc(s.Guards, func(g v1alpha1.GuardVerdict) bool { return g.Held }); i >= 0 && s.Decision == v1alpha1.DecisionHold {
		d.Guard = s.Guards[i].Guard
	}
	for i := range s.Causes {
		d.Causes = append(d.Causes, s.Causes[i].Type)
	}
	return d
}

// ofScaler is what the status of a ClusterScaler tells to have happened: causes that came, and the last time in which the tenant failed its probe.
func ofScaler(cs *v1alpha1.ClusterScaler) (all []Event) {
	about := Data{Severity: Warning, Namespace: cs.Namespace, Scaler: cs.Name, Tenant: target.TenantOf(cs)}
	for i := range cs.Status.Components {
		c := &cs.Status.Components[i]
		for j := range c.Causes {
			if c.Causes[j].Since != nil {
				all = append(all, ofCause(about, c.Name, &c.Causes[j]))
			}
		}
	}
	if p := cs.Status.Probe; p != nil && p.Outage != nil {
		all = append(all, ofOutage(about, p)...)
	}
	return all
}

// ofCause has one id for an hour: what comes and goes is told once in it.
func ofCause(about Data, component string, c *v1alpha1.Cause) Event {
	about.Component, about.Says = component, c.Says
	about.Cause = &Cause{Type: c.Type, ConfidencePercent: c.ConfidencePercent, Helps: c.Helps}
	if c.Mends {
		about.Severity = Info
	}
	subject := about.Namespace + "/" + about.Scaler + "/" + component
	return Event{
		ID: fmt.Sprintf("%s/%s/%d", subject, c.Type, c.Since.Truncate(time.Hour).Unix()), Type: CauseSeen, Subject: subject, Time: c.Since.Time, Data: about,
	}
}

func ofOutage(about Data, p *v1alpha1.ProbeStatus) []Event {
	subject := about.Namespace + "/" + about.Scaler
	id := fmt.Sprintf("%s/probe/%d/", subject, p.Outage.Since.Unix())
	about.Says, about.Outage = "the tenant's API probe is failing", &v1alpha1.Outage{Since: p.Outage.Since}
	if p.State == v1alpha1.ProbeFailing {
		about.Says += ": " + p.Says
	}
	all := []Event{{ID: id + "failing", Type: ProbeFailing, Subject: subject, Time: p.Outage.Since.Time, Data: about}}
	if until := p.Outage.Until; until != nil {
		about.Severity, about.Says, about.Outage = Info, "the tenant's API probe has recovered", p.Outage
		all = append(all, Event{ID: id + "over", Type: ProbeOver, Subject: subject, Time: until.Time, Data: about})
	}
	return all
}

// ofFleet are the reasons of Kubernetes events about a whole fleet, which no object keeps.
var ofFleet = map[string]Type{"FleetStopped": FleetStopped, "FleetGoesOn": FleetGoesOn, "DownsStopped": DownsStopped}

// fleetSubject is of events about a whole fleet.
const fleetSubject = "fleet"

func ofReason(reason, note string, now time.Time) (Event, bool) {
	t, known := ofFleet[reason]
	e := Event{
		ID: strings.TrimPrefix(string(t), "io.metapilot.") + "/" + now.UTC().Format(time.RFC3339Nano), Type: t, Subject: fleetSubject, Time: now,
		Data: Data{Severity: Warning, Says: note},
	}
	if t == FleetGoesOn {
		e.Data.Severity = Info
	}
	return e, known
}

// fresh is what was not so before.
func fresh(before, now []Event) []Event {
	return slices.DeleteFunc(now, func(e Event) bool {
		return slices.ContainsFunc(before, func(b Event) bool { return b.ID == e.ID })
	})
}
