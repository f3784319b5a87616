package scaler_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/internal/testing/otheroperator"
)

func TestUnderOtherOperators(t *testing.T) {
	t.Parallel()
	w := newAutopilot(t)
	for _, o := range otheroperator.All {
		t.Run(o.Name, func(t *testing.T) { followsExample(t, w, o) })
	}
	for name, run := range map[string]func(*testing.T, *world){
		"the owner's change wins":                 yieldsToOwner,
		"a controller reference implies podsOnly": detectsOwner,
		"a crash loop gets a new pod":             replacesCrashLoop,
		"a container without resources":           rescuesBestEffort,
		"a limit from a LimitRange":               raisesDefaultLimit,
		"beside a VPA":                            reportsBesideVPA,
		"exit code 137":                           countsUnlabeledKill,
		"mistakes in a policy":                    survivesBadDiscovery,
		"namespaces are protected":                changesOnlyOwnMetadata,
	} {
		t.Run(name, func(t *testing.T) { run(t, w) })
	}
	t.Run("a missing RoleBinding", func(t *testing.T) { reportsMissingBinding(t, w) })
	w.stop()
	t.Run("admission without a scaler", func(t *testing.T) { admitsWithoutScaler(t, w) })
}

func declared() corev1.ResourceRequirements { return size("100m", "256Mi", "512Mi") }

func followsExample(t *testing.T, w *world, o otheroperator.Operator) {
	cp := w.controlPlaneOf(t, o, o.Name, declared())
	before, after := "256Mi/0", "384Mi/0"
	if o.Limits {
		before, after = "256Mi/512Mi", "256Mi/768Mi"
	}
	w.apply(t, example(t, o))
	cp.awaitDiscovered()
	cp.exit(0, "OOMKilled", false)
	cp.awaitDryRunRescue()
	cp.awaitNothingStored()
	cp.awaitRunning(0, 0, before)

	w.apply(t, strings.Replace(example(t, o), "up: DryRun", "up: Auto", 1))
	cp.awaitRunning(0, 0, after)
	if o.Name == otheroperator.K0smotron.Name {
		cp.awaitRunning(1, 0, after) // etcd grows with its peer
		cp.run(cp.pods[1])
	}
	cp.run(cp.pods[0])
	cp.reconcile()
	w.looks(t, cp.pods[0], 2)
	cp.awaitAdmitted(0, after)
	cp.await("Ready", true, func() any {
		return apimeta.IsStatusConditionTrue(cp.scaler().Status.Conditions, v1alpha1.ReadyCondition)
	})
	for _, workload := range cp.workloads {
		w.get(t, workload)
		if workload.GetGeneration() != 1 {
			t.Errorf("the template of %s was written", workload.GetName())
		}
	}

	w.remove(t, &v1alpha1.ScalingPolicy{Namespace: v1alpha1.SystemNamespace, Name: o.Name})
	cp.await("the ClusterScaler", "", func() any { return cp.scaler().Name })
	cp.awaitNothingStored()
	cp.awaitRunning(0, 0, after)
}

func (w *world) discoveredKamaji(t *testing.T, namespace string, r corev1.ResourceRequirements) *controlPlane {
	cp := w.controlPlaneOf(t, otheroperator.Kamaji, namespace, r)
	cp.discover()
	cp.awaitDiscovered()
	return cp
}

// rollOut changes the API server's size as its owner.
func (cp *controlPlane) rollOut(r corev1.ResourceRequirements) {
	podresize.Template(cp.workloads[0]).Spec.Containers[0].Resources = r
	cp.reconcile()
	cp.remove(cp.t, cp.pods[0])
	cp.pods[0] = cp.newPod(0)
	cp.run(cp.pods[0])
	cp.looks(cp.t, cp.pods[0], 6)
}

