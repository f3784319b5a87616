package soak

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	resourcehelper "k8s.io/component-helpers/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/soak/check"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

// freeCPU is left on each node for each tenant, in millicores. That is enough for the pods that a migration, a split and
// a rollout add at their own sizes, and less than one API server's boost.
const freeCPU = 650

// ballast reserves CPU without using it. It outranks the neighbour. Its size ignores boosts, so it waits for them to end
// instead of preempting a pod itself.
const ballast = `
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: soak-ballast}
value: %[3]d
preemptionPolicy: Never
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: ballast-%[1]s}
spec:
  selector: {matchLabels: {ballast: %[1]s}}
  template:
    metadata: {labels: {ballast: %[1]s}}
    spec:
      nodeSelector: {kubernetes.io/hostname: %[1]s}
      priorityClassName: soak-ballast
      terminationGracePeriodSeconds: 1
      containers:
      - {name: main, image: {{image "workload"}}, imagePullPolicy: Never, args: [wait], resources: {requests: {cpu: %[2]dm}}}`

// addNeighbour creates a default tenant, which the others outrank.
func (f *fleet) addNeighbour() {
	s := scenario.NewOwn(f.t)
	f.neighbour = hosted.New(s, "neighbour", "")
	s.Apply(`{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: neighbour}, spec: {}}`)
}

// removeBallast frees the capacity that a drain needs.
func (f *fleet) removeBallast(ctx context.Context) error {
	_, err := f.neighbour.TryKubectl(ctx, "delete", "daemonsets", "--all", "--cascade=foreground")
	return err
}

// fillNodes leaves freeCPU beside the pods as the last round has placed them.
func (f *fleet) fillNodes() {
	s := f.neighbour.Scenario
	f.must(f.removeBallast(s.Context()))
	nodes, err := s.Client.CoreV1().Nodes().List(s.Context(), metav1.ListOptions{})
	f.must(err)
	priority, err := s.Client.SchedulingV1().PriorityClasses().Get(s.Context(), "metapilot-control-plane", metav1.GetOptions{})
	f.must(err)
	for _, node := range nodes.Items {
		pods, err := s.Client.CoreV1().Pods("").List(s.Context(), metav1.ListOptions{FieldSelector: "status.phase=Running,spec.nodeName=" + node.Name})
		f.must(err)
		surplus := node.Status.Allocatable.Cpu().MilliValue() - freeCPU*int64(len(f.tenants))
		for i := range pods.Items {
			requests := resourcehelper.PodRequests(&pods.Items[i], resourcehelper.PodResourcesOptions{})
			surplus -= requests.Cpu().MilliValue()
			for _, cpu := range podresize.Boosts(&pods.Items[i]) {
				surplus += cpu
			}
		}
		f.logf("node %s gets %dm of ballast", node.Name, max(surplus, 0))
		if surplus > 0 {
			s.Apply(fmt.Sprintf(ballast, node.Name, surplus, priority.Value))
			s.Eventually("the ballast runs on "+node.Name, returnLimit, func(ctx context.Context) (bool, string) {
				out, err := s.TryKubectl(ctx, "rollout", "status", "daemonset/ballast-"+node.Name)
				return err == nil, fmt.Sprint(out, err)
			})
		}
	}
}

// watchForPreemption returns a Violation once the scheduler has preempted any pod of the meta cluster.
func (f *fleet) watchForPreemption(ctx context.Context) error {
	for pause(ctx, 5*time.Second) == nil {
		events, err := f.neighbour.Client.CoreV1().Events("").List(ctx, metav1.ListOptions{FieldSelector: "reason=Preempted"})
		if err != nil {
			continue // Events stay for an hour.
		}
		for _, e := range events.Items {
			if e.CreationTimestamp.After(f.created) {
				return check.Violated(nothingIsPreempted, "pod %s/%s: %s", e.Namespace, e.InvolvedObject.Name, e.Message)
			}
		}
	}
	return nil
}

// awaitRequests waits until no tenant keeps CPU that it needed only during the round.
func (f *fleet) awaitRequests(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, timeout.Scale(returnLimit))
	defer cancel()
	err := retry(ctx, "the CPU requests", func() error {
		err := f.requestsHaveReturned(ctx, f.neighbour)
		for _, tc := range f.tenants {
			err = errors.Join(err, f.requestsHaveReturned(ctx, tc.Tenant))
		}
		return err
	})
	if err != nil {
		return check.Violated(requestsReturn, "%v", err)
	}
	return nil
}

// requestsHaveReturned allows each container its initial CPU request, what its profile or its cluster's size calls for,
// and a boost for what it uses now.
func (f *fleet) requestsHaveReturned(ctx context.Context, tc *hosted.Tenant) error {
	t, tenantErr := getIn[v1alpha1.TenantCluster](ctx, f.tenants[0], tc.Namespace, "tenantclusters/"+tc.Name)
	cs, scalerErr := getIn[v1alpha1.ClusterScaler](ctx, f.tenants[0], tc.Namespace, "clusterscalers/"+tc.Name)
	records, recordsErr := getIn[v1alpha1.ScalingRecordList](ctx, f.tenants[0], tc.Namespace, "scalingrecords")
	pods, err := tc.Client.CoreV1().Pods(tc.Home).List(ctx, metav1.ListOptions{})
	if err := errors.Join(tenantErr, scalerErr, recordsErr, err); err != nil {
		return err
	}
	for _, size := range t.Status.Sizes {
		allowed := max(size.Initial.Requests.CPU.MilliValue(), lastingCPU(records, size.Name))
		for i := range pods.Items {
			pod := &pods.Items[i]
			if c := podresize.Container(pod, size.Name); c != nil && !isBusy(cs, pod) {
				has := c.Resources.Requests.Cpu().MilliValue()
				err = errors.Join(err, expect(has <= allowed, "%s of %s/%s requests %dm, not %dm", c.Name, tc.Home, pod.Name, has, allowed))
			}
		}
	}
	return err
}

func lastingCPU(records *v1alpha1.ScalingRecordList, component string) (cpu int64) {
	for _, r := range records.Items {
		for _, p := range r.Spec.Proposals {
			if r.Spec.Component == component && p.Value != nil && (p.Estimator == "cpu-profile" || p.Estimator == "cpu-size") {
				cpu = max(cpu, (p.Value.MilliValue()+9)/10*10)
			}
		}
	}
	return cpu
}

// isBusy reports whether a pod is boosted for its usage, as the checker's own load can cause on a small host.
func isBusy(cs *v1alpha1.ClusterScaler, pod *corev1.Pod) bool {
	return slices.ContainsFunc(cs.Status.Components, func(c v1alpha1.ScaledComponent) bool {
		return slices.ContainsFunc(c.Boosts, func(b v1alpha1.Boost) bool { return b.Source == "cpu" && b.AppliesTo(pod.UID, time.Now()) })
	})
}
