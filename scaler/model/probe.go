package model

import (
	"cmp"
	"fmt"
	"time"
)

// Probe is the result of a tenant's API probe: a readiness check, a list, a dry-run write and a watch.
type Probe struct {
	Asked   bool   // probes are enabled; otherwise all fields are zero
	Unknown string // why there is no result
	New     bool   // the tenant has not been probed since startup
	Failing bool
	Slow    bool      // the probe succeeded, but with high latency
	Says    string    // describes the failure, for users
	At      time.Time // time of the last conclusive probe
	Since   time.Time // time of the first probe with this result
}

// Problem returns why the tenant cannot be assumed healthy. It returns "" if the probe succeeds or is disabled.
func (p *Probe) Problem() string {
	switch {
	case p.Unknown != "":
		return "the tenant has no API probe result: " + p.Unknown
	case p.Failing:
		return "the tenant's API probe is failing: " + p.Says
	}
	return ""
}

// Fleet summarizes the API probes of all tenants. The zero value means that probes are disabled.
type Fleet struct {
	Asked                     bool      // probes are enabled
	New                       bool      // most tenants have not been probed since startup
	Tenants, Failing, Unknown int       // probed tenants, and how many of them fail or have no result
	Outage                    bool      // so many probes fail that scale-down is suspended for all tenants
	Began                     string    // the failure count and time at the start of the outage, as "3 of 20 at TIME"
	Calm                      time.Time // when failures fell below outageEndPercent; zero unless recovering
}

// Thresholds of a fleet-wide outage, in failing tenants. Start and end differ so that the state does not flap.
const (
	outageStartPercent   = 10
	outageEndPercent     = 8
	minOutageTenants     = 2
	OutageRecoveryPeriod = 5 * time.Minute // how long failures must stay low before the outage ends
)

// Next returns the state after new probe counts. An outage starts at once, and ends after OutageRecoveryPeriod.
func (f Fleet) Next(now time.Time, tenants, failing, unknown int) Fleet {
	next := Fleet{Asked: true, Tenants: tenants, Failing: failing, Unknown: unknown, Outage: f.Outage, Began: f.Began}
	switch {
	case failing >= minOutageTenants && failing*100 >= tenants*outageStartPercent:
		if !f.Outage {
			next.Outage, next.Began = true, fmt.Sprintf("%d of %d at %s", failing, tenants, now.UTC().Format(time.DateTime))
		}
	case f.Outage && (failing < minOutageTenants || failing*100 < tenants*outageEndPercent) && !next.mostlyUnknown():
		next.Calm = cmp.Or(f.Calm, now) // the start of the recovery
		if now.Sub(next.Calm) >= OutageRecoveryPeriod {
			next.Outage, next.Began, next.Calm = false, "", time.Time{}
		}
	}
	return next
}

func (f *Fleet) mostlyUnknown() bool { return f.Unknown*2 > f.Tenants }

// ScaleDownBlockedReason returns why scale-down is suspended for the whole fleet, or "".
func (f *Fleet) ScaleDownBlockedReason() string {
	switch {
	case !f.Asked: // Probes are disabled.
		return ""
	case f.Outage:
		return fmt.Sprintf("API probes are failing across the fleet (%s); scale-down resumes once fewer than %d%% of "+
			"tenants have been failing for %s",
			f.Began, outageEndPercent, ShortDuration(OutageRecoveryPeriod))
	case f.mostlyUnknown():
		return "more than half of all tenants have no API probe result"
	}
	return ""
}

// Resumes returns the earliest end of the outage, or zero if that is unknown.
func (f *Fleet) Resumes() time.Time {
	if !f.Outage || f.Calm.IsZero() {
		return time.Time{}
	}
	return f.Calm.Add(OutageRecoveryPeriod)
}