func yieldsToOwner(t *testing.T, w *world) {
	cp := w.discoveredKamaji(t, "changed", declared())
	cp.exit(0, "OOMKilled", false)
	cp.awaitAdmitted(0, "256Mi/768Mi")
	cp.rollOut(size("300m", "256Mi", "512Mi"))
	cp.awaitRunning(0, 0, "256Mi/768Mi")
	cp.await("the CPU request", "300m", func() any { return cp.apiServer().Size.Requests.CPU.String() })

	cp.rollOut(size("300m", "200Mi", "400Mi"))
	cp.awaitNothingStored()
	cp.awaitRunning(0, 0, "200Mi/400Mi")
	cp.await("Ready", true, func() any {
		return apimeta.IsStatusConditionTrue(cp.scaler().Status.Conditions, v1alpha1.ReadyCondition)
	})

	<-time.After(time.Second) // exit times are whole seconds
	cp.exit(0, "OOMKilled", false)
	cp.await("whether a new kill is rescued", true, func() any { return cp.apiServer().Size.Limits.Memory.Value() >= 768<<20 })
}

func detectsOwner(t *testing.T, w *world) {
	cp := w.controlPlaneOf(t, otheroperator.Kamaji, "by-hand", declared())
	w.apply(t, `{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: demo, namespace: by-hand},
  spec: {workloads: [{kind: Deployment, name: demo, containers: [{name: kube-apiserver}, {name: kube-scheduler}]}]}}`)
	cp.discover()
	cp.exit(0, "OOMKilled", false)
	cp.exit(2, "OOMKilled", false)
	for container, memory := range []string{"512Mi/768Mi", "256Mi/512Mi", "512Mi/768Mi"} {
		cp.awaitRunning(0, container, memory)
		cp.awaitAdmitted(container, memory)
	}
	cp.await("the generation of the user's ClusterScaler", int64(1), func() any { return cp.scaler().Generation })
}

func replacesCrashLoop(t *testing.T, w *world) {
	cp := w.discoveredKamaji(t, "crashing", declared())
	cp.exit(0, "OOMKilled", true)
	cp.await("whether the pod is deleted", true, func() any {
		w.get(t, cp.pods[0])
		return cp.pods[0].DeletionTimestamp != nil
	})
	if got := memoryOf(cp.newPod(0), 0); got != "256Mi/768Mi" {
		t.Errorf("its replacement has %s", got)
	}
}

func rescuesBestEffort(t *testing.T, w *world) {
	cp := w.discoveredKamaji(t, "best-effort", corev1.ResourceRequirements{})
	w.meter.uses(cp.pods[0], "10m", "320Mi")
	cp.exit(0, "OOMKilled", false)
	cp.awaitAdmitted(0, "480Mi/0")
	w.looks(t, cp.pods[0], 6)
	cp.awaitAdmitted(0, "480Mi/0")
	cp.awaitRunning(0, 0, "0/0") // Its QoS class cannot change.
}

func raisesDefaultLimit(t *testing.T, w *world) {
	w.apply(t, "{apiVersion: v1, kind: Namespace, metadata: {name: defaults}}")
	w.apply(t, `{apiVersion: v1, kind: LimitRange, metadata: {name: defaults, namespace: defaults},
  spec: {limits: [{type: Container, default: {cpu: 1, memory: 512Mi}, defaultRequest: {cpu: 100m, memory: 256Mi}}]}}`)
	cp := w.discoveredKamaji(t, "defaults", corev1.ResourceRequirements{})
	cp.exit(0, "OOMKilled", false)
	cp.awaitRunning(0, 0, "256Mi/768Mi")
	cp.awaitAdmitted(0, "256Mi/768Mi")
}

