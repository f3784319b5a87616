package history

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// Applied returns the status of a record whose size has just been written.
func Applied(r *v1alpha1.ScalingRecord, now time.Time) v1alpha1.ScalingRecordStatus {
	status := v1alpha1.ScalingRecordStatus{
		Phase: v1alpha1.PhaseApplied, Message: "the size was written; waiting for the pods to be resized",
		AppliedAt: new(metav1.NewMicroTime(now)),
	}
	if signal := r.Spec.SignalAt; signal != nil {
		status.SignalToDecisionMilliseconds = new(r.Spec.DecidedAt.Sub(signal.Time).Milliseconds())
	}
	return status
}

// Skipped returns the status of a record whose plan is a dry run or is blocked.
func Skipped(p *model.Plan) v1alpha1.ScalingRecordStatus {
	if p.DryRun {
		return v1alpha1.ScalingRecordStatus{Phase: v1alpha1.PhaseDryRun, Message: "not applied because the mode is DryRun"}
	}
	return v1alpha1.ScalingRecordStatus{Phase: v1alpha1.PhaseHeld, Message: p.Reason}
}

// Failed returns the status of a record whose size could not be written.
func Failed(err error) v1alpha1.ScalingRecordStatus {
	return v1alpha1.ScalingRecordStatus{Phase: v1alpha1.PhaseFailed, Message: err.Error()}
}
