package nodeoperation

import (
	"github.com/prometheus/client_golang/prometheus"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/gauges"
)

var gaugeSet gauges.Set

var (
	operationStalled = gaugeSet.Declare("metapilot_node_operation_stalled",
		"1 while an unfinished NodeOperation that is not a dry run is Stalled; absent otherwise.", "reason")
	remainingPods = gaugeSet.Declare("metapilot_node_operation_remaining_pods",
		"Pods that have yet to leave the nodes of a NodeOperation that is draining, also while it is paused.")
	movesStarted = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_node_operation_moves_total",
		Help: "Moves of pods that NodeOperations have started, by strategy.",
	}, []string{"strategy"})
)

func init() { metrics.Registry.MustRegister(movesStarted) }

func recordMetrics(operations []*v1alpha1.NodeOperation) {
	var active []client.ObjectKey
	for _, op := range operations {
		if op.Finished() || op.Spec.DryRun {
			continue
		}
		series := gaugeSet.For(op)
		if op.Status.Phase == v1alpha1.NodeOperationDraining {
			series.Add(remainingPods, float64(op.Status.RemainingPods))
		}
		if c := apimeta.FindStatusCondition(op.Status.Conditions, v1alpha1.StalledCondition); c != nil {
			series.Add(operationStalled, 1, c.Reason)
		}
		series.Publish()
		active = append(active, client.ObjectKeyFromObject(op))
	}
	gaugeSet.Retain(active)
}