func reportsBesideVPA(t *testing.T, w *world) {
	cp := w.discoveredKamaji(t, "vpa", declared())
	setVPA := func(mode string) {
		w.apply(t, `{apiVersion: autoscaling.k8s.io/v1, kind: VerticalPodAutoscaler, metadata: {name: theirs, namespace: vpa}, spec: {
  targetRef: {kind: ConfigMap, name: owner}, updatePolicy: {updateMode: "`+mode+`"},
  resourcePolicy: {containerPolicies: [{containerName: "*", mode: "Off"}, {containerName: kube-apiserver}]}}}`)
		cp.await("whether it only reports", mode != "Off", func() any { return strings.Contains(cp.apiServer().DryRunReason, "theirs") })
	}
	setVPA("InPlaceOrRecreate")
	cp.exit(0, "OOMKilled", false)
	cp.awaitDryRunRescue()
	cp.exit(1, "OOMKilled", false)
	cp.awaitRunning(0, 1, "256Mi/768Mi")
	cp.awaitRunning(0, 0, "256Mi/512Mi")

	setVPA("Off")
	cp.awaitAdmitted(0, "256Mi/768Mi")
	setVPA("Initial")
	cp.awaitAdmitted(0, "256Mi/512Mi")
}

func countsUnlabeledKill(t *testing.T, w *world) {
	cp := w.controlPlaneOf(t, otheroperator.Kamaji, "unlabeled", declared())
	pod := cp.pods[0]
	must(t, w.Create(t.Context(), &corev1.Event{
		Namespace: pod.Namespace, Name: "probe", Reason: "Killing", Count: 1, LastTimestamp: metav1.Now(),
		InvolvedObject: corev1.ObjectReference{Kind: "Pod", Namespace: pod.Namespace, UID: pod.UID, FieldPath: "spec.containers{kube-apiserver}"},
	}))
	cp.discover()
	cp.awaitDiscovered()
	cp.exit(0, "Error", false)
	cp.exit(2, "Error", false)
	cp.awaitRunning(0, 2, "256Mi/768Mi")
	cp.awaitRunning(0, 0, "256Mi/512Mi")

	tc := w.tenantOf(t, "unlabeled")
	w.scalerOf(t, tc.Name, "{mode: {up: DryRun}}")
	cp.pods[0] = tc.etcd
	cp.exit(0, "Error", true)
	if r := w.awaitRecord(t, tc.Name, v1alpha1.DecisionUp, 1); !strings.Contains(r.Spec.Reason, "exit code 137") {
		t.Errorf("a tenant's rescue has the reason %q", r.Spec.Reason)
	}
}

func survivesBadDiscovery(t *testing.T, w *world) {
	stalled := func(conditions []metav1.Condition) string {
		return cmp.Or(apimeta.FindStatusCondition(conditions, v1alpha1.StalledCondition), &metav1.Condition{}).Reason
	}
	cp := w.discoveredKamaji(t, "mistakes", declared())
	cs := cp.scaler()
	w.edit(t, cs, func() { cs.Spec.Mode.Up = v1alpha1.ModeOff })
	cp.discover("component: deployment", "component: not valid")
	cp.await("the policy's Stalled", "BadSelector", func() any {
		p := &v1alpha1.ScalingPolicy{Namespace: cp.namespace, Name: "kamaji"}
		w.get(t, p)
		return stalled(p.Status.Conditions)
	})
	cp.discover("role: Scheduler", "role: APIServer")
	cp.await("Stalled", "DuplicateComponent", func() any { return stalled(cp.scaler().Status.Conditions) })
	cp.await("the user's mode", v1alpha1.ModeOff, func() any { return cp.scaler().Spec.Mode.Up })

	err := w.tryApply(t, "user", strings.Replace(example(t, cp.operator), "selector:", "#", 1))
	if !strings.Contains(fmt.Sprint(err), "requires a spec.selector") {
		t.Errorf("a policy without a selector: %v", err)
	}
}

