package nodeoperation

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/internal/testing/nodetest"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/internal/nodecache"
)

var must = require.NoError

// fixture is a real API server without kubelets: the test ends evicted pods and reports the state of budgets.
type fixture struct {
	client.Client
	t   *testing.T
	env *testenv.Env
}

func (f fixture) startOperator() (stop func()) {
	m, err := ctrl.NewManager(f.env.Config, ctrl.Options{
		Scheme: f.Scheme(), Metrics: metricsserver.Options{BindAddress: "0"},
		Controller: config.Controller{SkipNameValidation: new(true)},
	})
	must(f.t, err)
	cache, err := nodecache.New(m)
	must(f.t, err)
	must(f.t, (&Reconciler{
		Client: m.GetClient(), Cluster: cache, Direct: m.GetAPIReader(), Recorder: &events.FakeRecorder{},
		Clock: clock.RealClock{}, Namespace: "default",
	}).SetupWithManager(m))
	must(f.t, (&Follower{Client: m.GetClient(), Nodes: cache, Namespace: "default"}).SetupWithManager(m))
	ctx, cancel := context.WithCancel(f.t.Context())
	done := make(chan error)
	go func() { done <- m.Start(ctx) }()
	return func() {
		cancel()
		must(f.t, <-done)
	}
}

func (f fixture) create(o client.Object) {
	f.t.Helper()
	o.SetUID("")
	withStatus := o.DeepCopyObject().(client.Object)
	must(f.t, f.Create(f.t.Context(), o))
	withStatus.SetResourceVersion(o.GetResourceVersion())
	must(f.t, f.Status().Update(f.t.Context(), withStatus))
}

func (f fixture) patch(o client.Object, patch string) error {
	return f.Patch(f.t.Context(), o, client.RawPatch(types.MergePatchType, []byte(patch)))
}

func (f fixture) allow(budget *policyv1.PodDisruptionBudget, disruptions int) {
	patch := fmt.Appendf(nil, `{"status":{"observedGeneration":1,"disruptionsAllowed":%d}}`, disruptions)
	must(f.t, f.Status().Patch(f.t.Context(), budget, client.RawPatch(types.MergePatchType, patch)))
}

// state lists the operations, the cordoned nodes and the terminating pods.
func (f fixture) state(ctx context.Context) (string, error) {
	var operations v1alpha1.NodeOperationList
	var nodes corev1.NodeList
	var pods corev1.PodList
	err := errors.Join(f.List(ctx, &operations), f.List(ctx, &nodes), f.List(ctx, &pods))
	var words []string
	for _, op := range operations.Items {
		if op.Status.ObservedGeneration == op.Generation {
			conditionstest.Check(f.t, &op)
		}
		if ready := apimeta.FindStatusCondition(op.Status.Conditions, v1alpha1.ReadyCondition); ready != nil {
			words = append(words, fmt.Sprintf("%s:%s/%s/%d", op.Name, op.Status.Phase, ready.Reason, op.Status.RemainingPods))
		}
	}
	for _, node := range nodes.Items {
		if node.Spec.Unschedulable {
			words = append(words, node.Name)
		}
	}
	for _, pod := range pods.Items {
		if pod.DeletionTimestamp != nil {
			words = append(words, pod.Name)
		}
	}
	return strings.Join(words, " "), err
}

func (f fixture) await(want string) {
	f.t.Helper()
	var got string
	if err := wait.PollUntilContextTimeout(f.t.Context(), 100*time.Millisecond, time.Minute, true,
		func(ctx context.Context) (bool, error) {
			state, err := f.state(ctx)
			if err == nil {
				got = state
			}
			return got == want, err
		}); err != nil {
		f.t.Fatalf("got %q, want %q: %v", got, want, err)
	}
}

func (f fixture) end(pod *corev1.Pod) {
	must(f.t, f.Delete(f.t.Context(), pod, client.GracePeriodSeconds(0)))
}

func (f fixture) operation(name, node string) *v1alpha1.NodeOperation {
	op := &v1alpha1.NodeOperation{Namespace: "default", Name: name}
	op.Spec.Nodes.Names = []string{node}
	return op
}

