package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/units"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// Reasons of an UpgradePolicy's conditions.
const (
	reasonIdle               = "Idle"
	reasonUpgrading          = "Upgrading"
	reasonPaused             = "Paused"
	reasonWaitingForCanaries = "WaitingForCanaries"
	reasonSoaking            = "Soaking"
	reasonOtherPolicy        = "WaitingForOtherPolicy"
	reasonWaitingForTenants  = "WaitingForTenants"
	reasonCanaryNotReady     = "CanaryNotReady"
	reasonNoCanary           = "NoCanary"
	reasonUpgradeFailed      = "UpgradeFailed"
	reasonInvalidSelector    = "InvalidSelector"
)

// namesInMessage keeps messages short in a large fleet.
const namesInMessage = 3

func (b *budget) conditions() []metav1.Condition {
	state := cmp.Or(b.policyObstacle(), b.ownObstacle, b.otherObstacle)
	if state.needsUser {
		return notReady(v1alpha1.StalledCondition, state.reason, state.message)
	}
	if b.status.Waiting == 0 && b.status.Upgrading == 0 {
		message := fmt.Sprintf("none of %d tenants waits for an upgrade", b.status.Tenants)
		return phase.Succeed(cmp.Or(state.reason, reasonIdle), message).Conditions()
	}
	var parts []string
	reason := reasonWaitingForTenants
	if len(b.upgrading) > 0 {
		slices.Sort(b.upgrading)
		reason, parts = reasonUpgrading, append(parts, "upgrading "+units.Abridge(b.upgrading, namesInMessage, ", "))
	}
	if b.status.Waiting > 0 {
		cause := cmp.Or(state.message, "they are paused, or have not passed their preflight checks")
		parts = append(parts, fmt.Sprintf("%d waiting: %s", b.status.Waiting, cause))
	}
	return notReady(v1alpha1.ReconcilingCondition, cmp.Or(state.reason, reason), strings.Join(parts, "; "))
}

func notReady(conditionType, reason, message string) []metav1.Condition {
	return []metav1.Condition{
		{Type: conditionType, Status: metav1.ConditionTrue, Reason: reason, Message: message},
		{Type: v1alpha1.ReadyCondition, Status: metav1.ConditionFalse, Reason: reason, Message: message},
	}
}
