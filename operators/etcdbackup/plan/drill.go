package plan

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// drillTimeout ends a drill (a scheduled test restore) that hangs, so that the next one can run.
const drillTimeout = 2 * time.Hour

// DrillIsDue reports whether a drill should start. Missed drills result in a single one.
func DrillIsDue(o Observed) bool {
	return !o.Drill.Exists && !o.Drill.Due.IsZero() && !o.Now.Before(o.Drill.Due) && o.Backup.Status.LastSnapshot != nil
}

// planDrill starts a drill, records its result, and removes its pod once that result is stored.
func (p *Plan) planDrill(o Observed) {
	switch last := p.Status.LastDrill; {
	case DrillIsDue(o) && o.Drill.Blocked.Reason != "":
		p.recordDrill(o.Now, v1alpha1.RestoreDrill{Message: o.Drill.Blocked.Message})
	case DrillIsDue(o):
		p.Drill = Run
	case !o.Drill.Exists: // No drill is due or running.
	case o.Drill.Terminating, last != nil && !last.Time.Time.Before(o.Drill.StartTime):
		p.Drill = Remove
	default:
		p.followDrill(o.Drill, o.Now)
	}
}

func (p *Plan) followDrill(drill Drill, now time.Time) {
	switch check := drill.KMSCheck; {
	case check != nil && !check.Succeeded:
		p.followKMSCheck(*check, drill.StartTime, now)
	case drill.Result != nil:
		p.recordDrill(drill.StartTime, *drill.Result)
	case drill.Problem.Reason != "" && !drill.Problem.Transient:
		p.recordDrill(drill.StartTime, v1alpha1.RestoreDrill{Message: drill.Problem.Message})
	case drill.Finished: // The pod was killed, which says nothing about the backup, so the drill is repeated.
		p.Drill = Remove
	case now.Sub(drill.StartTime) > drillTimeout:
		p.recordDrill(drill.StartTime, v1alpha1.RestoreDrill{Message: "the drill did not finish within two hours"})
	}
}

func (p *Plan) followKMSCheck(check KMSCheck, start, now time.Time) {
	switch problem := check.Problem; {
	case problem.Reason != "":
		p.recordDrill(start, v1alpha1.RestoreDrill{Reason: problem.Reason, Message: problem.Reason + ": " + problem.Message})
	case now.Sub(start) > drillTimeout:
		p.recordDrill(start, v1alpha1.RestoreDrill{Message: "the check of the KMS plugins did not finish within two hours of the drill's start"})
	case !check.Exists:
		p.Drill = CheckKMS
	}
}

// recordDrill stores a result. An earlier hash mismatch stays until a drill restores the data, because nothing else
// disproves it, and it keeps retention from deleting the last good snapshot.
func (p *Plan) recordDrill(start time.Time, result v1alpha1.RestoreDrill) {
	const mismatch, separator = "HashMismatch", "; this earlier failure remains: "
	restored := result.Succeeded && !result.ChecksumsOnly
	if last := p.Status.LastDrill; last != nil && last.Reason == mismatch && result.Reason != mismatch && !restored {
		if result.ChecksumsOnly {
			result.Message = "add the private key to the encryption Secret for one drill, because checksums are not enough"
		}
		_, finding, _ := strings.Cut(last.Message, separator)
		result.Succeeded, result.Reason = false, mismatch
		result.Message += separator + cmp.Or(finding, last.Message)
	}
	result.Time = metav1.NewTime(start.Truncate(time.Second))
	p.Status.LastDrill = &result
}

func drillCondition(drill *v1alpha1.RestoreDrill) metav1.Condition {
	switch {
	case !drill.Succeeded:
		return phase.Condition(v1alpha1.DrillSucceededCondition, false, DrillFailedReason, drill.Message)
	case drill.ChecksumsOnly:
		return phase.Condition(v1alpha1.DrillSucceededCondition, true, ChecksumsVerifiedReason, fmt.Sprintf(
			"the last drill verified the checksums up to revision %d; it restored nothing, because the Secret has only the public key; "+
				"test a restore with metapilot etcd export --key-file", drill.Revision))
	}
	return phase.Condition(v1alpha1.DrillSucceededCondition, true, DrillPassedReason,
		strings.TrimSuffix(fmt.Sprintf("the last drill restored revision %d; %s", drill.Revision, drill.Message), "; "))
}
