package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
	"github.com/metapilot/metapilot/operators/nodefleet"
)

// measurePlan times "metapilot nodes plan", including its lists of all objects. It has to run while this process is
// still small, because the peak memory of a child process starts at that of its parent.
func (p *simulatedCluster) measurePlan(ctx context.Context, nodes int) ([]bench.Row, error) {
	log.Print("planning")
	var seconds []float64
	var peak float64
	for range 3 {
		cmd := p.command(ctx, filepath.Join(p.Checkout, "bin", "metapilot"),
			"nodes", "plan", "--order-by=utilization", fmt.Sprint("--count=", nodes/4), "-o", "json")
		cmd.Stderr = os.Stderr
		began := time.Now()
		out, err := cmd.Output()
		seconds = append(seconds, time.Since(began).Seconds())
		var plan v1alpha1.DrainPlan
		if err = errors.Join(err, json.Unmarshal(out, &plan)); err != nil {
			return nil, fmt.Errorf("metapilot nodes plan: %w", err)
		}
		if want := nodes / 4 * podsPerNode; len(plan.Pods) != want {
			return nil, fmt.Errorf("the plan has %d pods, want %d", len(plan.Pods), want)
		}
		peak = max(peak, float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)/1024)
	}
	how := fmt.Sprintf("metapilot nodes plan chooses %d of %d nodes and places their pods; ", nodes/4, nodes)
	return []bench.Row{
		bench.AtMost(fmt.Sprintf("plan_%d_nodes_seconds", nodes), "s", bench.Median(seconds), 5, how+"median of 3"),
		bench.AtMost("plan_rss_mib", "MiB", peak, 512, how+"highest of 3"),
	}, nil
}

func (p *simulatedCluster) measureDrains(ctx context.Context, nodes int) ([]bench.Row, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	violations, err := p.startOperator(ctx)
	if err != nil {
		return nil, err
	}
	ours, err := p.drainZone(ctx, 0)
	if err = errors.Join(err, p.awaitBudgets(ctx)); err != nil {
		return nil, err
	}
	ourViolations := float64(violations.Swap(0))
	serial, err := p.drainSerially(ctx, 1, nodes)
	if err != nil {
		return nil, err
	}
	const rival, unmeasured = "kubectl drain", "simulated pods serve nothing; TestDrain of the e2e suite nodes checks real ones"
	zone := fmt.Sprintf("a zone of %d nodes with %d pods", nodes/zones, nodes/zones*podsPerNode)
	speedup := bench.AtLeast("zone_drain_speedup", "ratio", serial/ours, 5, "kubectl drain of one node after the other, over ours")
	return []bench.Row{
		bench.Plain("zone_drain_seconds", "s", ours, zone+", 200 moves at a time").Beside(rival, serial), speedup,
		bench.AtMost("pdb_violations", "count", ourViolations, 0, "times that a workload fell below minAvailable, by a watch on pods").
			Beside(rival, float64(violations.Load())),
		{Metric: "quorum_losses", Unit: "count", Aim: "0", How: unmeasured},
		{Metric: "drain_failed_requests", Unit: "count", Aim: "0", How: unmeasured},
	}, nil
}

// startOperator runs the node controllers in this process, and counts violations of PodDisruptionBudgets.
func (p *simulatedCluster) startOperator(ctx context.Context) (*atomic.Int64, error) {
	m, err := ctrl.NewManager(p.Env.Config, ctrl.Options{Scheme: p.Scheme(), Metrics: metricsserver.Options{BindAddress: "0"}})
	if err != nil {
		return nil, err
	}
	pods, err := m.GetCache().GetInformer(ctx, &corev1.Pod{})
	if err != nil {
		return nil, err
	}
	violations := &atomic.Int64{}
	handler, err := pods.AddEventHandler(countViolations(violations))
	if err = errors.Join(err, nodefleet.SetupWithManager(m, "bench", nodefleet.Options{Namespace: "default"})); err != nil {
		return nil, err
	}
	go func() {
		if err := m.Start(ctx); err != nil {
			log.Print("the controllers stopped: " + err.Error())
		}
	}()
	return violations, p.await(ctx, func(context.Context) (bool, error) { return handler.HasSynced(), nil })
}

// countViolations counts each time that a workload loses a ready pod and has fewer than minAvailable left.
func countViolations(violations *atomic.Int64) toolscache.ResourceEventHandler {
	ready := map[string]int{}
	change := func(before, after any) {
		var key string
		delta := 0
		for sign, object := range map[int]any{-1: before, 1: after} { // Subtract the old state, and add the new one.
			if pod, ok := object.(*corev1.Pod); ok && nodeplan.IsReady(pod) {
				key, delta = pod.Namespace+"/"+pod.Labels[v1alpha1.ComponentLabel], delta+sign
			}
		}
		ready[key] += delta
		if delta < 0 && ready[key] < minAvailable {
			violations.Add(1)
		}
	}
	return toolscache.ResourceEventHandlerFuncs{
		AddFunc: func(o any) { change(nil, o) }, UpdateFunc: change, DeleteFunc: func(o any) { change(o, nil) },
	}
}

// drainZone drains a zone with a NodeOperation. The time counts from the end of a dry run, which fills the operator's
// cache as it would when a user reviews the plan first.
func (p *simulatedCluster) drainZone(ctx context.Context, zone int) (seconds float64, _ error) {
	log.Print("draining a zone with a NodeOperation")
	wide := v1alpha1.MoveLimit{Concurrent: 200, PerMinute: 3000}
	op := &v1alpha1.NodeOperation{Namespace: "default", Name: "zone", Spec: v1alpha1.NodeOperationSpec{
		Nodes: v1alpha1.NodeSelection{
			Selector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelTopologyZone: zoneName(zone)}},
		},
		DryRun: true, Limits: v1alpha1.MoveLimits{Fleet: wide, Zone: wide},
	}}
	awaitPhase := func(phase string) error {
		err := wait.PollUntilContextCancel(ctx, 250*time.Millisecond, true, func(ctx context.Context) (bool, error) {
			err := p.Get(ctx, client.ObjectKeyFromObject(op), op)
			return op.Status.Phase == phase, err
		})
		if err != nil {
			return fmt.Errorf("waiting for phase %s: %v: %w", phase, op.Status.Conditions, err)
		}
		return nil
	}
	if err := errors.Join(p.Create(ctx, op), awaitPhase(v1alpha1.NodeOperationPlanned)); err != nil {
		return 0, err
	}
	began := time.Now()
	op.Spec.DryRun = false
	if err := p.Update(ctx, op); err != nil {
		return 0, err
	}
	err := awaitPhase(v1alpha1.NodeOperationSucceeded)
	return time.Since(began).Seconds(), err
}

// drainSerially runs kubectl drain on one node after the other. It cordons the whole zone first, so that no pod moves
// twice. The zone has about 5% more pods than the first, because it took its share of the pods that were moved earlier.
func (p *simulatedCluster) drainSerially(ctx context.Context, zone, nodes int) (seconds float64, _ error) {
	log.Print("draining a zone with kubectl")
	commands := [][]string{{"cordon", "--selector", corev1.LabelTopologyZone + "=" + zoneName(zone)}}
	for i := zone; i < nodes; i += zones {
		commands = append(commands, []string{"drain", nodeName(i)})
	}
	began := time.Now()
	for _, args := range commands {
		if out, err := p.command(ctx, p.Asset("kubectl"), args...).CombinedOutput(); err != nil {
			return 0, fmt.Errorf("kubectl %v: %w: %s", args, err, out)
		}
	}
	return time.Since(began).Seconds(), nil
}
