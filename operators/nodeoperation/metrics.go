package nodeoperation

import (
	"github.com/prometheus/client_golang/prometheus"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

var (
	operationStalled = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_node_operation_stalled",
		Help: "1 while an unfinished NodeOperation that is not a dry run is Stalled; absent otherwise.",
	}, []string{"namespace", "name", "reason"})
	remainingPods = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_node_operation_remaining_pods",
		Help: "Pods that have yet to leave the nodes of a NodeOperation that is draining, also while it is paused.",
	}, []string{"namespace", "name"})
	movesStarted = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_node_operation_moves_total",
		Help: "Moves of pods that NodeOperations have started, by strategy.",
	}, []string{"strategy"})
)

func init() { metrics.Registry.MustRegister(operationStalled, remainingPods, movesStarted) }

// measure publishes the state of the operations. Series that stay are never absent in between, which would reset alerts.
func measure(operations []*v1alpha1.NodeOperation, published map[series]bool) map[series]bool {
	current := map[series]bool{}
	for _, op := range operations {
		if op.Finished() || op.Spec.DryRun {
			continue
		}
		if op.Status.Phase == v1alpha1.NodeOperationDraining {
			current[series{op.Namespace, op.Name, ""}] = true
			remainingPods.WithLabelValues(op.Namespace, op.Name).Set(float64(op.Status.RemainingPods))
		}
		if c := apimeta.FindStatusCondition(op.Status.Conditions, v1alpha1.StalledCondition); c != nil {
			current[series{op.Namespace, op.Name, c.Reason}] = true
			operationStalled.WithLabelValues(op.Namespace, op.Name, c.Reason).Set(1)
		}
	}
	for s := range published {
		switch {
		case current[s]:
		case s.reason == "":
			remainingPods.DeleteLabelValues(s.namespace, s.name)
		default:
			operationStalled.DeleteLabelValues(s.namespace, s.name, s.reason)
		}
	}
	return current
}

// series is one of operationStalled if it has a reason, and otherwise one of remainingPods.
type series struct{ namespace, name, reason string }
