package upgrade

import (
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// FailedCheck is one reason not to upgrade.
type FailedCheck struct {
	Name    v1alpha1.UpgradeCheck
	Message string
	// reason is that of the Stalled condition; empty if the failure ends by itself, or other conditions report it.
	Reason string
	Grace  time.Duration // from the start of the phase until Stalled
}

// StallingCheck returns a failure that needs a user.
func StallingCheck(name v1alpha1.UpgradeCheck, message string) FailedCheck {
	return FailedCheck{Name: name, Message: message, Reason: v1alpha1.UpgradeBlockedReason}
}

// CheckResult is the outcome of all checks.
type CheckResult struct {
	Failed  []FailedCheck
	Skipped []v1alpha1.UpgradeBlocker
	Waiting string // what has no result yet
}

// SkipsCheck reports whether the spec skips a check.
func SkipsCheck(t *v1alpha1.TenantCluster, name v1alpha1.UpgradeCheck) bool {
	return slices.Contains(Spec(t).SkipChecks, name)
}

// BlockersOf merges the failures of each check.
func BlockersOf(failed []FailedCheck) (all []v1alpha1.UpgradeBlocker) {
	for _, f := range failed {
		if i := slices.IndexFunc(all, func(b v1alpha1.UpgradeBlocker) bool { return b.Name == f.Name }); i < 0 {
			all = append(all, v1alpha1.UpgradeBlocker{Name: f.Name, Message: f.Message})
		} else if !strings.Contains(all[i].Message, f.Message) {
			all[i].Message += "; " + f.Message
		}
	}
	return all
}
