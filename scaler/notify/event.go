package notify

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Event is a CloudEvents 1.0 event in structured JSON mode.
type Event struct {
	SpecVersion     string    `json:"specversion"`
	ID              string    `json:"id"`
	Source          string    `json:"source"`
	Type            Type      `json:"type"`
	Subject         string    `json:"subject"`
	Time            time.Time `json:"time"`
	DataContentType string    `json:"datacontenttype"`
	Data            Data      `json:"data"`
}

// Type is the CloudEvents type attribute.
type Type string

// Event types. Done means that a decision was applied, and Held that a guard blocked it.
const (
	Done              Type = "io.metapilot.decision.done"
	Held              Type = "io.metapilot.decision.held"
	Failed            Type = "io.metapilot.decision.failed"
	Escalated         Type = "io.metapilot.decision.escalated"
	Degraded          Type = "io.metapilot.decision.degraded"
	RolledBack        Type = "io.metapilot.decision.regretted"
	CauseSeen         Type = "io.metapilot.cause.seen"
	ProbeFailing      Type = "io.metapilot.probe.failing"
	ProbeRecovered    Type = "io.metapilot.probe.over"
	FleetStopped      Type = "io.metapilot.fleet.stopped"
	FleetResumed      Type = "io.metapilot.fleet.goes-on"
	ScaleDownsStopped Type = "io.metapilot.fleet.downs-stopped"
)

// Severity is how urgent an event is.
type Severity string

// Values of Severity. A warning may need manual action.
const (
	Info    Severity = "info"
	Warning Severity = "warning"
)

// Data is an event's payload, in which Says is the message. Fields may be added, but are never removed or redefined.
type Data struct {
	Severity  Severity         `json:"severity"`
	Says      string           `json:"says"`
	Namespace string           `json:"namespace,omitempty"`
	Scaler    string           `json:"scaler,omitempty"`
	Tenant    string           `json:"tenant,omitempty"`
	Component string           `json:"component,omitempty"`
	Decision  *Decision        `json:"decision,omitempty"`
	Cause     *Cause           `json:"cause,omitempty"`
	Outage    *v1alpha1.Outage `json:"outage,omitempty"`
}

// Decision is the scaling decision that an event is about.
type Decision struct {
	Record    string            `json:"record"`
	Decision  v1alpha1.Decision `json:"decision"`
	Reason    string            `json:"reason"`
	Source    string            `json:"source,omitempty"`
	Guard     string            `json:"guard,omitempty"`
	From      v1alpha1.Size     `json:"from"`
	To        v1alpha1.Size     `json:"to"`
	Pods      int32             `json:"pods,omitempty"`
	SignalAt  *metav1.MicroTime `json:"signalAt,omitempty"`
	DecidedAt metav1.MicroTime  `json:"decidedAt"`
	Causes    []string          `json:"causes,omitempty"`
}

// Cause is the root cause that an event is about. Helps is its remedy.
type Cause struct {
	Type              string `json:"type"`
	ConfidencePercent int32  `json:"confidencePercent"`
	Helps             string `json:"helps,omitempty"`
}
