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

// record copies the agent's report into the status. Without one, the last known values stay and the lag grows.
func (d *decision) record() {
	s, r := d.status, d.agent.Report
	s.Leader = ""
	if r != nil {
		d.recordPosition(r)
		d.recordChecks(r)
		if r.Leader {
			s.Leader = d.agent.Name
		}
	} else if s.Phase != v1alpha1.MirrorPromoting {
		s.SourceReachable = false
	}
	now := d.Now
	if s.Phase == v1alpha1.MirrorPromoting && s.PhaseStartTime != nil {
		now = s.PhaseStartTime.Time
	}
	s.Lag = nil
	if s.SyncedUntil != nil {
		s.Lag = &metav1.Duration{Duration: max(0, now.Sub(s.SyncedUntil.Time)).Truncate(time.Second)}
	}
	if r.knowsStandby() {
		s.PossibleLoss = possibleLoss(s, r.Complete)
		if r.Complete && d.hasDifferences() {
			s.PossibleLoss = "any key that differs, because " + d.differences() + "; besides those, " + s.PossibleLoss
		}
	}
}

func (d *decision) recordPosition(r *Report) {
	s := d.status
	s.SourceRevision, s.SourceReachable = max(s.SourceRevision, r.SourceRevision), r.SourceReachable
	if d.spec.Learner != nil && r.Leader && (!r.Complete || r.Revision != 0 && r.Revision < s.Revision) {
		s.SyncedUntil = nil // The learner has lost data.
	}
	s.Revision = cmp.Or(r.Revision, s.Revision)
	if synced := r.SyncedUntil.Truncate(time.Second); !r.SyncedUntil.IsZero() && (s.SyncedUntil == nil || synced.After(s.SyncedUntil.Time)) {
		s.SyncedUntil = &metav1.Time{Time: synced}
	}
	if learner := r.Learner; learner != nil {
		// The agent stops reporting the member list once etcd has data. Dropping it would restart the pod.
		stored := cmp.Or(s.Learner, learner).InitialCluster
		s.Learner = &v1alpha1.MirrorLearnerStatus{MemberID: learner.MemberID, InitialCluster: cmp.Or(learner.InitialCluster, stored)}
	}
}

func (d *decision) recordChecks(r *Report) {
	s := d.status
	s.LastCheck, s.RevisionCheck = cmp.Or(r.Check, s.LastCheck), cmp.Or(r.RevisionCheck, s.RevisionCheck)
	s.LastHandledReconcileAt = cmp.Or(r.HandledRequest, s.LastHandledReconcileAt)
}

func possibleLoss(s *v1alpha1.EtcdMirrorStatus, complete bool) string {
	behind, since := max(0, s.SourceRevision-s.Revision), fmt.Sprint("revision ", s.Revision)
	if s.SyncedUntil != nil {
		since += " (all writes before " + s.SyncedUntil.UTC().Format(time.RFC3339) + " are included)"
	}
	switch {
	case !complete:
		return "any key may be missing or outdated, because the copy is incomplete"
	case !s.SourceReachable:
		return fmt.Sprintf("every write after %s; the source is unreachable, so their number is unknown; revisions "+
			"missing: at least %d", since, behind)
	case behind > 0:
		return fmt.Sprintf("every write after %s; the source has reached revision %d and still accepts writes; revisions "+
			"missing: at least %d", since, s.SourceRevision, behind)
	}
	return fmt.Sprintf("none up to the source's revision %d; the source still accepts writes, and later ones are not "+
		"included", s.Revision)
}

// isComplete reports whether the copy is complete; a learner must also have caught up once. Report must not be nil.
func (d *decision) isComplete() bool {
	return d.agent.Report.Complete && (d.spec.Learner == nil || d.status.SyncedUntil != nil)
}

func (d *decision) hasDifferences() bool {
	return d.status.LastCheck != nil && d.status.LastCheck.Differences > 0
}

func (d *decision) differences() string {
	c := d.status.LastCheck
	return fmt.Sprintf("the target differs from the source at revision %d in keys such as %s (%d found)",
		c.Revision, strings.Join(c.Examples, ", "), c.Differences)
}

const noCopyMessage = "the standby has no data of this mirror; if the source is lost, restore a backup"

func (d *decision) promotable() metav1.Condition {
	switch blocker := cmp.Or(d.fitProblem(), d.PromotionProblem); {
	case d.agent.Report.NoCopy:
		return phase.Condition(v1alpha1.PromotableCondition, false, v1alpha1.NoCopyReason, noCopyMessage)
	case !d.isComplete():
		return phase.Condition(v1alpha1.PromotableCondition, false, IncompleteReason, "the standby has no complete copy")
	case d.hasDifferences():
		return phase.Condition(v1alpha1.PromotableCondition, false, MismatchReason, d.differences())
	case blocker.Reason != "":
		return phase.Condition(v1alpha1.PromotableCondition, false, blocker.Reason, blocker.Message)
	}
	return phase.Condition(v1alpha1.PromotableCondition, true, CompleteReason, "the standby has a complete copy")
}

// dataConditions returns Promotable and Consistent. It omits one that is unknown, which keeps its stored value.
func (d *decision) dataConditions() (all []metav1.Condition) {
	if d.agent.Report.knowsStandby() {
		all = append(all, d.promotable())
	}
	switch c := d.status.LastCheck; {
	case c == nil:
		return all
	case c.Error != "" && c.Differences > 0:
		return append(all, phase.Condition(v1alpha1.ConsistentCondition, false, MismatchReason,
			d.differences()+"; the latest check did not finish: "+c.Error))
	case c.Error != "":
		return append(all, metav1.Condition{
			Type: v1alpha1.ConsistentCondition, Status: metav1.ConditionUnknown, Reason: CheckFailedReason, Message: c.Error,
		})
	case c.Differences > 0:
		return append(all, phase.Condition(v1alpha1.ConsistentCondition, false, MismatchReason, d.differences()))
	}
	return append(all, phase.Condition(v1alpha1.ConsistentCondition, true, EqualReason, "the latest check has found no difference"))
}
