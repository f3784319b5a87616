// Package conditions sets status conditions for every kind, following kstatus and Flux:
//
//   - Stalled and Reconciling are present only while true, and never together.
//   - Ready is never True while Stalled is.
//   - lastTransitionTime changes only when the status of a condition does.
//
// It builds on github.com/fluxcd/pkg/runtime/conditions, which links a Kubernetes client, so pure packages do not
// import it: they return conditions as values, and their controller passes those to Set.
package conditions

import (
	"slices"
	"strings"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	fluxconditions "github.com/fluxcd/pkg/runtime/conditions"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Object is an API object with status conditions.
type Object = fluxconditions.Setter

// maxMessageBytes is the limit that the schema of metav1.Condition puts on a message.
const maxMessageBytes = 32768

// Is returns a condition with status True. The message is plain text, not a format string.
func Is(conditionType, reason, message string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionTrue, Reason: reason, Message: message}
}

// IsNot returns a condition with status False. The message is plain text, not a format string.
func IsNot(conditionType, reason, message string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionFalse, Reason: reason, Message: message}
}

// Set records the outcome of one reconcile in obj, for obj's generation. Call it once per reconcile, on an object that
// still has its stored conditions. If a type is passed twice, the later condition wins.
//
// Stalled and Reconciling are removed unless they are passed as True. Stalled removes Reconciling, and sets Ready to
// False with its own reason and message unless Ready is passed as False. Other types that are not passed stay as they
// are. Passing the same conditions again leaves obj unchanged, so comparing statuses shows whether to write.
func Set(obj Object, now time.Time, desired ...metav1.Condition) {
	stored := obj.GetConditions()
	obj.SetConditions(slices.Clone(stored)) // Flux edits in place, and the slice may be shared with a cache.
	fluxconditions.Delete(obj, fluxmeta.StalledCondition)
	fluxconditions.Delete(obj, fluxmeta.ReconcilingCondition)
	for _, c := range resolve(desired) {
		c.Message = truncate(c.Message)
		c.LastTransitionTime = metav1.NewTime(now.Truncate(time.Second))
		if old := apimeta.FindStatusCondition(stored, c.Type); old != nil && old.Status == c.Status {
			c.LastTransitionTime = old.LastTransitionTime
		}
		// Flux keeps the given time only for a condition that it adds. On an update it reads the wall clock, even if
		// only the message changed.
		fluxconditions.Delete(obj, c.Type)
		fluxconditions.Set(obj, &c)
	}
}

// resolve applies the rules between Ready, Reconciling and Stalled.
func resolve(desired []metav1.Condition) []metav1.Condition {
	byType := make(map[string]metav1.Condition, len(desired))
	for _, c := range desired {
		byType[c.Type] = c
	}
	if stalled := byType[fluxmeta.StalledCondition]; stalled.Status == metav1.ConditionTrue {
		delete(byType, fluxmeta.ReconcilingCondition)
		if byType[fluxmeta.ReadyCondition].Status != metav1.ConditionFalse {
			byType[fluxmeta.ReadyCondition] = IsNot(fluxmeta.ReadyCondition, stalled.Reason, stalled.Message)
		}
	}
	resolved := make([]metav1.Condition, 0, len(byType)) // Flux sorts them.
	for _, c := range byType {
		abnormalTrue := c.Type == fluxmeta.StalledCondition || c.Type == fluxmeta.ReconcilingCondition
		if !abnormalTrue || c.Status == metav1.ConditionTrue {
			resolved = append(resolved, c)
		}
	}
	return resolved
}

// truncate returns a message that the API server stores unchanged. Invalid UTF-8, such as a character cut in half, would
// come back different and cause a write on every reconcile.
func truncate(message string) string {
	const ellipsis = "..."
	message = strings.ToValidUTF8(message, "?")
	if len(message) <= maxMessageBytes {
		return message
	}
	return strings.ToValidUTF8(message[:maxMessageBytes-len(ellipsis)], "") + ellipsis
}

// EventNote shortens a message for the note of an event. The API server rejects an event whose note has more bytes.
func EventNote(message string) string {
	const maxBytes = 1024
	return strings.ToValidUTF8(message[:min(len(message), maxBytes)], "")
}

// KeepReadyGeneration marks Ready=True as a statement about an earlier generation. Call it after Set while an object
// keeps serving during a rollout: `kubectl wait` then waits for the rollout to finish. Ready=False is left alone.
func KeepReadyGeneration(obj Object, generation int64) {
	ready := apimeta.FindStatusCondition(obj.GetConditions(), fluxmeta.ReadyCondition)
	if ready != nil && ready.Status == metav1.ConditionTrue {
		ready.ObservedGeneration = generation
	}
}
