package nodegroup

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/nodegroup/plan"
)

// fixture is a real API server without controllers. Every reconcile is that of a newly started operator.
type fixture struct {
	*testing.T
	client.Client
	env   *testenv.Env
	clock *clocktesting.FakeClock
}

func (f fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f fixture) parse(manifest string) *unstructured.Unstructured {
	f.Helper()
	object := &unstructured.Unstructured{}
	f.must(yaml.Unmarshal([]byte(manifest), object))
	return object
}

// create creates an object with its status.
func (f fixture) create(format string, args ...any) *unstructured.Unstructured {
	f.Helper()
	object := f.parse(fmt.Sprintf(format, args...))
	status := object.Object["status"]
	f.must(f.Create(f.Context(), object))
	if object.Object["status"] = status; status != nil {
		f.must(f.Status().Update(f.Context(), object))
	}
	return object
}

func mergePatch(f fixture, text string) client.Patch {
	raw, err := yaml.YAMLToJSON([]byte(text))
	f.must(err)
	return client.RawPatch(types.MergePatchType, raw)
}

func (f fixture) patch(object client.Object, text string) {
	f.Helper()
	if strings.HasPrefix(text, "status:") {
		f.must(f.Status().Patch(f.Context(), object, mergePatch(f, text)))
	} else {
		f.must(f.Patch(f.Context(), object, mergePatch(f, text)))
	}
}

func (f fixture) field(object *unstructured.Unstructured, path ...string) string {
	f.Helper()
	f.must(f.Get(f.Context(), client.ObjectKeyFromObject(object), object))
	value, _, _ := unstructured.NestedFieldNoCopy(object.Object, path...)
	return fmt.Sprint(value)
}

const groupManifest = `{apiVersion: metapilot.io/v1alpha1, kind: NodeGroup, metadata: {namespace: default, name: %[1]s},
  spec: {selector: {matchLabels: {pool: %[1]s}}, template: {cpu: 4, memory: 8Gi}, maxNodes: 5, %[2]s}}`

func (f fixture) group(name, spec string) *unstructured.Unstructured {
	g := f.create(groupManifest, name, spec)
	f.Cleanup(func() { f.must(f.Delete(context.WithoutCancel(f.Context()), g)) })
	return g
}

func (f fixture) node(pool, name string) *unstructured.Unstructured {
	node := f.create(`{apiVersion: v1, kind: Node,
  metadata: {name: %[2]s, labels: {pool: %[1]s, kubernetes.io/arch: amd64}, annotations: {foreign: kept}}, spec: {providerID: "test://%[2]s"},
  status: {allocatable: {cpu: 4, memory: 8Gi, pods: 110}, conditions: [{type: Ready, status: "True"}]}}`, pool, name)
	f.patch(node, "spec: {taints: null}") // Admission adds not-ready, which the node lifecycle controller would remove.
	return node
}

