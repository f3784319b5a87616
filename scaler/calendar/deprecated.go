package calendar

import (
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// This file keeps the names that earlier releases exported.

// Deprecated: use PolicyProblems.
func (c *Calendar) Wrong(p *v1alpha1.ScalingPolicy, now time.Time) string {
	return c.PolicyProblems(p, now)
}

// Deprecated: use WindowProblems.
func (c *Calendar) Unread(windows []v1alpha1.MaintenanceWindow, now time.Time) []string {
	return c.WindowProblems(windows, now)
}
