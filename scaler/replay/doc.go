// Package replay simulates the cluster-scaler for one component. The caller supplies the demand step by step, and the
// decisions of plan.Decide are applied, so that each affects the following ones. A replay reads no clock and is
// deterministic.
//
// It reconciles at the end of each step, after each OOM kill, when usage has been above a threshold for long enough,
// and when a decision asks for a recheck. A step may therefore last minutes or an hour.
//
// The model is simplified. A resize takes effect at once. All replicas have the demand of the busiest one, which is the
// one that gets killed, and their number is fixed. Probes, node capacity, root causes and the components' own metrics
// are unknown. CPU boosts are left out, because they change no stored size.
package replay