// reportsMissingBinding removes the chart's ClusterRoleBinding, so it must be the last test that needs the scaler.
func reportsMissingBinding(t *testing.T, w *world) {
	w.remove(t, &rbacv1.ClusterRoleBinding{Name: "metapilot:cluster-scaler-pods"})
	cp := w.discoveredKamaji(t, "unbound", declared())
	ready := func() *metav1.Condition {
		return cmp.Or(apimeta.FindStatusCondition(cp.scaler().Status.Conditions, v1alpha1.ReadyCondition), &metav1.Condition{})
	}
	cp.await("the reason of Ready", "PermissionMissing", func() any { return ready().Reason })
	if message := ready().Message; !strings.Contains(message, "--namespace unbound create rolebinding cluster-scaler-pods") {
		t.Errorf("the message has no remedy: %s", message)
	}

	cp.discover("up: DryRun", "up: DryRun")
	cp.await("the reason of Ready in a dry run", "Watching", func() any { return ready().Reason })
	cp.discover()
	cp.await("the reason of Ready", "PermissionMissing", func() any { return ready().Reason })

	w.apply(t, `{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: pods, namespace: unbound},
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metapilot:cluster-scaler-pods"},
  subjects: [{kind: ServiceAccount, name: cluster-scaler, namespace: metapilot-system}]}`)
	cp.await("the reason of Ready with the binding", "Watching", func() any { return ready().Reason })
}

func changesOnlyOwnMetadata(t *testing.T, w *world) {
	asScaler, err := client.New(w.config, client.Options{})
	must(t, err)
	for _, change := range []string{`"labels":{"a":"b"}`, `"annotations":{"a":"b"}`, `"finalizers":["example.org/a"]`} {
		eventually(t, func() string {
			patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{`+change+`}}`))
			err := asScaler.Patch(t.Context(), &corev1.Namespace{Name: "default"}, patch, client.DryRunAll)
			return differs(fmt.Sprintf("whether %s is denied (%v)", change, err), strings.Contains(fmt.Sprint(err), "the cluster-scaler may"), true)
		})
	}
}

// The admission policy and the scaler must agree on which annotations apply, and none may keep a pod from starting.
func admitsWithoutScaler(t *testing.T, w *world) {
	cp := w.controlPlaneOf(t, otheroperator.Kamaji, "down", declared())
	podresize.Template(cp.workloads[0]).Spec.InitContainers = []corev1.Container{
		{Name: "sidecar", Image: "example.org/sidecar", RestartPolicy: new(corev1.ContainerRestartPolicyAlways)},
	}
	const unchanged = "256Mi/512Mi"
	ns, cpu := &corev1.Namespace{Name: cp.namespace}, int64(0)
	for value, want := range map[string]string{
		"256Mi/512Mi -> 300Mi/1Gi": "300Mi/1Gi", "268435456/0.5Gi -> 1Gi/1Gi": "1Gi/1Gi",
		"256Mi/400Mi -> 300Mi/1Gi": unchanged, "256Mi/0 -> 1Gi/0": unchanged, "0/0 -> 1Gi/2Gi": unchanged,
		"256Mi/512Mi -> 2Gi/1Gi": unchanged, "256Mi/512Mi -> -1/1Gi": unchanged, "256Mi/512Mi -> much/more": unchanged, "": unchanged,
	} {
		cpu++
		w.edit(t, ns, func() {
			ns.Labels[podresize.WorkloadsLabel] = "true"
			ns.Annotations["memory.deployment.demo.sizing.metapilot.io/kube-apiserver"] = value
			ns.Annotations["cpu.deployment.demo.sizing.metapilot.io/sidecar"] = fmt.Sprintf("0/0 -> %d/0", cpu)
		})
		cp.await("the sidecar's CPU", cpu, func() any {
			return cp.newPod(0, client.DryRunAll).Spec.InitContainers[0].Resources.Requests.Cpu().Value()
		})
		stored := podresize.StoredSizes{Workload: cp.workloads[0], Annotations: ns.Annotations}
		admitted, predicted := cp.newPod(0, client.DryRunAll), &corev1.Pod{Spec: podresize.Template(stored.Applied()).Spec}
		if memoryOf(admitted, 0) != want || memoryOf(predicted, 0) != want {
			t.Errorf("%q: admitted %s, predicted %s, want %s", value, memoryOf(admitted, 0), memoryOf(predicted, 0), want)
		}
	}
}
