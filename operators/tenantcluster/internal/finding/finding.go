// Package finding turns the results of probing and inspecting a tenant's API into conditions, faults and restarts.
package finding

import (
	"strings"
	"time"
)

// Set holds the findings: problems inside a tenant, such as missing RBAC or failing webhooks, while its API works.
type Set struct {
	// CanaryRefused is why the probe's test ConfigMap (the canary) cannot be written although the API works.
	CanaryRefused string
	// Inspection is the result of the last inspection that has finished.
	Inspection
	// Pending is true while the next inspection runs.
	Pending bool
	// LastRestart is the API servers' last restart for their default roles.
	LastRestart Restart
}

// Inspection is the result of the checks that are too expensive for every probe. A failed check finds nothing new.
type Inspection struct {
	// Started is zero if there has been no inspection since the API was last down, or since the operator started.
	Started time.Time
	// Denied lists the components that lack a default permission.
	Denied []string
	// DeniedUnconfirmed is true if Denied was kept from an earlier inspection. That is no reason to restart API servers.
	DeniedUnconfirmed bool
	// PodsBlocked names the failing webhook that keeps a Deployment from getting a pod.
	PodsBlocked string
	// LeasesBlocked names the webhook or policy that keeps a leader from renewing its Lease.
	LeasesBlocked string
	// UnreachableIssuers are the OIDC issuers whose configuration an API server could not fetch.
	UnreachableIssuers []string
	// TrustCurrent is true if the tenant publishes no retired CA. TrustError is why one could not be removed.
	TrustCurrent bool
	TrustError   string
}

// RestartAnnotation on the API servers' pod template records the last Restart. It is not part of the template's hash.
const RestartAnnotation = "metapilot.io/default-roles-restored"

// Restart is a rollout of the API servers, which restore the default roles and bindings when they start.
type Restart struct {
	// Cause is a digest of what was missing.
	Cause string
	At    time.Time
}

// String returns the value of RestartAnnotation.
func (r Restart) String() string { return r.At.UTC().Format(time.RFC3339) + " " + r.Cause }

// ParseRestart returns the zero value for invalid text.
func ParseRestart(text string) Restart {
	at, cause, _ := strings.Cut(text, " ")
	if parsed, err := time.Parse(time.RFC3339, at); err == nil {
		return Restart{cause, parsed}
	}
	return Restart{}
}
