// Package effect has what the forecast passes to the report beyond the public API of gitops/report.
package effect

// Further values of report.Kind, which continue its own.
const (
	Disrupted  = iota + 8 // Something other than a restart interrupts clients, or puts data at risk.
	Changed               // A setting changes without a disruption.
	Unassessed            // The effect is unknown.
	Unaffected            // A replay ends as it does without the change.
)

// Details qualify an effect.
type Details struct {
	// Replayed is true for a result of replaying a snapshot, as opposed to what happens at the merge.
	Replayed bool `json:"replayed,omitempty"`
	// DataKept is true for a deleted tenant whose data is retained or backed up.
	DataKept bool `json:"dataKept,omitempty"`
}