func TestOnAnAPIServer(t *testing.T) {
	env, scheme := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}}), runtime.NewScheme()
	must(t, errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)))
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	must(t, err)
	must(t, client.IgnoreAlreadyExists(c.Create(t.Context(),
		&corev1.ServiceAccount{Namespace: "default", Name: "default"})))
	cluster, f := nodetest.New("a1", "a2", "b1", "c1"), fixture{c, t, env}
	for _, node := range cluster.Nodes {
		f.create(node)
		must(t, f.patch(node, `{"spec":{"taints":null}}`)) // Admission has added not-ready.
	}
	for name, test := range map[string]func(fixture, *nodetest.Cluster){
		"drain": testDrain, "delete": testDelete, "follow": testFollow,
	} {
		t.Run(name, func(t *testing.T) { test(fixture{c, t, env}, cluster) })
	}
}

func testDrain(f fixture, cluster *nodetest.Cluster) {
	first, second := cluster.AddPod("first", "a1", "1Gi"), cluster.AddPod("second", "a1", "1Gi")
	second.Labels = first.Labels
	budget, extra := cluster.AddBudget("x", first, 3, 2), cluster.AddBudget("y", first, 3, 2)
	for _, o := range []client.Object{first, second, budget, extra} {
		f.create(o)
	}
	stop := f.startOperator()
	defer func() { stop() }()
	op := f.operation("op", "a1")
	op.Spec.DryRun = true
	must(f.t, f.Create(f.t.Context(), op))
	f.await("op:Planning/MultiplePodDisruptionBudgets/2")
	must(f.t, f.Delete(f.t.Context(), extra))
	f.allow(budget, 1)
	f.await("op:Planned/DryRun/2")
	must(f.t, f.patch(op, `{"spec":{"dryRun":false}}`))
	f.await("op:Draining/Draining/2 a1 first")
	for _, patch := range []string{`{"dryRun":true}`, `{"nodes":{"names":["a2"]}}`, `{"pods":[{"namespace":"a","name":"b"}]}`} {
		if err := f.patch(op, `{"spec":`+patch+`}`); !apierrors.IsInvalid(err) {
			f.t.Errorf("changing the spec to %s: got %v", patch, err)
		}
	}
	stop()
	f.end(first)
	stop = f.startOperator()
	f.await("op:Draining/Draining/1 a1")
	f.allow(budget, 1)
	f.await("op:Draining/Draining/1 a1 second")
	if got := testutil.ToFloat64(remainingPods); got != 1 {
		f.t.Errorf("the metric has %v remaining pods", got)
	}
	f.end(second)
	f.await("follow-a1:Succeeded/Drained/0 op:Succeeded/Drained/0 a1")
	must(f.t, f.Delete(f.t.Context(), op))
	f.await("follow-a1:Succeeded/Drained/0 a1")
	must(f.t, f.patch(cluster.Node("a1"), `{"spec":{"unschedulable":false}}`))
	f.await("")
}

func testDelete(f fixture, cluster *nodetest.Cluster) {
	pod, op := cluster.AddPod("slow", "a2", "1Gi"), f.operation("deleted", "a2")
	f.create(pod)
	defer f.startOperator()()
	must(f.t, f.Create(f.t.Context(), op))
	f.await("deleted:Draining/Draining/1 a2 slow")
	must(f.t, f.Delete(f.t.Context(), op))
	f.await("slow")
	f.end(pod)
}

func testFollow(f fixture, cluster *nodetest.Cluster) {
	ours := cluster.AddTenantPod("t", "kube-scheduler", "ours", "b1")
	ours.Namespace = "default"
	f.create(ours)
	f.create(cluster.AddPod("theirs", "b1", "1Gi"))
	defer f.startOperator()()
	must(f.t, f.patch(cluster.Node("b1"), `{"spec":{"taints":[{"key":"karpenter.sh/disrupted","effect":"NoSchedule"}]}}`))
	f.await("follow-b1:Draining/Draining/1 ours")
	f.end(ours)
	f.await("follow-b1:Succeeded/Drained/0")
	must(f.t, f.Delete(f.t.Context(), cluster.Node("b1")))
	f.await("")
}