func (f fixture) machine(name string) *unstructured.Unstructured {
	return f.create(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine,
  metadata: {namespace: default, name: %[1]s, labels: {cluster.x-k8s.io/deployment-name: capi}},
  spec: {%[2]s, providerID: "test://%[1]s"}, status: {nodeRef: {name: %[1]s}}}`, name, machineSpec)
}

const machineSpec = `clusterName: meta, bootstrap: {dataSecretName: none}, infrastructureRef: {apiGroup: example.org, kind: Box, name: box}`

func (f fixture) reconcile(after time.Duration, group *unstructured.Unstructured, reason, message string) {
	f.Helper()
	f.clock.Step(after)
	r := &Reconciler{Client: f.Client, Direct: f.Client, Cluster: f.Client, Recorder: &events.FakeRecorder{}, Clock: f.clock, Namespace: "default"}
	_, err := r.Reconcile(f.Context(), reconcile.Request{})
	f.must(err)
	var g v1alpha1.NodeGroup
	f.must(f.Get(f.Context(), client.ObjectKeyFromObject(group), &g))
	conditionstest.Check(f.T, &g)
	if c := apimeta.FindStatusCondition(g.Status.Conditions, v1alpha1.ReadyCondition); c.Reason != reason || !strings.Contains(c.Message, message) {
		f.Fatalf("Ready is %s: %s; want %s with %q", c.Reason, c.Message, reason, message)
	}
}

// finishDrain does what the NodeOperation controller does with an empty node.
func (f fixture) finishDrain(name string, node *unstructured.Unstructured) {
	f.Helper()
	op := &v1alpha1.NodeOperation{Namespace: "default", Name: name}
	f.patch(op, "status: {phase: Succeeded}")
	if got := op.Spec.Nodes.Names; len(got) != 1 || got[0] != node.GetName() {
		f.Fatalf("%s drains %v, want %s", name, got, node.GetName())
	}
	f.patch(node, "spec: {unschedulable: true}")
}

// installClusterAPI installs the CRDs of the release that the e2e tests run.
func (f fixture) installClusterAPI() {
	download := exec.CommandContext(f.Context(), "go", "mod", "download", "-json", "sigs.k8s.io/cluster-api")
	download.Dir = "../../e2e/components/cluster-api"
	out, err := download.Output()
	f.must(err)
	var module struct{ Dir string }
	f.must(json.Unmarshal(out, &module))
	prefix := filepath.Join(module.Dir, "core/config/crd/bases/cluster.x-k8s.io_")
	_, err = envtest.InstallCRDs(f.env.Config, envtest.CRDInstallOptions{
		Paths: []string{prefix + "machines.yaml", prefix + "machinedeployments.yaml"}, ErrorIfPathMissing: true, MaxTime: 3 * time.Minute,
	})
	f.must(err)
}

func TestNodeGroups(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	scheme := runtime.NewScheme()
	f := fixture{T: t, env: env}
	f.must(clientgoscheme.AddToScheme(scheme))
	f.must(v1alpha1.AddToScheme(scheme))
	var err error
	f.Client, err = client.New(env.Config, client.Options{Scheme: scheme})
	f.must(err)
	for name, test := range map[string]func(fixture){
		"validation": testValidation, "rollout": testRollout, "placeholders": testPlaceholders, "Cluster API": testClusterAPI,
		"catch-all": testCatchAll,
	} {
		t.Run(name, func(t *testing.T) { test(fixture{t, f.Client, env, clocktesting.NewFakeClock(time.Now())}) })
	}
}

func testCatchAll(f fixture) {
	g := f.create(`{apiVersion: metapilot.io/v1alpha1, kind: NodeGroup, metadata: {namespace: default, name: all},
  spec: {catchAll: true, packing: {mode: Auto}, provider: {placeholders: {}}}}`)
	f.Cleanup(func() { f.must(f.Delete(context.WithoutCancel(f.Context()), g)) })
	node := f.node("none", "stray")
	f.patch(node, `metadata: {annotations: {metapilot.io/cpu-history: "{}", metapilot.io/packed: "true"}}`)
	f.reconcile(0, g, plan.ReasonReady, "0 nodes")
	f.must(f.Get(f.Context(), client.ObjectKeyFromObject(node), node))
	if got := node.GetAnnotations(); len(got) != 1 || got["foreign"] != "kept" {
		f.Errorf("a node without tenants has the annotations %v", got)
	}
}

func testValidation(f fixture) {
	g := f.group("valid", "paused: true")
	if mode := f.field(g, "spec", "scaleIn", "mode"); mode != "DryRun" {
		f.Errorf("scale-in starts in mode %s", mode)
	}
	for spec, want := range map[string]string{
		`minNodes: 6`:                "must not exceed maxNodes",
		`maxNodes: null`:             "required unless catchAll",
		`catchAll: true`:             "cannot be combined",
		`provider: {}`:               "exactly one",
		`headroom: {pods: 2}`:        "set cpu, memory or gpus",
		`template: {memory: 0}`:      "must be positive",
		`scaleIn: {mode: Sometimes}`: "must be Auto",
		`repair: {after: -1m}`:       "at least 1s",
		`template: {taints: [{key: a, effect: NoExecute}]}`: "Unsupported value",
	} {
		if err := f.Patch(f.Context(), g, mergePatch(f, "spec: {"+spec+"}")); err == nil || !strings.Contains(err.Error(), want) {
			f.Errorf("%s: got %v, want %q", spec, err, want)
		}
	}
}

func testRollout(f fixture) {
	canary, other := f.node("roll", "roll-1"), f.node("roll", "roll-2")
	g := f.group("roll", "minNodes: 2")
	f.patch(g, "spec: {template: {labels: {tier: gold}, taints: [{key: dedicated, effect: NoSchedule}]}}")
	f.reconcile(0, g, plan.ReasonRollingOut, "roll-1")
	f.reconcile(time.Minute, g, plan.ReasonRollingOut, "roll-1")
	if got := f.field(canary, "spec", "taints") + f.field(other, "spec", "taints"); got != "[map[effect:NoSchedule key:dedicated]]<nil>" {
		f.Fatalf("the taints are %s", got)
	}
	f.patch(canary, fmt.Sprintf(`status: {conditions: [{type: Ready, status: "False", lastTransitionTime: %q}]}`, f.clock.Now().Format(time.RFC3339)))
	f.reconcile(0, g, plan.ReasonRolloutReverted, "roll-1 is no longer Ready")
	f.reconcile(0, g, plan.ReasonRolloutReverted, "")
	if got := f.field(canary, "metadata", "annotations") + f.field(canary, "metadata", "labels", "tier") + f.field(canary, "spec", "taints"); got != "map[foreign:kept]<nil><nil>" {
		f.Fatalf("the canary was reverted to %s", got)
	}
	f.patch(canary, `status: {conditions: [{type: Ready, status: "True"}]}`)
	f.patch(g, "metadata: {annotations: {reconcile.fluxcd.io/requestedAt: again}}")
	f.reconcile(0, g, plan.ReasonRollingOut, "roll-1")
	f.reconcile(2*time.Minute, g, plan.ReasonRollingOut, "roll-2")
	f.reconcile(2*time.Minute, g, plan.ReasonReady, "2 nodes")
	version := f.field(g, "metadata", "resourceVersion")
	if f.reconcile(time.Minute, g, plan.ReasonReady, ""); f.field(g, "metadata", "resourceVersion") != version {
		f.Error("an unchanged status was written")
	}
}

func testPlaceholders(f fixture) {
	f.create(`{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: %s}, value: -9, preemptionPolicy: Never}`,
		plan.PlaceholderPriorityClass)
	f.patch(&corev1.Namespace{Name: "default"}, "metadata: {labels: {pod-security.kubernetes.io/enforce: restricted}}")
	g := f.group("auto", "provider: {placeholders: {}}, headroom: {pods: 2, memory: 5Gi, gpus: 1}")
	f.patch(g, "spec: {template: {gpu: {count: 1}}}")
	wantPods := func(want int) {
		f.Helper()
		var pods corev1.PodList
		if f.must(f.List(f.Context(), &pods, client.HasLabels{v1alpha1.PlaceholderLabel})); len(pods.Items) != want {
			f.Fatalf("there are %d placeholders, want %d", len(pods.Items), want)
		}
	}
	f.reconcile(0, g, plan.ReasonScalingOut, "2 more nodes")
	f.reconcile(time.Minute, g, plan.ReasonScalingOut, "2 more nodes")
	wantPods(2)
	f.patch(g, "spec: {headroom: null}")
	f.reconcile(0, g, plan.ReasonReady, "0 nodes")
	wantPods(0)
}

func testClusterAPI(f fixture) {
	g := f.group("capi", "provider: {machineDeployment: {name: capi}}, minNodes: 3")
	f.reconcile(0, g, plan.ReasonProviderUnusable, "install Cluster API")
	f.installClusterAPI()
	f.reconcile(0, g, plan.ReasonProviderUnusable, "not found")
	md := f.parse(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, metadata: {namespace: default, name: capi},
  spec: {clusterName: meta, replicas: 0, selector: {matchLabels: {a: b}}, rollout: {strategy: {type: OnDelete}},
    template: {spec: {` + machineSpec + `}}}}`)
	f.must(f.Create(f.Context(), md, client.FieldOwner("kustomize-controller")))
	f.reconcile(0, g, plan.ReasonProviderUnusable, "kustomize-controller sets its replicas")
	f.patch(md, "spec: {replicas: 1}")
	wantReplicas := func(want string) {
		f.Helper()
		if got := f.field(md, "spec", "replicas"); got != want {
			f.Fatalf("replicas = %s, want %s", got, want)
		}
		f.patch(md, fmt.Sprintf("status: {observedGeneration: %d}", md.GetGeneration()))
	}
	f.reconcile(0, g, plan.ReasonScalingOut, "3 more nodes")
	f.reconcile(0, g, plan.ReasonScalingOut, "3 more nodes")
	wantReplicas("3")

	const condition = `status: {conditions: [{type: %s, status: "False", reason: %s, message: %s, lastTransitionTime: "2027-01-01T00:00:00Z"}]}`
	first := f.machine("capi-1")
	f.patch(first, fmt.Sprintf(condition, "InfrastructureReady", "NotReady", "quota exceeded"))
	f.patch(first, "status: {nodeRef: null}")
	f.reconcile(15*time.Minute, g, plan.ReasonProviderNoCapacity, "quota exceeded")
	second, third := f.machine("capi-2"), f.machine("capi-3")
	nodes := []*unstructured.Unstructured{f.node("capi", "capi-1"), f.node("capi", "capi-2"), f.node("capi", "capi-3")}
	f.reconcile(0, g, plan.ReasonReady, "3 nodes")

	f.patch(second, "metadata: {annotations: {"+deleteMachineAnnotation+": metapilot}}") // as after an aborted scale-in
	f.reconcile(0, g, plan.ReasonReady, "3 nodes")

	f.patch(g, "spec: {minNodes: 2}")
	f.reconcile(0, g, plan.ReasonReady, "dry run: would remove capi-1")
	f.patch(g, "spec: {scaleIn: {mode: Auto}}")
	f.reconcile(10*time.Minute, g, plan.ReasonScalingIn, "drains node capi-1")
	f.finishDrain("capi.scale-in", nodes[0])
	for range 3 {
		f.reconcile(0, g, plan.ReasonScalingIn, "remove the drained node")
	}
	wantReplicas("2")
	if f.field(first, "metadata", "annotations", deleteMachineAnnotation) != "metapilot" {
		f.Fatal("the Machine is not marked")
	}
	f.must(f.Delete(f.Context(), first))
	f.must(f.Delete(f.Context(), nodes[0]))
	f.reconcile(0, g, plan.ReasonScalingIn, "")

	f.patch(second, fmt.Sprintf(condition, "UpToDate", "Updating", "in place"))
	f.patch(third, fmt.Sprintf(condition, "UpToDate", "NotUpToDate", "version"))
	f.reconcile(0, g, plan.ReasonUpgrading, "drains node capi-3")
	f.finishDrain("capi.upgrade", nodes[2])
	f.reconcile(0, g, plan.ReasonUpgrading, "")
	if err := f.Get(f.Context(), client.ObjectKeyFromObject(third), third); !apierrors.IsNotFound(err) {
		f.Errorf("the outdated Machine was not deleted: %v", err)
	}
	wantReplicas("2")
}
